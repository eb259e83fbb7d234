package objects

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"
)

// Moving is a Store whose objects are being moved from a directory to another store. It writes new objects to
// the destination, and reads and deletes objects in both places. The directory can only shrink, so a move needs no
// final pause. Copying before the switch would miss the uploads made until the last node restarts.
type Moving struct {
	from *folder
	to   Store
	// locks serializes Put and Move by name. Otherwise, one would mistake the other for a deletion.
	locks folder
}

// NewMoving returns a Store with the objects of dir, which is laid out as by Folder, and those of to.
func NewMoving(dir string, to Store) *Moving { return &Moving{from: &folder{dir: dir}, to: to} }

// Source returns the store of the objects that have not been moved yet.
func (m *Moving) Source() Store { return m.from }

// Destination returns the store that objects are moved to.
func (m *Moving) Destination() Store { return m.to }

// Put implements Store.
func (m *Moving) Put(ctx context.Context, name, path string) error {
	unlock, err := m.locks.lock(ctx, name)
	if err != nil {
		return err
	}
	defer unlock()
	if err := m.to.Put(ctx, name, path); err != nil {
		return err
	}
	return m.from.Delete(ctx, name) // Open would prefer the replaced object.
}

// Open implements Store. It tries the source first, because Move could pass between two tries in the other order.
func (m *Moving) Open(ctx context.Context, name string, offset, length int64) (io.ReadCloser, error) {
	body, err := m.from.Open(ctx, name, offset, length)
	if err == nil {
		return body, nil
	}
	body, moved := m.to.Open(ctx, name, offset, length)
	if errors.Is(moved, ErrNotFound) {
		return nil, err
	}
	return body, moved
}

// Delete implements Store. It deletes from the source first, which is how a concurrent Move notices the deletion.
func (m *Moving) Delete(ctx context.Context, name string) error {
	return errors.Join(m.from.Delete(ctx, name), m.to.Delete(ctx, name))
}

// DeleteTenants implements Store.
func (m *Moving) DeleteTenants(ctx context.Context, selected func(tenant string) bool) error {
	return errors.Join(m.from.DeleteTenants(ctx, selected), m.to.DeleteTenants(ctx, selected))
}

// List implements Store. It reports an object twice if both places have it.
func (m *Moving) List(ctx context.Context, yield func(name string, bytes int64, at time.Time) bool) error {
	more := true
	err := m.from.List(ctx, func(name string, bytes int64, at time.Time) bool {
		more = yield(name, bytes, at)
		return more
	})
	if err != nil || !more {
		return err
	}
	return m.to.List(ctx, yield)
}

// Move copies an object to the destination, reads it back, and then deletes it from the source. It skips the copy
// if the destination already has the same bytes. It returns the object's size, or ErrNotFound if the source does not
// have the object.
func (m *Moving) Move(ctx context.Context, name string) (size int64, err error) {
	unlock, err := m.locks.lock(ctx, name)
	if err != nil {
		return 0, err
	}
	defer unlock()
	path := m.from.file(name)
	size, err = sizeOf(path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, ErrNotFound
	} else if err != nil {
		return 0, err
	}
	err = m.copy(ctx, name, size)
	if _, gone := sizeOf(path); errors.Is(gone, fs.ErrNotExist) { // The copy may have arrived after a concurrent Delete.
		if err := m.to.Delete(context.WithoutCancel(ctx), name); err != nil {
			return 0, err
		}
		return 0, ErrNotFound
	}
	if err != nil {
		return 0, fmt.Errorf("move %s: %v", name, err) // Not wrapped, because ErrNotFound would mean the source.
	}
	return size, m.from.Delete(ctx, name)
}

func (m *Moving) copy(ctx context.Context, name string, size int64) error {
	want, err := hashOf(ctx, m.from, name, size)
	if err != nil {
		return err
	}
	if got, err := hashOf(ctx, m.to, name, size); err == nil && bytes.Equal(got, want) {
		return nil
	}
	if err := m.to.Put(ctx, name, m.from.file(name)); err != nil {
		return err
	}
	got, err := hashOf(ctx, m.to, name, size)
	if err == nil && !bytes.Equal(got, want) {
		return errors.New("the copy differs from the original")
	}
	return err
}

func hashOf(ctx context.Context, s Store, name string, size int64) ([]byte, error) {
	body, err := s.Open(ctx, name, 0, size)
	if err != nil {
		return nil, err
	}
	hash := sha256.New()
	_, err = io.Copy(hash, body)
	return hash.Sum(nil), errors.Join(err, body.Close())
}
