package media

import (
	"io"
	"iter"

	"github.com/abema/go-mp4"
)

// maxBoxes limits the boxes that are read from one file. A fragmented recording has about ten per second.
const maxBoxes = 1 << 18

// boxReader reads an ISO base media file (ISO/IEC 14496-12) with package mp4, within limits.
// It does not use mp4.ReadBoxStructure, which fails on trailers and decodes ftyp and keys boxes of any size. That
// tree walk also has no resource limits, and does not support HEIF item boxes.
type boxReader struct {
	*container
	bytesLeft int64 // payload bytes that may still be decoded
}

// An mp4Box has its header at [start, body) and its payload at [body, end).
type mp4Box struct {
	name             string // empty if the rest of the parent has no valid header
	start, body, end int64
	cut              bool // the declared size extends past the parent
}

func newBoxReader(r io.ReaderAt, size, boxes, bytes int64) *boxReader {
	return &boxReader{&container{r: r, size: size, partsLeft: boxes}, bytes}
}

func (m *boxReader) root() mp4Box { return mp4Box{end: m.size} }

// skip returns b without the n bytes of fields that precede its children.
func (b mp4Box) skip(n int64) mp4Box {
	b.body = min(b.body+n, b.end)
	return b
}

// boxes yields the children of parent. Unparsable trailing bytes are yielded as a box without a name.
func (m *boxReader) boxes(parent mp4Box) iter.Seq[mp4Box] {
	return func(yield func(mp4Box) bool) {
		for at := parent.body; at < parent.end && m.count(1); {
			b := m.boxAt(at, parent.end)
			if m.err != nil || !yield(b) {
				return
			}
			at = b.end
		}
	}
}

func (m *boxReader) boxAt(at, limit int64) mp4Box {
	info, err := mp4.ReadBoxInfo(io.NewSectionReader(m, at, limit-at))
	if err != nil || info.Size < info.HeaderSize {
		return mp4Box{start: at, body: at, end: limit}
	}
	size := min(info.Size, uint64(limit-at))
	return mp4Box{string(info.Type[:]), at, at + int64(info.HeaderSize), at + int64(size), size < info.Size}
}

// named yields the children with the given name, skipping truncated boxes.
func (m *boxReader) named(parent mp4Box, name string) iter.Seq[mp4Box] {
	return func(yield func(mp4Box) bool) {
		for b := range m.boxes(parent) {
			if b.name == name && !b.cut && !yield(b) {
				return
			}
		}
	}
}

// find returns the descendant at path, taking the first match at each level. It returns the zero mp4Box if
// there is no match.
func (m *boxReader) find(parent mp4Box, path ...string) mp4Box {
	if len(path) == 0 {
		return parent
	}
	for b := range m.named(parent, path[0]) {
		return m.find(b, path[1:]...)
	}
	return mp4Box{}
}

// decode reads the fields of b into dst. The zero mp4Box leaves dst unchanged.
func (m *boxReader) decode(b mp4Box, dst mp4.IBox) {
	size := b.end - b.body
	m.bytesLeft -= size
	if m.bytesLeft < 0 {
		m.refuse("sample tables are too large")
	}
	if b.name == "" || m.err != nil {
		return
	}
	if _, err := mp4.Unmarshal(io.NewSectionReader(m, b.body, size), uint64(size), dst, mp4.Context{}); err != nil {
		m.refuse("invalid " + b.name + " box")
	}
}

// handler returns a track's handler type, such as "vide" or "soun".
func (m *boxReader) handler(track mp4Box) string {
	var hdlr mp4.Hdlr
	m.decode(m.find(track, "mdia", "hdlr"), &hdlr)
	return string(hdlr.HandlerType[:])
}
