package storage

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage/kv"
)

// An unreadable or corrupted SSTable block is not fatal. Reads of that block return an error, and the rest
// of the store keeps working.

// readError reports that the disk could not read a file.
type readError struct {
	path string
	err  error
}

func (e readError) Error() string { return e.path + " cannot be read: " + e.err.Error() }
func (e readError) Unwrap() error { return e.err }

// isDamage reports whether err was caused by a corrupted or unreadable SSTable.
func isDamage(err error) bool {
	return pebble.IsCorruptionError(err) || errors.As(err, new(readError))
}

// damagedFile returns the name of the corrupted file that caused err.
func damagedFile(err error) string {
	var bad readError
	if info := pebble.ExtractDataCorruptionInfo(err); info != nil {
		return filepath.Base(info.Path)
	}
	if errors.As(err, &bad) {
		return filepath.Base(bad.path)
	}
	return "a table"
}

// wrapReadError adds context to a read error, and marks corruption with ErrDamaged and kv.ErrCorrupted.
func wrapReadError(doing string, err error) error {
	if isDamage(err) {
		return fmt.Errorf("storage: %s: %w: %w: %w", doing, ErrDamaged, kv.ErrCorrupted, err)
	}
	return fmt.Errorf("storage: %s: %w", doing, err)
}

// damagedTables is the set of SSTables known to be corrupted.
type damagedTables struct {
	mu    sync.Mutex // guards files
	files map[string]bool
}

// Damaged returns the sorted names of the files known to be corrupted.
func (d *DB) Damaged() []string {
	d.damaged.mu.Lock()
	defer d.damaged.mu.Unlock()
	return slices.Sorted(maps.Keys(d.damaged.files))
}

// reportDamage records that an SSTable is corrupted. It logs only the first error per file.
func (d *DB) reportDamage(path string, err error) {
	d.metrics.corruptions.Inc()
	name := filepath.Base(path)
	d.damaged.mu.Lock()
	known := d.damaged.files[name]
	if !known {
		if d.damaged.files == nil {
			d.damaged.files = map[string]bool{}
		}
		d.damaged.files[name] = true
	}
	d.damaged.mu.Unlock()
	switch {
	case known:
	case d.cfg.scratch:
		d.log.Warn("corrupted file in derived data, which will be rebuilt; the disk may be failing", "file", path, "err", err.Error())
	default:
		d.log.Error("corrupted file in the store; some data is unreadable; stop the server and run kith verify for details and recovery options",
			"file", path, "err", err.Error()) // Pass a string to avoid logging a stack trace.
	}
}

// tableFile wraps an SSTable that is open for reading.
type tableFile struct {
	vfs.File
	path         string
	reportDamage func(path string, err error)
}

// ReadAt implements io.ReaderAt, and reports I/O errors as corruption.
func (t tableFile) ReadAt(b []byte, at int64) (int, error) {
	n, err := t.File.ReadAt(b, at)
	if err != nil && !errors.Is(err, io.EOF) {
		t.reportDamage(t.path, err)
		err = readError{t.path, err}
	}
	return n, err
}
