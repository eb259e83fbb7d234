package media

import (
	"cmp"
	"fmt"
	"io"
	"iter"
)

// maxBoxes bounds the boxes that are read of one file. A recording in fragments has about ten for
// each second.
const maxBoxes = 1 << 18

// maxSniffedBoxes bounds those that are read to find its tracks, which happens outside of a Cleaner.
const maxSniffedBoxes = 1 << 10

// mp4 reads the boxes of an MP4 or QuickTime file. After the first error it finds nothing more.
type mp4 struct {
	r    io.ReaderAt
	left int // boxes that may still be read
	err  error
}

// box has its header at start, and its content between body and end.
type box struct {
	name             string // empty if the rest of the parent is too short or has no valid header
	start, body, end int64
	cut              bool // it claims to go on after the end of its parent
}

// boxes yields the children of a box. They cover all of its content.
func (m *mp4) boxes(parent box) iter.Seq[box] {
	return func(yield func(box) bool) {
		for at := parent.body; at < parent.end && m.err == nil; {
			if m.left--; m.left < 0 {
				m.refuse("it has too many boxes")
				return
			}
			b := parseBox(m.read(at, parent.end, 16), at, parent.end)
			if m.err != nil || !yield(b) {
				return
			}
			at = b.end
		}
	}
}

func parseBox(header []byte, at, limit int64) box {
	rest := box{start: at, body: at, end: limit}
	if len(header) < 8 {
		return rest
	}
	b := box{name: string(header[4:8]), start: at, body: at + 8, end: limit}
	size := uint64(big.Uint32(header))
	switch {
	case size == 0: // It goes to the end.
		return b
	case size == 1 && len(header) == 16:
		size, b.body = big.Uint64(header[8:]), at+16
	}
	if size < uint64(b.body-at) {
		return rest
	}
	if b.cut = size > uint64(limit-at); !b.cut {
		b.end = at + int64(size)
	}
	return b
}

// find follows a path of names, each time to the first such child. It returns an empty box if
// there is none.
func (m *mp4) find(parent box, path ...string) box {
	if len(path) == 0 {
		return parent
	}
	for b := range m.boxes(parent) {
		if b.name == path[0] && !b.cut {
			return m.find(b, path[1:]...)
		}
	}
	return box{}
}

// handler returns what a track has, such as "vide" or "soun".
func (m *mp4) handler(track box) string {
	b := m.find(track, "mdia", "hdlr")
	return string(m.read(b.body+8, b.end, 4))
}

// read returns at most limit of the bytes between from and end, and none after an error.
func (m *mp4) read(from, end, limit int64) []byte {
	if from >= end || m.err != nil {
		return nil
	}
	b := make([]byte, min(end-from, limit))
	if n, err := m.r.ReadAt(b, from); n < len(b) {
		m.err = fmt.Errorf("read the video: %w", err)
		return nil
	}
	return b
}

func (m *mp4) refuse(reason string) {
	m.err = cmp.Or(m.err, fmt.Errorf("%w: %s", ErrNotVideo, reason))
}
