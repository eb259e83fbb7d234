// Package media removes locations and other metadata from photos, videos and sounds before they are encrypted. Except for
// this file, it is a copy of the parsers that the server uses for unencrypted files.
package media

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
)

// firstTransposed is the first Exif orientation that swaps width and height.
const firstTransposed = 5

// A Stripped is a file without metadata.
type Stripped struct {
	io.Reader
	Size int64
	Mime string
	Properties
	// IsPlayable is false for a format that clients can only download, such as HEIF.
	IsPlayable bool
}

// Strip fails with [ErrUncleanable] if a file is malformed, or is not a photo, a video or a sound in a known format.
// Other errors are those of r.
func Strip(r io.ReaderAt, size int64) (*Stripped, error) {
	in := &source{ctx: context.Background(), r: r, size: size}
	kind, mime := Sniff(in, size)
	stripped := &Stripped{Size: size, Mime: mime, IsPlayable: kind != DownloadOnly}
	err := ErrUncleanable
	switch kind {
	case Image:
		err = stripped.readImage(in)
	case Sound, Video, DownloadOnly:
		c := &container{r: in, size: size}
		c.parse(1)
		stripped.Reader = newEditedReader(in, c)
		if isMP4(stripped.Mime) {
			stripped.Properties = probeMP4(in, size)
		}
		err = c.err
	}
	if in.err != nil && !errors.Is(in.err, io.ErrUnexpectedEOF) && !errors.Is(in.err, ErrTooManyPixels) {
		return nil, in.err
	}
	if cmp.Or(err, in.err) != nil {
		return nil, ErrUncleanable
	}
	return stripped, nil
}

func (s *Stripped) readImage(in *source) error {
	p, err := parseImage(in)
	if err == nil && p.finish != nil {
		err = p.finish()
	}
	if err != nil {
		return err
	}
	s.Reader = p.clean.reader(in)
	s.Size = p.clean.size
	s.Properties = Properties{Width: uint32(p.size.X), Height: uint32(p.size.Y)}
	if p.orientation >= firstTransposed {
		s.Width, s.Height = s.Height, s.Width
	}
	return nil
}

// An editedReader reads a file with a container's patches and blanks applied.
type editedReader struct {
	io.Reader
	at     int64
	layers [2][]edit // each sorted by its start; the blanks overwrite the patches
}

func newEditedReader(in *source, c *container) *editedReader {
	r := &editedReader{Reader: io.NewSectionReader(in, 0, c.size)}
	r.layers[0] = c.patches
	for _, blank := range c.blanks {
		r.layers[1] = append(r.layers[1], edit{span: blank})
	}
	for _, edits := range r.layers {
		slices.SortStableFunc(edits, func(a, b edit) int { return cmp.Compare(a.from, b.from) })
	}
	return r
}

func (r *editedReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	end := r.at + int64(n)
	for i, edits := range r.layers {
		for len(edits) > 0 && edits[0].to <= r.at {
			edits = edits[1:]
		}
		r.layers[i] = edits
		for _, e := range edits {
			if e.from >= end {
				break
			}
			if from, to := max(e.from, r.at), min(e.to, end); from < to {
				part := p[from-r.at : to-r.at]
				clear(part)
				copy(part, e.text[min(from-e.from, int64(len(e.text))):])
			}
		}
	}
	r.at = end
	return n, err
}
