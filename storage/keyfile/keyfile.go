// Package keyfile reads and writes files with keys and certificates. Files are private to
// their owner, limited in size, and always complete, even after a power cut.
package keyfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// MaxBytes bounds the size of a file that is read. 1 MiB: a JWKS with 100 large RSA keys
// has 150 KB.
const MaxBytes = 1 << 20

// TempPrefix begins the name of a file that is being written. A power cut may leave one.
const TempPrefix = ".new-"

// groupAndOtherPerms are the permissions of everybody except the file's owner.
const groupAndOtherPerms fs.FileMode = 0o077

// Read reads a regular file of bounded size.
func Read(path string) ([]byte, error) {
	text, _, err := read(path)
	return text, err
}

// ReadPrivate reads a file and refuses it if anybody except its owner has access to it.
func ReadPrivate(path string) ([]byte, error) {
	text, mode, err := read(path)
	if err != nil {
		return nil, err
	}
	if mode.Perm()&groupAndOtherPerms != 0 {
		return nil, fmt.Errorf("other users have access to %s (mode %04o), so they may have read its secret: "+
			"make a new secret, or run `chmod 600 %s` if you are sure that they have not", path, mode.Perm(), path)
	}
	return text, nil
}

// read returns the content and the mode of the same open file, so that nobody can
// exchange the file between the two steps.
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

// Make writes a new file that only its owner can read. After a power cut the file is
// complete or does not exist. An existing file is left unchanged.
func Make(path string, text []byte) error {
	temporary, err := writeTemp(filepath.Dir(path), text)
	if err != nil {
		return err
	}
	// Link, unlike Rename, does not replace a file that another process has made in the
	// meantime.
	err = os.Link(temporary, path)
	if errors.Is(err, fs.ErrExist) {
		err = nil
	}
	return errors.Join(err, os.Remove(temporary), SyncFolder(filepath.Dir(path)))
}

// Replace does the same as Make, but replaces an existing file. After a power cut the file
// has either the old or the new content.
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

// RemoveTempFiles removes the half-written files that crashes have left in dir, as far as it can.
func RemoveTempFiles(dir string) {
	names, _ := fs.Glob(os.DirFS(dir), TempPrefix+"*") // The pattern is valid.
	for _, name := range names {
		_ = os.Remove(filepath.Join(dir, name)) // It only takes space.
	}
}

// writeTemp writes text durably to a new temporary file in dir. os.CreateTemp creates the file
// with mode 0600.
func writeTemp(dir string, text []byte) (string, error) {
	if err := MakeFolder(dir); err != nil {
		return "", fmt.Errorf("make the folder: %w", err)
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

// MakeFolder durably makes dir and its missing parents. Only their owner has access.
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

// SyncFolder makes changes to the names in dir durable.
func SyncFolder(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
