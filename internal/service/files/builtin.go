package files

import (
	"bytes"
	"embed"
	"io"
)

// stickerImages holds the built-in sticker pack, named by ref. web/stickers.mjs draws the images.
//
//go:embed stickers/*.webp
var stickerImages embed.FS

// builtinSticker returns the WebP image of a built-in sticker, or nil for any other ref.
func builtinSticker(ref string) []byte {
	image, _ := stickerImages.ReadFile("stickers/" + ref + ".webp")
	return image
}

func openEmbedded(content []byte) io.ReadCloser { return io.NopCloser(bytes.NewReader(content)) }
