package media

import (
	"image"
	"math"
)

// thumbHash returns the ThumbHash placeholder of m, which must be at most 100 × 100 pixels. The hash
// encodes the low-frequency DCT coefficients of the luminance, chroma and alpha channels. A test compares
// it with the npm package thumbhash. See https://evanw.github.io/thumbhash/.
func thumbHash(m *image.RGBA) []byte {
	w := m.Rect.Dx()
	h := m.Rect.Dy()
	l, p, q, a := channels(m)
	hasAlpha := !m.Opaque()
	limit := 7.0
	if hasAlpha {
		limit = 5
	}
	long := float64(max(w, h))
	lx := max(1, round(limit*float64(w)/long))
	ly := max(1, round(limit*float64(h)/long))
	all := []dctCoefficients{transform(l, w, h, max(3, lx), max(3, ly)), transform(p, w, h, 3, 3), transform(q, w, h, 3, 3)}
	first := round(63*all[0].mean) | round(31.5+31.5*all[1].mean)<<6 | round(31.5+31.5*all[2].mean)<<12 | round(31*all[0].scale)<<18
	second := round(63*all[1].scale)<<3 | round(63*all[2].scale)<<9
	if w > h {
		second |= ly | 1<<15
	} else {
		second |= lx
	}
	hash := []byte{byte(first), byte(first >> 8), byte(first >> 16), byte(second), byte(second >> 8)}
	if hasAlpha {
		opacity := transform(a, w, h, 5, 5)
		all = append(all, opacity)
		hash[2] |= 1 << 7
		hash = append(hash, byte(round(15*opacity.mean)|round(15*opacity.scale)<<4))
	}
	high := false
	for _, channel := range all {
		for _, strength := range channel.strengths {
			if high {
				hash[len(hash)-1] |= byte(round(15*strength)) << 4
			} else {
				hash = append(hash, byte(round(15*strength)))
			}
			high = !high
		}
	}
	return hash
}

// channels splits m into luminance, yellow-blue, red-green and alpha channels. Transparent pixels are
// composited over the average color.
func channels(m *image.RGBA) (l, p, q, a []float64) {
	var sum [4]float64
	for i, v := range m.Pix {
		sum[i%4] += float64(v)
	}
	for px := m.Pix; len(px) >= 4; px = px[4:] {
		alpha := float64(px[3]) / 255
		over := func(i int) float64 { return sum[i]/max(sum[3], 1)*(1-alpha) + float64(px[i])/255 }
		r := over(0)
		g := over(1)
		b := over(2)
		l = append(l, (r+g+b)/3)
		p = append(p, (r+g)/2-b)
		q = append(q, r-g)
		a = append(a, alpha)
	}
	return l, p, q, a
}

// dctCoefficients holds the low frequencies of a channel's cosine transform.
type dctCoefficients struct {
	mean, scale float64
	strengths   []float64 // AC coefficients, mapped from [-scale, scale] to [0, 1]
}

func transform(channel []float64, w, h, nx, ny int) (t dctCoefficients) {
	across := make([]float64, w)
	for cy := range ny {
		for cx := 0; cx*ny < nx*(ny-cy); cx++ {
			for x := range across {
				across[x] = math.Cos(math.Pi / float64(w) * float64(cx) * (float64(x) + 0.5))
			}
			f := 0.0
			for y := range h {
				down := math.Cos(math.Pi / float64(h) * float64(cy) * (float64(y) + 0.5))
				for x := range across {
					f += channel[x+y*w] * across[x] * down
				}
			}
			f /= float64(w * h)
			if cx == 0 && cy == 0 {
				t.mean = f
			} else {
				t.strengths = append(t.strengths, f)
				t.scale = max(t.scale, math.Abs(f))
			}
		}
	}
	if t.scale > 0 {
		for i, f := range t.strengths {
			t.strengths[i] = 0.5 + 0.5/t.scale*f
		}
	}
	return t
}

func round(f float64) int { return int(math.Round(f)) }
