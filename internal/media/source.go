package media

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

const (
	// bufferBytes is the I/O buffer size. It must fit the largest possible JPEG segment.
	bufferBytes = 64 << 10
	// headBytes is the number of leading bytes used to detect a file's type.
	headBytes = 1024
)

var (
	big    = binary.BigEndian
	little = binary.LittleEndian
)

// source is an input file that records its first read error. Decoders do not distinguish I/O errors from
// corrupt images, so callers check err instead.
type source struct {
	ctx   context.Context
	r     io.ReaderAt
	size  int64
	yield func(context.Context) error // if set, each read can give up the core
	err   error
}

// checkpoint yields the core if the time slice has expired, and reports whether work can continue. If it
// returns false, s.err is set.
func (s *source) checkpoint() bool {
	s.err = cmp.Or(s.err, s.ctx.Err())
	if s.err == nil && s.yield != nil {
		s.err = s.yield(s.ctx)
	}
	return s.err == nil
}

// ReadAt implements io.ReaderAt. Callers must not read past s.size.
func (s *source) ReadAt(p []byte, at int64) (n int, err error) {
	if !s.checkpoint() {
		return 0, s.err
	}
	n, err = s.r.ReadAt(p, at)
	if n == len(p) {
		return n, nil
	}
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	s.err = cmp.Or(s.err, err)
	return n, err
}

func (s *source) head() []byte { return readUpTo(s, 0, s.size, headBytes) }

// classifyError converts a parsing or decoding error into a read error, ErrTooManyPixels or ErrNotImage.
func (s *source) classifyError(err error) error {
	switch {
	case errors.Is(s.err, ErrTooManyPixels):
		return s.err
	case s.err != nil:
		return fmt.Errorf("read the image: %w", s.err)
	case errors.Is(err, ErrTooManyPixels):
		return err
	}
	return fmt.Errorf("%w: %v", ErrNotImage, err)
}

// readUpTo returns up to limit bytes from the range [from, end). On error, it returns the bytes read so
// far.
func readUpTo(r io.ReaderAt, from, end, limit int64) []byte {
	if from >= end {
		return nil
	}
	b := make([]byte, min(end-from, limit))
	n, _ := r.ReadAt(b, from) // Callers check the length.
	return b[:n]
}

// cursor reads a source sequentially. After an error it returns zeros, so a parser needs to check err only
// once per segment.
type cursor struct {
	in  *source
	r   *bufio.Reader
	at  int64
	err error
}

func newCursor(in *source) *cursor {
	return &cursor{in: in, r: bufio.NewReaderSize(io.NewSectionReader(in, 0, in.size), bufferBytes)}
}

// next consumes n bytes, where n is at most bufferBytes. The result is valid until the next read.
func (c *cursor) next(n int) []byte {
	if c.err == nil {
		var b []byte
		b, c.err = c.r.Peek(n)
		if c.err == nil {
			c.skip(int64(n))
			return b
		}
	}
	return make([]byte, n)
}

func (c *cursor) byte() byte { return c.next(1)[0] }

func (c *cursor) skip(n int64) {
	switch {
	case c.err != nil:
	case n < 0 || n > c.in.size-c.at:
		c.err = io.ErrUnexpectedEOF
	case n <= int64(c.r.Buffered()):
		c.at += n
		_, _ = c.r.Discard(int(n)) // Discarding buffered bytes cannot fail.
	default:
		c.at += n
		c.r.Reset(io.NewSectionReader(c.in, c.at, c.in.size-c.at))
	}
}

// readThrough returns the bytes up to and including the next b, or a full buffer if b is further away.
// They are valid until the next call.
func (c *cursor) readThrough(b byte) (passed []byte, found bool) {
	passed, err := c.r.ReadSlice(b)
	c.at += int64(len(passed))
	if err != bufio.ErrBufferFull {
		c.err = err
	}
	return passed, err == nil
}

// splicedFile is a file assembled from ranges of a source and new bytes.
type splicedFile struct {
	list []splice
	size int64
}

// splice is a range of the source, or new bytes.
type splice struct {
	from, to int64
	text     []byte // if nil, the splice is the source range [from, to)
}

func (f *splicedFile) keep(from, to int64) {
	f.size += to - from
	if n := len(f.list); n > 0 && f.list[n-1].text == nil && f.list[n-1].to == from {
		f.list[n-1].to = to
		return
	}
	f.list = append(f.list, splice{from: from, to: to})
}

func (f *splicedFile) add(text []byte) {
	if len(text) > 0 {
		f.size += int64(len(text))
		f.list = append(f.list, splice{text: text})
	}
}

func (f *splicedFile) join(other splicedFile) {
	f.size += other.size
	f.list = append(f.list, other.list...)
}

func (f *splicedFile) reader(in *source) io.Reader {
	readers := make([]io.Reader, len(f.list))
	for i, piece := range f.list {
		if piece.text != nil {
			readers[i] = bytes.NewReader(piece.text)
		} else {
			readers[i] = io.NewSectionReader(in, piece.from, piece.to-piece.from)
		}
	}
	return io.MultiReader(readers...)
}

// hasAt reports whether b[at:] starts with text.
func hasAt(b []byte, at int, text string) bool {
	return len(b) >= at+len(text) && string(b[at:at+len(text)]) == text
}
