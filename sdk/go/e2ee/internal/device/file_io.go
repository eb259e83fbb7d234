package device

import (
	"bufio"
	"encoding/hex"
	"io"
)

// minReadBytes is the size of the first read after a seek. It covers an age header or one encrypted chunk.
const minReadBytes = 65 << 10

func newFileName() string { return hex.EncodeToString(randomBytes(16)) }

// NewReader returns a reader of a file with a known size. It reads ahead, because each call of read is expensive.
func NewReader(size int64, read func(offset int64, size int) ([]byte, error)) *io.SectionReader {
	return io.NewSectionReader(&chunkReader{read: read}, 0, size)
}

func openFile(host Host, name string) (*io.SectionReader, error) {
	size, err := host.FileSize(name)
	return NewReader(size, func(offset int64, size int) ([]byte, error) { return host.ReadFile(name, offset, size) }), err
}

type chunkReader struct {
	read   func(offset int64, size int) ([]byte, error)
	offset int64
	chunk  []byte
}

func (r *chunkReader) ReadAt(p []byte, offset int64) (n int, err error) {
	for n < len(p) {
		at := offset + int64(n)
		if end := r.offset + int64(len(r.chunk)); at < r.offset || at >= end {
			size := minReadBytes
			if at == end && at > 0 {
				size = chunkBytes
			}
			r.offset = at
			if r.chunk, err = r.read(at, size); err != nil {
				return n, err
			}
			if len(r.chunk) == 0 {
				return n, io.EOF
			}
		}
		n += copy(p[n:], r.chunk[at-r.offset:])
	}
	return n, nil
}

// writeFile replaces a file of the host, and returns its size.
func writeFile(host Host, name string, content io.Reader) (int64, error) {
	if err := host.DeleteFile(name); err != nil {
		return 0, err
	}
	w := bufio.NewWriterSize(appender{host, name}, chunkBytes)
	size, err := w.ReadFrom(content)
	if err != nil {
		return 0, err
	}
	return size, w.Flush()
}

type appender struct {
	host Host
	name string
}

func (a appender) Write(p []byte) (int, error) {
	if err := a.host.AppendFile(a.name, p); err != nil {
		return 0, err
	}
	return len(p), nil
}
