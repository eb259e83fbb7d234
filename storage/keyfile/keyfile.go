// Package keyfile reads and writes key and certificate files. Reads are limited in size. Writes are atomic
// and durable, and create files that only their owner can access.
package keyfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// MaxBytes is the maximum size of a key file. For comparison, a JWKS with 100 large RSA keys is 150 KB.
const MaxBytes = 1 << 20

// TempPrefix is the name prefix of temporary files, which a crash may leave behind.
const TempPrefix = ".new-"

const groupAndOtherPerms fs.FileMode = 0o077

// Read reads a regular file of at most MaxBytes.
func Read(path string) ([]byte, error) {
	text, _, err := read(path)
	return text, err
}

// ReadPrivate is like Read, but fails if anyone other than the owner has access to the file.
func ReadPrivate(path string) ([]byte, error) {
	text, mode, err := read(path)
	if err != nil {
		return nil, err
	}
	if mode.Perm()&groupAndOtherPerms != 0 {
		return nil, fmt.Errorf("other users have access to %s (mode %04o) and may have read the secret; "+
			"replace the secret, or run `chmod 600 %s` if you are sure that it was not exposed", path, mode.Perm(), path)
	}
	return text, nil
}

// read returns a file's content and mode from the same descriptor, so that the file cannot be swapped
// between the permission check and the read.
func read(path string) (text []byte, mode fs.FileMode, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, 0, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	info, err := f.Stat()
	if err != nil {
		return nil, 0, err
	}
	if !info.Mode().IsRegular() {
		return nil, 0, fmt.Errorf("%s is not a file", path)
	}
	text, err = io.ReadAll(io.LimitReader(f, MaxBytes+1))
	if err != nil {
		return nil, 0, err
	}
	if len(text) > MaxBytes {
		return nil, 0, fmt.Errorf("%s is larger than %d bytes, so it cannot be a key file", path, MaxBytes)
	}
	return text, info.Mode(), nil
}

// Make atomically and durably creates a file with mode 0600. If the file already exists, Make leaves it
// unchanged and returns nil.
func Make(path string, text []byte) error {
	temporary, err := writeTemp(filepath.Dir(path), text)
	if err != nil {
		return err
	}
	// Unlike Rename, Link does not overwrite a file that another process has just created.
	err = os.Link(temporary, path)
	if errors.Is(err, fs.ErrExist) {
		err = nil
	}
	return errors.Join(err, os.Remove(temporary), SyncFolder(filepath.Dir(path)))
}

// Replace is like Make, but atomically overwrites an existing file.
func Replace(path string, text []byte) error {
	temporary, err := writeTemp(filepath.Dir(path), text)
	if err != nil {
		return err
	}
	if err := os.Rename(temporary, path); err != nil {
		return errors.Join(err, os.Remove(temporary))
	}
	return SyncFolder(filepath.Dir(path))
}

// RemoveTempFiles deletes temporary files that crashes have left in dir. It ignores errors.
func RemoveTempFiles(dir string) {
	names, _ := fs.Glob(os.DirFS(dir), TempPrefix+"*") // The pattern is valid.
	for _, name := range names {
		_ = os.Remove(filepath.Join(dir, name)) // A leftover file only wastes space.
	}
}

// writeTemp writes text durably to a new temporary file in dir. os.CreateTemp creates the file
// with mode 0600.
func writeTemp(dir string, text []byte) (string, error) {
	if err := MakeFolder(dir); err != nil {
		return "", fmt.Errorf("create the directory: %w", err)
	}
	f, err := os.CreateTemp(dir, TempPrefix)
	if err != nil {
		return "", err
	}
	_, err = f.Write(text)
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return "", errors.Join(err, os.Remove(f.Name()))
	}
	return f.Name(), nil
}

// MakeFolder durably creates dir and any missing parents with mode 0700.
func MakeFolder(dir string) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	above := filepath.Dir(dir)
	if err := MakeFolder(above); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return SyncFolder(above)
}

// SyncFolder fsyncs a directory, making changes to its entries durable.
func SyncFolder(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
