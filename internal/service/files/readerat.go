package files

import (
	"errors"
	"io"
)

const (
	// blockBytes is the size of each range that a blockReader requests from the object store.
	blockBytes = 1 << 20
	// maxPasses limits a blockReader's requests to this multiple of the file's block count, so that a
	// crafted index cannot make a parser download the file again and again.
	maxPasses = 4
)

// ErrScattered is returned by the reader from [File.ReaderAt] when it exceeds maxPasses.
var ErrScattered = errors.New("the parts of the file are out of order")

// ReaderAt returns a reader for parsing the file without loading all of it. It is not safe for concurrent
// use, and fails with ErrScattered if it is read in a very irregular order.
func (f *File) ReaderAt() io.ReaderAt {
	return &blockReader{file: f, requestsLeft: maxPasses * (f.Bytes/blockBytes + 1)}
}

type blockReader struct {
	file         *File
	recent       [2]block // most recent first
	requestsLeft int64
}

type block struct {
	at   int64
	data []byte
}

func (b block) contains(at int64) bool { return b.at <= at && at < b.at+int64(len(b.data)) }

// ReadAt implements io.ReaderAt.
func (r *blockReader) ReadAt(p []byte, at int64) (n int, err error) {
	for n < len(p) {
		if at >= r.file.Bytes {
			return n, io.EOF
		}
		if !r.recent[0].contains(at) {
			r.recent[0], r.recent[1] = r.recent[1], r.recent[0]
		}
		if !r.recent[0].contains(at) {
			if r.recent[0], err = r.fetch(at - at%blockBytes); err != nil {
				return n, err
			}
		}
		copied := copy(p[n:], r.recent[0].data[at-r.recent[0].at:])
		n = n + copied
		at = at + int64(copied)
	}
	return n, nil
}

func (r *blockReader) fetch(at int64) (block, error) {
	r.requestsLeft--
	if r.requestsLeft < 0 {
		return block{}, ErrScattered
	}
	data := make([]byte, min(blockBytes, r.file.Bytes-at))
	body, err := r.file.Open(at, int64(len(data)), func() error { return nil })
	if err != nil {
		return block{}, err
	}
	defer body.Close()
	if _, err := io.ReadFull(body, data); err != nil {
		return block{}, err
	}
	return block{at, data}, nil
}
