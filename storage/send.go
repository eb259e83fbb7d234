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

// Send writes a snapshot of the store as a tar archive, for another node to Receive. The archive is not
// encrypted. Send creates a temporary checkpoint in dir, which must not exist.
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
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return name == identityFile }) {
		if err := sendFile(out, d.cfg.disk(), dir, name); err != nil {
			return err
		}
	}
	// Send the identity file last, because it marks the snapshot as complete.
	return errors.Join(sendIdentity(out, d.cfg.disk(), dir), out.Close(), buffered.Flush())
}

func sendIdentity(to *tar.Writer, disk vfs.FS, dir string) error {
	id, err := readIdentity(disk, filepath.Join(dir, identityFile))
	if err != nil {
		return err
	}
	text := id.encode()
	if err = to.WriteHeader(&tar.Header{Name: identityFile, Size: int64(len(text)), Mode: 0o600}); err == nil {
		_, err = to.Write(text)
	}
	return err
}

func sendFile(to *tar.Writer, disk vfs.FS, dir, name string) error {
	f, err := disk.Open(filepath.Join(dir, name), vfs.SequentialReadsOption)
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
func Receive(from io.Reader, to Location, incarnation uint64) error {
	if err := makeDir(&Config{Dir: to.Dir}, vfs.Default); err != nil {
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
			return receiveIdentity(in, to, incarnation)
		}
		if _, err := writeFile(to, file.Name, in); err != nil {
			return fmt.Errorf("receive a snapshot: %w", err)
		}
	}
}

func receiveIdentity(from io.Reader, to Location, incarnation uint64) error {
	text, err := io.ReadAll(io.LimitReader(from, maxIdentityBytes))
	if err != nil {
		return err
	}
	id, err := parseIdentity(text)
	id.incarnation = incarnation
	if err != nil {
		return err
	}
	return errors.Join(syncDir(vfs.Default, to.Dir), writeIdentity(to.disk(), to.Dir, identityFile, id))
}

// Reincarnate gives the store a new incarnation, as a restore would. It must not run concurrently with any
// other use of the store.
func (d *DB) Reincarnate() error { return d.SetIncarnation(0) }

// SetIncarnation is like Reincarnate, but uses the given incarnation unless it is zero.
func (d *DB) SetIncarnation(incarnation uint64) error {
	d.files.mu.Lock()
	d.files.id.incarnation = incarnation
	d.files.mu.Unlock()
	return d.finishIdentity()
}
