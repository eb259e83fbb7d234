package media

import (
	"image"
	"math"
)

// filterWeights lists the source pixels that contribute to one output pixel.
type filterWeights struct {
	first   int
	weights []float32 // for consecutive pixels starting at first; they sum to 1
}

// scale resizes m with a Catmull-Rom filter. It filters each output row vertically and then horizontally,
// so it needs only one row of scratch memory. The scalers in x/image either need 32 bytes per pixel or are
// several times slower (BenchmarkShrink).
func scale(m *image.RGBA, size image.Point) *image.RGBA {
	out := image.NewRGBA(image.Rectangle{Max: size})
	columns := weightsFor(m.Rect.Dx(), size.X)
	mixed := make([]float32, 4*m.Rect.Dx())
	for y, rows := range weightsFor(m.Rect.Dy(), size.Y) {
		mixRows(mixed, m, rows)
		scaleRow(out.Pix[y*out.Stride:], mixed, columns)
	}
	return out
}

// weightsFor returns the filter weights of each output pixel along one axis. from and to are the input and
// output lengths.
func weightsFor(from, to int) []filterWeights {
	ratio := float64(from) / float64(to)
	width := max(1, ratio) // The filter's radius is 2*width.
	all := make([]filterWeights, to)
	room := make([]float32, 0, to*(int(4*width)+1))
	for i := range all {
		centre := (float64(i)+0.5)*ratio - 0.5
		begin := len(room)
		sum := float32(0)
		first := max(0, int(math.Floor(centre-2*width))+1)
		for at := first; at < from && float64(at) < centre+2*width; at++ {
			weight := catmullRom(math.Abs(float64(at)-centre) / width)
			room = append(room, weight)
			sum = sum + weight
		}
		all[i] = filterWeights{first, room[begin:]}
		for j := range all[i].weights {
			all[i].weights[j] /= sum
		}
	}
	return all
}

// catmullRom returns the weight of a pixel at a distance from 0 to 2.
func catmullRom(d float64) float32 {
	if d < 1 {
		return float32((1.5*d-2.5)*d*d + 1)
	}
	return float32(((-0.5*d+2.5)*d-4)*d + 2)
}

// mixRows sets mixed to the weighted sum of the given rows of m.
func mixRows(mixed []float32, m *image.RGBA, rows filterWeights) {
	clear(mixed)
	for i, weight := range rows.weights {
		var weighted [256]float32 // A lookup table is faster than converting each byte to a float.
		for b := range weighted {
			weighted[b] = weight * float32(b)
		}
		for x, b := range m.Pix[(rows.first+i)*m.Stride:][:len(mixed)] {
			mixed[x] += weighted[b]
		}
	}
}

// scaleRow filters row horizontally, and writes one pixel to out for each element of columns.
func scaleRow(out []byte, row []float32, columns []filterWeights) {
	for x, column := range columns {
		var r, g, b, a float32
		for i, weight := range column.weights {
			px := (*[4]float32)(row[4*(column.first+i):])
			r = r + weight*px[0]
			g = g + weight*px[1]
			b = b + weight*px[2]
			a = a + weight*px[3]
		}
		alpha := rounded(a, math.MaxUint8) // The filter can overshoot, so clamp the premultiplied colors to alpha.
		*(*[4]byte)(out[4*x:]) = [4]byte{rounded(r, alpha), rounded(g, alpha), rounded(b, alpha), alpha}
	}
}

func rounded(value float32, most byte) byte { return byte(min(max(int32(value+0.5), 0), int32(most))) }
