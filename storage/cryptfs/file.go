package cryptfs

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A file is an open encrypted file. Its offsets exclude the header. Only ReadAt may be called concurrently.
type file struct {
	vfs.File
	block cipher.Block

	readOffset int64
	readErr    error // the result of every read if there is no usable header

	writeStream cipher.Stream
	writeErr    error // the first failure, after which the stream no longer matches the file's length
}

func (f *file) Read(b []byte) (int, error) {
	n, err := f.ReadAt(b, f.readOffset)
	f.readOffset += int64(n)
	if n > 0 && err == io.EOF {
		err = nil
	}
	return n, err
}

func (f *file) ReadAt(b []byte, offset int64) (int, error) {
	if f.readErr != nil {
		return 0, f.readErr
	}
	n, err := f.File.ReadAt(b, offset+HeaderBytes)
	keystreamAt(f.block, offset).XORKeyStream(b[:n], b[:n])
	return n, err
}

// Write encrypts b in place, as vfs.File permits.
func (f *file) Write(b []byte) (n int, err error) {
	if f.writeErr == nil {
		f.writeStream.XORKeyStream(b, b)
		n, f.writeErr = f.File.Write(b)
	}
	return n, f.writeErr
}

func (f *file) WriteAt([]byte, int64) (int, error) { return 0, ErrOverwrite }

func (f *file) Stat() (vfs.FileInfo, error) { return withoutHeader(f.File.Stat()) }

func (f *file) Preallocate(offset, length int64) error {
	return f.File.Preallocate(offset+HeaderBytes, length)
}

func (f *file) Prefetch(offset, length int64) error {
	return f.File.Prefetch(offset+HeaderBytes, length)
}

func (f *file) SyncTo(length int64) (bool, error) { return f.File.SyncTo(length + HeaderBytes) }

// keystreamAt returns the keystream from offset on. The counter is the offset divided by the block size.
func keystreamAt(block cipher.Block, offset int64) cipher.Stream {
	counter := make([]byte, aes.BlockSize)
	binary.BigEndian.PutUint64(counter[aes.BlockSize-8:], uint64(offset/aes.BlockSize))
	stream := cipher.NewCTR(block, counter)
	skipped := counter[:offset%aes.BlockSize] // NewCTR has copied the counter.
	stream.XORKeyStream(skipped, skipped)
	return stream
}
