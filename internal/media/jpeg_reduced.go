package media

import (
	"errors"
	"image"
	"image/color"
	"io"
	"strings"

	"github.com/gen2brain/jpegn"
)

const (
	// maxReducedBytes limits the files that are decoded at a reduced size, because that decoder cannot yield its core.
	maxReducedBytes = 24 << 20
	// maxReduction is the largest factor by which the inverse DCT can shrink an image.
	maxReduction = 8
)

// scanGuard ends the file that jpegn decodes. At an end marker, jpegn would fill the rest of a truncated scan with one
// color. A run of 1 bits is no Huffman code, so it stops there instead. A complete scan never reads that far. The first
// byte completes a 0xff that the truncation has separated from its stuffed zero.
var scanGuard = "\x00" + strings.Repeat("\xff\x00", 32) + "\xff\xd9"

// useReducedDecoder makes a camera's photo decode at the smallest size that still fills the medium thumbnail, which is
// several times cheaper. Other files keep package image/jpeg, which reads as it goes and can therefore be preempted.
func (p *parsedImage) useReducedDecoder() {
	factor := 1
	for factor < maxReduction && max(p.size.X, p.size.Y) >= 2*factor*MediumSide {
		factor *= 2
	}
	if factor == 1 || !p.isPhoto || p.clean.size > maxReducedBytes {
		return
	}
	p.reduced = p.size.Add(image.Pt(factor-1, factor-1)).Div(factor)
	const perPixel = 3 // one byte in each plane
	const maxUnit = 16 // the planes are padded to whole minimum coded units
	p.decoderBytes = p.clean.size + perPixel*int64(p.reduced.X+maxUnit)*int64(p.reduced.Y+maxUnit)
	p.decode = func(r io.Reader) (image.Image, error) {
		scan := p.clean.size - 2 // Replace the end marker.
		r = io.MultiReader(io.LimitReader(r, scan), strings.NewReader(scanGuard))
		m, err := jpegn.Decode(sizedReader{r, int(scan) + len(scanGuard)}, &jpegn.Options{ScaleDenom: factor})
		// jpegn reports no damage within a scan. It leaves the remaining pixels at zero, which is no RGB color.
		if err == nil && m.At(p.reduced.X-1, p.reduced.Y-1) == (color.YCbCr{}) {
			return nil, errors.New("the scan is damaged or truncated")
		}
		return m, err
	}
}

// sizedReader lets jpegn allocate its copy of the file at once.
type sizedReader struct {
	io.Reader
	size int
}

// Len returns the size of the file.
func (r sizedReader) Len() int { return r.size }
