package media

import (
	"image"
	"math"
)

// filterWeights lists the source pixels of one scaled pixel, with their weights.
type filterWeights struct {
	first   int
	weights []float32 // of the pixels from the first on; their sum is 1
}

// scale returns m at another size, by the filter of Catmull and Rom. Each row is mixed from the rows of m, and then made
// narrower, so it needs memory for one row only. The scaler of x/image needs 32 bytes for each pixel, or else takes
// several times as long (BenchmarkShrink).
func scale(m *image.RGBA, size image.Point) *image.RGBA {
	out := image.NewRGBA(image.Rectangle{Max: size})
	columns, mixed := weightsFor(m.Rect.Dx(), size.X), make([]float32, 4*m.Rect.Dx())
	for y, rows := range weightsFor(m.Rect.Dy(), size.Y) {
		mixRows(mixed, m, rows)
		scaleRow(out.Pix[y*out.Stride:], mixed, columns)
	}
	return out
}

// weightsFor returns a blend for each pixel of a line that is scaled from one length to another.
func weightsFor(from, to int) []filterWeights {
	ratio := float64(from) / float64(to)
	width := max(1, ratio) // The filter reaches two such widths to each side.
	all, room := make([]filterWeights, to), make([]float32, 0, to*(int(4*width)+1))
	for i := range all {
		centre, begin, sum := (float64(i)+0.5)*ratio-0.5, len(room), float32(0)
		first := max(0, int(math.Floor(centre-2*width))+1)
		for at := first; at < from && float64(at) < centre+2*width; at++ {
			weight := catmullRom(math.Abs(float64(at)-centre) / width)
			room, sum = append(room, weight), sum+weight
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

// mixRows sets mixed to the weighted sum of some rows.
func mixRows(mixed []float32, m *image.RGBA, rows filterWeights) {
	clear(mixed)
	for i, weight := range rows.weights {
		var weighted [256]float32 // Looking a byte up is faster than converting it.
		for b := range weighted {
			weighted[b] = weight * float32(b)
		}
		for x, b := range m.Pix[(rows.first+i)*m.Stride:][:len(mixed)] {
			mixed[x] += weighted[b]
		}
	}
}

// scaleRow writes a pixel for each blend of a row.
func scaleRow(out []byte, row []float32, columns []filterWeights) {
	for x, column := range columns {
		var r, g, b, a float32
		for i, weight := range column.weights {
			px := (*[4]float32)(row[4*(column.first+i):])
			r, g, b, a = r+weight*px[0], g+weight*px[1], b+weight*px[2], a+weight*px[3]
		}
		alpha := rounded(a, math.MaxUint8) // The filter overshoots at edges, but a colour cannot exceed its alpha.
		*(*[4]byte)(out[4*x:]) = [4]byte{rounded(r, alpha), rounded(g, alpha), rounded(b, alpha), alpha}
	}
}

func rounded(value float32, most byte) byte { return byte(min(max(int32(value+0.5), 0), int32(most))) }
