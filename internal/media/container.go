package media

import (
	"errors"
	"fmt"
	"io"
	"slices"
)

// cacheBytes is the size of a container's read buffer, which lets one system call read several
// adjacent headers.
const cacheBytes = 4 << 10

// ErrUncleanable reports that a container is malformed, or has too many parts to clean.
var ErrUncleanable = errors.New("the file's metadata cannot be removed")

// container is a file that is being parsed. It collects all edits before any is applied, so that an
// invalid file stays unchanged. After the first error, all reads fail.
type container struct {
	r         io.ReaderAt
	size      int64
	partsLeft int64 // boxes, extents or elements that may still be read
	err       error
	cache     []byte
	cacheAt   int64

	patches []edit // Applied before blanks. They mark metadata as padding, which a retry after a crash still zeroes.
	blanks  []span
}

// span is the half-open range of file offsets [from, to).
type span struct{ from, to int64 }

// edit overwrites a span of at most bufferBytes with text, or with zeros if text is empty.
type edit struct {
	span
	text string
}

// parse finds the edits that remove the metadata, with each parser limit divided by share.
func (c *container) parse(share int64) {
	c.partsLeft = maxElements / share
	switch head := c.read(0, c.size, headBytes); formatOf(head) {
	case "video/mp4", "video/quicktime":
		parseMP4(c, share)
	case "video/webm", "video/matroska":
		parseMatroska(c, false)
	case "audio/ogg":
		parseOgg(c)
	case "audio/wav":
		parseWAV(c)
	case "audio/flac":
		parseFLAC(c)
	default:
		if hasFrames(c, c.size, head, mp3FrameBytes) {
			parseFrames(c, mp3FrameBytes)
		} else if hasFrames(c, c.size, head, adtsFrameBytes) {
			parseFrames(c, adtsFrameBytes)
		}
	}
}

// ReadAt implements io.ReaderAt.
func (c *container) ReadAt(p []byte, at int64) (n int, err error) {
	for n < len(p) && c.err == nil {
		if at >= c.size {
			return n, io.EOF
		}
		if at < c.cacheAt || at >= c.cacheAt+int64(len(c.cache)) {
			c.cache = slices.Grow(c.cache[:0], cacheBytes)[:min(cacheBytes, c.size-at)]
			c.cacheAt = at
			if got, err := c.r.ReadAt(c.cache, at); got < len(c.cache) {
				c.err = fmt.Errorf("read the file: %w", err)
				break
			}
		}
		copied := copy(p[n:], c.cache[at-c.cacheAt:])
		n = n + copied
		at = at + int64(copied)
	}
	return n, c.err
}

// read returns up to limit bytes from the range [from, end).
func (c *container) read(from, end, limit int64) []byte { return readUpTo(c, from, end, limit) }

// take consumes a big-endian unsigned integer of 0 to 8 bytes from the start of s.
func (c *container) take(s *span, width int64) (n uint64) {
	if width > min(8, s.to-s.from) {
		c.refuse("a field is truncated or too wide")
		return 0
	}
	for _, b := range c.read(s.from, s.to, width) {
		n = n<<8 | uint64(b)
	}
	s.from += width
	return n
}

// count subtracts n from partsLeft, and reports whether parsing can continue.
func (c *container) count(n int64) bool {
	c.partsLeft -= n
	if c.partsLeft < 0 {
		c.refuse("too many parts")
	}
	return c.err == nil
}

func (c *container) refuse(reason string) {
	if c.err == nil {
		c.err = fmt.Errorf("%w: %s", ErrUncleanable, reason)
	}
}

func (c *container) patch(at int64, text string) {
	c.patches = append(c.patches, edit{span{at, at + int64(len(text))}, text})
}

func (c *container) blank(from, to int64) {
	if from < to {
		c.blanks = append(c.blanks, span{from, to})
	}
}
