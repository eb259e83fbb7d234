package media

import (
	"bytes"
	"errors"
	"image"
	"image/color"
	"image/jpeg"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestReducedDecoder_MatchesAFullDecode(t *testing.T) {
	t.Parallel()
	for size, want := range map[image.Point]image.Point{
		{2559, 33}:  {},
		{2561, 301}: {1281, 151},
		{107, 5200}: {27, 1300},
		{10300, 90}: {1288, 12},
	} {
		m := image.NewRGBA(image.Rectangle{Max: size})
		for y := range size.Y {
			for x := range size.X {
				m.SetRGBA(x, y, color.RGBA{byte(255 * x / size.X), byte(255 * y / size.Y), byte(255 * (x + y) / (size.X + size.Y)), 255})
			}
		}
		file := asJPEG(t, m)
		in := &source{ctx: t.Context(), r: bytes.NewReader(file), size: int64(len(file))}
		p, err := parseImage(in)
		must(t, err)
		p.chooseDecoder()
		if p.reduced != want {
			t.Fatalf("%v is decoded at %v, want %v", size, p.reduced, want)
		}
		first, err := p.firstFrame(in)
		must(t, err)
		full, err := jpeg.Decode(bytes.NewReader(file))
		must(t, err)
		got, exact := p.medium(first, always), shrink(full, full.Bounds(), MediumSide, always)
		if !got.Opaque() || got.Rect.Inset(1).Union(exact.Rect) != exact.Rect || exact.Rect.Inset(1).Union(got.Rect) != got.Rect {
			t.Fatalf("%v: the thumbnail covers %v, want %v", size, got.Rect, exact.Rect)
		}
		common := got.Rect.Intersect(exact.Rect)
		sum := 0
		for y := range common.Dy() {
			for i := range 4 * common.Dx() {
				a, b := got.Pix[y*got.Stride+i], exact.Pix[y*exact.Stride+i]
				sum += int(max(a, b) - min(a, b))
			}
		}
		if mean := sum / (3 * common.Dx() * common.Dy()); mean > 8 {
			t.Errorf("%v: the colors differ by %d on average, want at most 8", size, mean)
		}
	}
}

func TestReducedDecoder_AcceptsWhatTheFullOneDoes(t *testing.T) {
	t.Parallel()
	photo := asJPEG(t, quarters(2600, 200, upright))
	scan := bytes.Index(photo, []byte{0xff, markScan, 0, 12})
	oddSelection := slices.Clone(photo)
	oddSelection[scan+12] = 0
	for name, c := range map[string]struct {
		file []byte
		want error
	}{
		"odd spectral selection": {oddSelection, nil},
		"gray":                   {asJPEG(t, image.NewGray(image.Rect(0, 0, 2600, 200))), nil},
		"invalid codes":          {insert(photo, scan+200, bytes.Repeat([]byte{0xff, 0}, 8)), ErrNotImage},
	} {
		_, err := new(Cleaner).Image(t.Context(), io.Discard, bytes.NewReader(c.file), int64(len(c.file)))
		if !errors.Is(err, c.want) {
			t.Errorf("%s: error = %v, want %v", name, err, c.want)
		}
	}
}

func TestReducedDecoder_RejectsATruncatedScan(t *testing.T) {
	t.Parallel()
	noise := image.NewRGBA(image.Rect(0, 0, 2600, 32))
	_, err := rand.NewChaCha8([32]byte{}).Read(noise.Pix)
	must(t, err)
	photo := asJPEG(t, noise)
	half := len(photo) / 2
	stuffed := half + bytes.Index(photo[half:], []byte{0xff, 0})
	for name, size := range map[string]int{
		"in the middle":         half,
		"near the end":          len(photo) - 1000,
		"before a stuffed zero": stuffed + 1,
	} {
		file := slices.Concat(photo[:size], []byte{0xff, markEnd})
		_, err := new(Cleaner).Image(t.Context(), io.Discard, bytes.NewReader(file), int64(len(file)))
		if !errors.Is(err, ErrNotImage) {
			t.Errorf("cut %s: error = %v, want %v", name, err, ErrNotImage)
		}
	}
}
