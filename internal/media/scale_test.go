package media

import (
	"image"
	"math/rand/v2"
	"testing"

	"golang.org/x/image/draw"
)

// The test uses random noise, because sharp edges make the filter overshoot.
func TestScale_MatchesXImage(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for _, c := range [][2]image.Point{
		{{205, 154}, {128, 96}}, {{129, 255}, {65, 128}}, {{255, 1}, {128, 1}}, {{2, 200}, {1, 128}}, {{129, 7}, {128, 7}}, {{5, 1}, {4, 2}}, {{1, 1}, {1, 1}},
	} {
		m := image.NewRGBA(image.Rectangle{Max: c[0]})
		for px := m.Pix; len(px) > 0; px = px[4:] {
			a := min(rng.IntN(512), 255)
			px[0] = byte(rng.IntN(a + 1))
			px[1] = byte(a * rng.IntN(2))
			px[2] = byte(a)
			px[3] = byte(a)
		}
		got := scale(m, c[1])
		want := image.NewRGBA(image.Rectangle{Max: c[1]})
		draw.CatmullRom.Scale(want, want.Rect, m, m.Rect, draw.Src, nil)
		for i, b := range got.Pix {
			if d := int(b) - int(want.Pix[i]); d < -1 || d > 1 || b > got.Pix[i|3] {
				t.Fatalf("from %v to %v, byte %d is %d with an alpha of %d, want %d", c[0], c[1], i, b, got.Pix[i|3], want.Pix[i])
			}
		}
	}
}
