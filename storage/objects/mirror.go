package objects

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// Mirror copies objects between directories for backups. Objects are immutable, so it uses hard links
// where possible. Unlike Put, it syncs each directory only once, in Close.
type Mirror struct {
	from, to *folder
	changed  map[string]bool // directories to sync; at most 4,096 per tenant
}

// NewMirror returns a Mirror between two store directories, creating the destination if needed.
func NewMirror(from, to string) (*Mirror, error) {
	if err := makeRoot(to); err != nil {
		return nil, fmt.Errorf("create the object directory: %w", err)
	}
	return &Mirror{from: &folder{dir: from}, to: &folder{dir: to}, changed: map[string]bool{}}, nil
}

// Add copies an object, replacing any earlier copy, and returns its size. It returns ErrNotFound if the
// source object does not exist.
func (m *Mirror) Add(ctx context.Context, name string) (bytes int64, err error) {
	if err := check(ctx, name); err != nil {
		return 0, err
	}
	from := m.from.file(name)
	to := m.to.file(name)
	if bytes, err = sizeOf(from); errors.Is(err, fs.ErrNotExist) {
		if err = m.from.present(); err == nil {
			err = ErrNotFound
		}
	}
	if dir := filepath.Dir(to); err == nil && !m.changed[dir] {
		m.changed[dir], m.changed[filepath.Dir(dir)] = true, true
		err = os.MkdirAll(dir, 0o700)
	}
	if err == nil && os.Link(from, to) != nil {
		err = LinkOrCopy(ctx, to, from, bytes)
	}
	if err != nil {
		return 0, fmt.Errorf("copy an object: %w", err)
	}
	return bytes, nil
}

// Linked reports whether an object's copy is a hard link to the original.
func (m *Mirror) Linked(name string) bool {
	from, errFrom := os.Stat(m.from.file(name))
	to, errTo := os.Stat(m.to.file(name))
	return errFrom == nil && errTo == nil && os.SameFile(from, to)
}

// Copies returns the destination store.
func (m *Mirror) Copies() Store { return m.to }

// LinkOrCopy atomically replaces the destination file with a hard link to the source, or with a copy if
// linking fails.
func LinkOrCopy(ctx context.Context, to, from string, bytes int64) error {
	draft := to + tempSuffix
	err := remove(draft)
	if err == nil && os.Link(from, draft) != nil {
		err = copyFile(ctx, draft, from, bytes)
	}
	if err == nil {
		err = os.Rename(draft, to)
	}
	return errors.Join(err, remove(draft))
}

// Close makes the copies durable.
func (m *Mirror) Close() error {
	for dir := range m.changed {
		if err := syncPath(dir); err != nil {
			return err
		}
	}
	return syncPath(m.to.dir)
}
