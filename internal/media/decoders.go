package media

import (
	"image"
	"image/gif"
	"image/jpeg"
	"image/png"
	"io"

	"golang.org/x/image/webp"
)

var decoders = map[string]func(io.Reader) (image.Image, error){
	"image/jpeg": jpeg.Decode,
	"image/png":  png.Decode,
	"image/gif":  gif.Decode,
	"image/webp": decodeWebP,
}

// chooseDecoder is separate from parsing, because the SDK's copy of the parsers decodes nothing.
func (p *parsedImage) chooseDecoder() {
	p.decode = decoders[p.mime]
	p.useReducedDecoder()
}

// decodeWebP decodes a WebP image and converts lossy data to full-range YCbCr. WebP uses the limited range
// 16 to 235, but package image assumes the full range, which would wash out thumbnails.
func decodeWebP(r io.Reader) (image.Image, error) {
	m, err := webp.Decode(r)
	planes, _ := m.(*image.YCbCr)
	if transparent, ok := m.(*image.NYCbCrA); ok {
		planes = &transparent.YCbCr
	}
	if err == nil && planes != nil {
		stretch(planes.Y, 16, 219)
		stretch(planes.Cb, 16, 224)
		stretch(planes.Cr, 16, 224)
	}
	return m, err
}

// stretch maps the values in plane from [low, low+span] to [0, 255].
func stretch(plane []byte, low, span int) {
	var table [256]byte
	for v := range table {
		table[v] = byte(min(max(((v-low)*255+span/2)/span, 0), 255))
	}
	for i, v := range plane {
		plane[i] = table[v]
	}
}
