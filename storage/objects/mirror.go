package objects

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// A Mirror copies objects from one folder to another, for backups. Objects never change, so on the same disk
// it links them. It syncs each folder once, in Close, and not for each object as Put does.
type Mirror struct {
	from, to *folder
	changed  map[string]bool // folders; at most 4,096 for each tenant
}

// NewMirror returns a Mirror between the folders of two stores, and makes the second if it is missing.
func NewMirror(from, to string) (*Mirror, error) {
	if err := makeRoot(to); err != nil {
		return nil, fmt.Errorf("make the folder for objects: %w", err)
	}
	return &Mirror{from: &folder{dir: from}, to: &folder{dir: to}, changed: map[string]bool{}}, nil
}

// Add copies an object, replaces an earlier copy, and returns its size. It returns ErrNotFound if there is none.
func (m *Mirror) Add(ctx context.Context, name string) (bytes int64, err error) {
	if err := check(ctx, name); err != nil {
		return 0, err
	}
	from, to := m.from.file(name), m.to.file(name)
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
		err = replace(ctx, to, from, bytes)
	}
	if err != nil {
		return 0, fmt.Errorf("copy an object: %w", err)
	}
	return bytes, nil
}

// Linked reports whether an object that was added is the same file in both folders.
func (m *Mirror) Linked(name string) bool {
	from, errFrom := os.Stat(m.from.file(name))
	to, errTo := os.Stat(m.to.file(name))
	return errFrom == nil && errTo == nil && os.SameFile(from, to)
}

// Copies returns the store to which objects are added.
func (m *Mirror) Copies() Store { return m.to }

// replace leaves no half of a file under its name.
func replace(ctx context.Context, to, from string, bytes int64) error {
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
