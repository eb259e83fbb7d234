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

	"kith.example/loadtest"
)

// Limits of the image width in pixels. The maximum gives 48 megapixels, like a high-end phone camera.
const minWidth, maxWidth = 16, 8000

// samples generates test files deterministically from their numbers, so downloads can be verified without
// keeping the files in memory.
type samples struct {
	bytes int64
	photo []byte // template JPEG; nil for documents
	table int    // end offset of the JPEG quantization table
}

// Photo returns a JPEG file with the given width in pixels and an aspect ratio of 4:3. Each n gives a different file.
func Photo(width int, n uint64) ([]byte, error) {
	s, err := newSamples(loadtest.Plan{Images: true, Width: width})
	if err != nil {
		return nil, err
	}
	return io.ReadAll(s.open(n))
}

func newSamples(p loadtest.Plan) (*samples, error) {
	switch {
	case !p.Images && p.Size < 1:
		return nil, errors.New("--size must be at least 1 byte")
	case !p.Images:
		return &samples{bytes: int64(p.Size)}, nil
	case p.Width < minWidth || p.Width > maxWidth:
		return nil, fmt.Errorf("invalid image width %d: --width must be between %d and %d pixels", p.Width, minWidth, maxWidth)
	}
	// A noisy gradient compresses about as well as a real photo.
	photo := image.NewYCbCr(image.Rect(0, 0, p.Width, p.Width*3/4), image.YCbCrSubsampleRatio420)
	grain := rand.New(rand.NewPCG(1, 1))
	for i := range photo.Y {
		photo.Y[i] = byte(i%p.Width*200/p.Width + grain.IntN(20))
	}
	for i := range photo.Cb {
		photo.Cb[i] = byte(96 + i*64/len(photo.Cb))
		photo.Cr[i] = 128
	}
	var file bytes.Buffer
	if err := jpeg.Encode(&file, photo, &jpeg.Options{Quality: 85}); err != nil {
		return nil, err
	}
	const tableEnd = len("\xff\xdb") + 2 + 1 + 64 // The marker, the length, the table's number and its values.
	return &samples{bytes: int64(file.Len()), photo: file.Bytes(), table: bytes.Index(file.Bytes(), []byte("\xff\xdb")) + tableEnd}, nil
}

// open returns the contents of file n. Images embed n in the quantization table, because the server would
// strip a JPEG comment.
func (s *samples) open(n uint64) io.Reader {
	if s.photo == nil {
		return noise(n, s.bytes)
	}
	digits := fmt.Appendf(nil, "%016x", n)
	return io.MultiReader(bytes.NewReader(s.photo[:s.table-len(digits)]), bytes.NewReader(digits), bytes.NewReader(s.photo[s.table:]))
}

// noise returns size pseudorandom bytes seeded by n. They start with n in hex, so they are never detected
// as an image or audio.
func noise(n uint64, size int64) io.Reader {
	var seed [32]byte
	binary.BigEndian.PutUint64(seed[:], n)
	return io.LimitReader(io.MultiReader(bytes.NewReader(fmt.Appendf(nil, "%016x", n)), rand.NewChaCha8(seed)), size)
}

// comparedAtOnce is the buffer size for compare.
const comparedAtOnce = 32 << 10

// compare returns an error if the contents of got and want differ.
func compare(got, want io.Reader) error {
	a, b := make([]byte, comparedAtOnce), make([]byte, comparedAtOnce)
	for at := 0; ; at += comparedAtOnce {
		n, err := io.ReadFull(got, a)
		if err != nil && err != io.EOF && err != io.ErrUnexpectedEOF {
			return err
		}
		m, _ := io.ReadFull(want, b) // The only possible error is EOF.
		if !bytes.Equal(a[:n], b[:m]) {
			return fmt.Errorf("content differs in the %d bytes at offset %d", comparedAtOnce, at)
		}
		if n < comparedAtOnce {
			return nil
		}
	}
}
