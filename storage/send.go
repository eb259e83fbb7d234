package storage

import (
	"archive/tar"
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Send writes a snapshot of the store as a tar archive, for another node to Receive. It creates a
// temporary checkpoint in dir, which must not exist.
func (d *DB) Send(to io.Writer, dir string) (err error) {
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := d.Checkpoint(dir); err != nil {
		return err
	}
	names, err := vfs.Default.List(dir)
	if err != nil {
		return err
	}
	buffered := bufio.NewWriterSize(to, tableWriteBytes)
	out := tar.NewWriter(buffered)
	// Send the identity file last, because it marks the snapshot as complete.
	for _, name := range append(slices.DeleteFunc(names, func(name string) bool { return name == identityFile }), identityFile) {
		if err := sendFile(out, dir, name); err != nil {
			return err
		}
	}
	return errors.Join(out.Close(), buffered.Flush())
}

func sendFile(to *tar.Writer, dir, name string) error {
	f, err := os.Open(filepath.Join(dir, name))
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err == nil {
		err = to.WriteHeader(&tar.Header{Name: name, Size: info.Size(), Mode: 0o600})
	}
	if err == nil {
		_, err = io.Copy(to, f)
	}
	return errors.Join(err, f.Close())
}

// Receive durably unpacks a snapshot from Send into a new directory. Pass the sender's incarnation: unlike
// a restored backup, a replica continues the same history.
func Receive(from io.Reader, dir string, incarnation uint64) error {
	if err := makeDir(&Config{Dir: dir}, vfs.Default); err != nil {
		return err
	}
	for in := tar.NewReader(from); ; {
		file, err := in.Next()
		switch {
		case err != nil:
			return fmt.Errorf("receive a snapshot: %w", err)
		case file.Name != filepath.Base(file.Name) || !filepath.IsLocal(file.Name):
			return fmt.Errorf("the snapshot contains an invalid file name: %q", file.Name)
		case file.Name == identityFile:
			return receiveIdentity(in, dir, incarnation)
		}
		if _, err := writeFile(filepath.Join(dir, file.Name), in); err != nil {
			return fmt.Errorf("receive a snapshot: %w", err)
		}
	}
}

func receiveIdentity(from io.Reader, dir string, incarnation uint64) error {
	text, err := io.ReadAll(io.LimitReader(from, maxIdentityBytes))
	if err != nil {
		return err
	}
	id, err := parseIdentity(text)
	if id.incarnation = incarnation; err != nil {
		return err
	}
	return errors.Join(syncDir(vfs.Default, dir), writeIdentity(vfs.Default, dir, identityFile, id))
}

// Reincarnate gives the store a new incarnation, as a restore would. It must not run concurrently with any
// other use of the store.
func (d *DB) Reincarnate() error {
	d.files.mu.Lock()
	d.files.id.incarnation = 0
	d.files.mu.Unlock()
	return d.finishIdentity()
}
