// Package cryptfs is an encrypting file system for Pebble. Each file is a header followed by AES-256-CTR
// ciphertext (NIST SP 800-38A), under a key of its own. It hides content, but does not authenticate it: Pebble's
// checksums detect damage, not forgery. Encrypting below Pebble also covers row keys, and keeps compression.
// Encrypting values instead would nearly double the size of the tables.
//
// Three rules make it safe:
//
//   - Create syncs the header before it returns, so a power failure cannot leave data without its header.
//   - A file that is no longer than a header reads as empty, so a torn header is harmless.
//   - No offset is written twice, because that would reuse the keystream.
package cryptfs

import (
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage/keyring"
)

// ErrOverwrite is returned by the operations that could write an offset twice.
var ErrOverwrite = errors.New("an encrypted file can only be appended to")

// FS encrypts the files of another file system. A file's key does not depend on its name, so Rename and Link
// pass through.
type FS struct {
	vfs.FS
	Keys *keyring.Keyring
}

// Create implements vfs.FS.
func (fs FS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	raw, err := fs.FS.Create(name, category)
	if err != nil {
		return nil, err
	}
	h, block := newHeader(fs.Keys.Active())
	if _, err = raw.Write(h[:]); err == nil {
		err = raw.Sync()
	}
	if err != nil { // Pebble does not know the file, and would never delete it.
		return nil, errors.Join(err, raw.Close(), fs.Remove(name))
	}
	return &file{File: raw, block: block, writeStream: keystreamAt(block, 0)}, nil
}

// Open implements vfs.FS. It returns keyring.ErrUnknownKey if the file needs another keyring. A file with a
// damaged header opens, but its reads fail like those of an unreadable disk block.
func (fs FS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	raw, err := fs.FS.Open(name, opts...)
	if err != nil {
		return nil, err
	}
	f := &file{File: raw, writeErr: ErrOverwrite}
	var h header
	h, f.readErr = readHeader(raw)
	if f.readErr != nil {
		return f, nil
	}
	if f.block, err = h.cipher(fs.Keys); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", name, err), raw.Close())
	}
	return f, nil
}

// KeyID returns the ID of the data key that a file needs. It returns io.EOF for an empty file, and
// ErrDamagedHeader if the ID cannot be trusted.
func (fs FS) KeyID(name string) (keyring.ID, error) {
	raw, err := fs.FS.Open(name)
	if err != nil {
		return 0, err
	}
	h, err := readHeader(raw)
	return h.keyID(), errors.Join(err, raw.Close())
}

// OpenReadWrite always returns ErrOverwrite.
func (fs FS) OpenReadWrite(string, vfs.DiskWriteCategory, ...vfs.OpenOption) (vfs.File, error) {
	return nil, ErrOverwrite
}

// ReuseForWrite deletes the old file and creates a new one, as vfs.FS permits.
func (fs FS) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if err := fs.Remove(oldname); err != nil {
		return nil, err
	}
	return fs.Create(newname, category)
}

// Stat implements vfs.FS. Sizes exclude the header.
func (fs FS) Stat(name string) (vfs.FileInfo, error) { return withoutHeader(fs.FS.Stat(name)) }

// Unwrap returns the underlying file system.
func (fs FS) Unwrap() vfs.FS { return fs.FS }

func withoutHeader(info vfs.FileInfo, err error) (vfs.FileInfo, error) {
	if err != nil {
		return nil, err
	}
	return fileInfo{info}, nil
}

type fileInfo struct{ vfs.FileInfo }

func (i fileInfo) Size() int64 { return max(0, i.FileInfo.Size()-HeaderBytes) }
