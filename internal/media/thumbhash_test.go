package media

import (
	"encoding/hex"
	"image"
	"image/color"
	"testing"
)

// The expected hashes come from rgbaToThumbHash in the npm package thumbhash 0.1.1.
func TestThumbHash_MatchesReference(t *testing.T) {
	for _, c := range []struct {
		width, height int
		hole          bool
		want          string
	}{
		{64, 48, false, "de07020d800333323150557283574564e0237646b0"},
		{31, 64, false, "de07060b02220033645454445850a619a0"},
		{64, 64, true, "1f08820d022d4d6b9280e7339ef644f94c9161882086436787"},
		{64, 9, true, "9e07862986580b7d77a794f49686b5f6708a7788887787"},
		{40, 64, true, "e007820b023c8a16f5b9767e80f64bb394774079636988"},
	} {
		m := image.NewRGBA(image.Rect(0, 0, c.width, c.height))
		for y := range c.height {
			for x := range c.width {
				if !c.hole || x*x+2*y*y >= 900 {
					m.SetRGBA(x, y, color.RGBA{byte(x*x + 3*y), byte(x*y + 40), byte(5*x + y*y), 255})
				}
			}
		}
		if got := hex.EncodeToString(thumbHash(m)); got != c.want {
			t.Errorf("%d × %d: hash = %s, want %s", c.width, c.height, got, c.want)
		}
	}
}

func TestThumbHash_IsUpright(t *testing.T) {
	const wide = 0x80
	for orientation, want := range map[int]byte{1: wide, 6: 0} {
		if got := clean(t, withOrientation(t, orientation)["jpeg"]).Blur; got[4]&wide != want {
			t.Errorf("orientation %d: hash = %x, want the bit %#x in its fifth byte", orientation, got, want)
		}
	}
}
