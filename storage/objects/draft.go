package objects

import (
	"crypto/aes"
	"errors"
	"io"
	"io/fs"
	"os"
	"sync"

	"golang.org/x/crypto/xts"
)

const (
	sectorBytes = 4 << 10
	// batchBytes limits one read or write of a Draft's file. It fits 64 KiB at any offset.
	batchBytes = 64<<10 + sectorBytes
)

var (
	batches = sync.Pool{New: func() any { return new([batchBytes]byte) }}

	errDraftOffset = errors.New("the offset is outside the file")
)

// A Draft is a local file that can still change, such as an unfinished upload. It is encrypted with AES-XTS,
// because a stream cipher would reuse its keystream when bytes are overwritten. XTS does not detect damage.
//
// The file is padded to whole sectors, so the caller must remember the size. Appending rewrites the last
// sector. A torn write there loses no earlier bytes, because XTS encrypts each 16-byte block independently.
//
// Reads may run concurrently with each other, but not with writes.
type Draft struct {
	file   *os.File
	cipher *xts.Cipher // nil for plaintext
	size   int64
}

// DraftBytes returns the file size of a Draft with size bytes of content.
func (k Key) DraftBytes(size int64) int64 {
	if len(k) == 0 {
		return size
	}
	return roundUp(size, sectorBytes)
}

// OpenDraft opens or creates a Draft, and discards everything after its first size bytes.
func OpenDraft(path string, key Key, size int64) (d *Draft, err error) {
	d = &Draft{size: size}
	if len(key) > 0 {
		if d.cipher, err = xts.NewCipher(aes.NewCipher, key.derive("kith draft", 2*keyBytes)); err != nil {
			return nil, err
		}
	}
	if d.file, err = os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600); err != nil {
		return nil, err
	}
	if err := d.file.Truncate(key.DraftBytes(size)); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

// ReadAt implements io.ReaderAt.
func (d *Draft) ReadAt(p []byte, at int64) (n int, err error) {
	if d.cipher == nil || at < 0 {
		return d.file.ReadAt(p, at)
	}
	batch := batches.Get().(*[batchBytes]byte)
	defer batches.Put(batch)
	for n < len(p) {
		if at >= d.size {
			return n, io.EOF
		}
		skip := at % sectorBytes
		count := min(int64(len(p)-n), d.size-at, batchBytes-skip)
		if err := d.readSectors(batch[:roundUp(skip+count, sectorBytes)], at-skip); err != nil {
			return n, err
		}
		n = n + copy(p[n:], batch[skip:skip+count])
		at = at + count
	}
	return n, nil
}

// WriteAt implements io.WriterAt. The offset must not exceed the size.
func (d *Draft) WriteAt(p []byte, at int64) (n int, err error) {
	if at < 0 || at > d.size {
		return 0, errDraftOffset
	}
	for n < len(p) {
		count := min(len(p)-n, batchBytes-int(at%sectorBytes))
		if err := d.writeBatch(p[n:n+count], at); err != nil {
			return n, err
		}
		n = n + count
		at = at + int64(count)
		d.size = max(d.size, at)
	}
	return n, nil
}

// Name returns the path of the file.
func (d *Draft) Name() string { return d.file.Name() }

// Sync makes the content durable.
func (d *Draft) Sync() error { return d.file.Sync() }

// Close closes the file without syncing it.
func (d *Draft) Close() error { return d.file.Close() }

// StatOnDisk is like Stat, but reports the size after encryption, and can run concurrently with other methods.
func (d *Draft) StatOnDisk() (fs.FileInfo, error) { return d.file.Stat() }

// Stat describes the file. The size excludes the padding.
func (d *Draft) Stat() (fs.FileInfo, error) {
	info, err := d.file.Stat()
	return draftInfo{info, d.size}, err
}

type draftInfo struct {
	fs.FileInfo
	size int64
}

func (i draftInfo) Size() int64 { return i.size }

func (d *Draft) writeBatch(p []byte, at int64) (err error) {
	if d.cipher == nil {
		_, err = d.file.WriteAt(p, at)
		return err
	}
	batch := batches.Get().(*[batchBytes]byte)
	defer batches.Put(batch)
	start := at - at%sectorBytes
	end := at + int64(len(p))
	sectors := batch[:roundUp(end, sectorBytes)-start]
	last := sectors[len(sectors)-sectorBytes:]
	clear(last) // The padding must not contain another file's data.
	if start < at {
		err = d.readSectors(sectors[:sectorBytes], start)
	}
	if err == nil && end%sectorBytes != 0 && end < d.size {
		err = d.readSectors(last, end-end%sectorBytes)
	}
	if err != nil {
		return err
	}
	copy(sectors[at-start:], p)
	eachSector(sectors, start, d.cipher.Encrypt)
	_, err = d.file.WriteAt(sectors, start)
	return err
}

func (d *Draft) readSectors(sectors []byte, at int64) error {
	if _, err := d.file.ReadAt(sectors, at); err == io.EOF {
		return io.ErrUnexpectedEOF
	} else if err != nil {
		return err
	}
	eachSector(sectors, at, d.cipher.Decrypt)
	return nil
}

// eachSector encrypts or decrypts in place the sectors that start at the file offset at.
func eachSector(sectors []byte, at int64, convert func(dst, src []byte, number uint64)) {
	for ; len(sectors) > 0; sectors, at = sectors[sectorBytes:], at+sectorBytes {
		convert(sectors[:sectorBytes], sectors[:sectorBytes], uint64(at/sectorBytes))
	}
}
