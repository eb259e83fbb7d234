package media

import (
	"bytes"
	"image"
	"image/draw"
	"slices"
	"testing"
)

func TestThumbnail_RepeatsColourSpace(t *testing.T) {
	m := quarters(960, 640, upright)
	grey := image.NewGray(m.Rect)
	draw.Draw(grey, m.Rect, m, image.Point{}, draw.Src)
	jpg := asJPEG(t, m)
	png := asPNG(t, m)
	large := slices.Concat(profile, make([]byte, profilePartBytes))
	greyProfile := jpegProfile(patch(profile, 16, "GRAY"))
	linear := chunk("gAMA", numbers(100_000))
	primaries := chunk("cHRM", numbers(1, 2, 3, 4, 5, 6, 7, 8))
	cicp := chunk("cICP", "\x0c\x0d\x00\x01")
	for name, c := range map[string]struct {
		file, want []byte
		mime       string
	}{
		"a profile in two segments": {insert(jpg, 2, jpegProfile(large)), jpegProfile(large), "image/jpeg"},
		"a grey profile":            {insert(asJPEG(t, grey), 2, greyProfile), greyProfile, "image/jpeg"},
		"iCCP overrides gAMA":       {insert(png, pngHeadBytes, pngProfile(large), linear), jpegProfile(large), "image/jpeg"},
		"gAMA and cHRM":             {insert(png, pngHeadBytes, linear, primaries), slices.Concat(linear, primaries), "image/png"},
		"cICP overrides iCCP":       {insert(png, pngHeadBytes, pngProfile(profile), cicp), cicp, "image/png"},
		"the default gAMA":          {insert(png, pngHeadBytes, chunk("gAMA", numbers(45455))), nil, "image/jpeg"},
		"WebP": {
			asWebP(
				webpHeader(webpHasProfile, 96, 64),
				riff("ICCP", large),
				riff("VP8 ", sample(t, "lossy.webp")[20:], large),
			),
			jpegProfile(large),
			"image/jpeg",
		},
	} {
		got := clean(t, c.file)
		if all := slices.Concat(got.medium, got.small); formatOf(all) != c.mime || got.ThumbnailType != c.mime || !bytes.Contains(all, c.want) {
			t.Errorf("%s: got %+v, want a thumbnail in %s with the colour space", name, got.ImageInfo, c.mime)
		}
	}
	if got := clean(t, insert(jpg, 2, jpegProfile(patch(profile, 16, "CMYK")))); got.MediumBytes+got.SmallBytes > 0 {
		t.Errorf("CMYK: got %+v, want no thumbnails", got.ImageInfo)
	}
}
