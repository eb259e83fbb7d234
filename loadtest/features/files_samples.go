package features

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"image"
	"image/jpeg"
	"io"
	"math/rand/v2"

	"kith/loadtest"
)

// The widths of the images of a load, in pixels. The largest has 48 million, as the best phones make them.
const minWidth, maxWidth = 16, 8000

// samples are the files of a load. Each is made from its number, once for the upload and once for the
// comparison, so the load keeps none in memory.
type samples struct {
	bytes int64
	photo []byte // nil: they are documents
	table int    // where the image's table of quantization ends
}

func newSamples(p loadtest.Plan) (*samples, error) {
	switch {
	case !p.Images && p.Size < 1:
		return nil, errors.New("a file needs at least one byte")
	case !p.Images:
		return &samples{bytes: int64(p.Size)}, nil
	case p.Width < minWidth || p.Width > maxWidth:
		return nil, fmt.Errorf("an image cannot be %d pixels wide; it must be from %d to %d", p.Width, minWidth, maxWidth)
	}
	// A gradient with grain has about as many bytes as a photo.
	photo := image.NewYCbCr(image.Rect(0, 0, p.Width, p.Width*3/4), image.YCbCrSubsampleRatio420)
	grain := rand.New(rand.NewPCG(1, 1))
	for i := range photo.Y {
		photo.Y[i] = byte(i%p.Width*200/p.Width + grain.IntN(20))
	}
	for i := range photo.Cb {
		photo.Cb[i], photo.Cr[i] = byte(96+i*64/len(photo.Cb)), 128
	}
	var file bytes.Buffer
	if err := jpeg.Encode(&file, photo, &jpeg.Options{Quality: 85}); err != nil {
		return nil, err
	}
	const tableEnd = len("\xff\xdb") + 2 + 1 + 64 // The marker, the length, the table's number and its values.
	return &samples{bytes: int64(file.Len()), photo: file.Bytes(), table: bytes.Index(file.Bytes(), []byte("\xff\xdb")) + tableEnd}, nil
}

// open returns a file. An image has its number in the last values of its table, which the server cannot
// remove as it would a comment.
func (s *samples) open(n uint64) io.Reader {
	if s.photo == nil {
		return noise(n, s.bytes)
	}
	digits := fmt.Appendf(nil, "%016x", n)
	return io.MultiReader(bytes.NewReader(s.photo[:s.table-len(digits)]), bytes.NewReader(digits), bytes.NewReader(s.photo[s.table:]))
}

// noise returns bytes that depend only on a number. They begin with it, and so not as an image or a sound does.
func noise(n uint64, size int64) io.Reader {
	var seed [32]byte
	binary.BigEndian.PutUint64(seed[:], n)
	return io.LimitReader(io.MultiReader(bytes.NewReader(fmt.Appendf(nil, "%016x", n)), rand.NewChaCha8(seed)), size)
}

// comparedAtOnce is the size of the two buffers of a comparison.
const comparedAtOnce = 32 << 10

// compare returns an error unless two readers have the same bytes.
func compare(got, want io.Reader) error {
	a, b := make([]byte, comparedAtOnce), make([]byte, comparedAtOnce)
	for at := 0; ; at += comparedAtOnce {
		n, err := io.ReadFull(got, a)
		if err != nil && err != io.EOF && err != io.ErrUnexpectedEOF {
			return err
		}
		m, _ := io.ReadFull(want, b) // It only ends.
		if !bytes.Equal(a[:n], b[:m]) {
			return fmt.Errorf("it differs within %d bytes from byte %d on", comparedAtOnce, at)
		}
		if n < comparedAtOnce {
			return nil
		}
	}
}
