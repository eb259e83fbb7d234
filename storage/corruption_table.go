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
)

// A table may have a block that cannot be read or whose content has changed. That is not a
// fault: reading this part returns an error, and everything else keeps working.

// readError reports that the disk could not read a file.
type readError struct {
	path string
	err  error
}

func (e readError) Error() string { return e.path + " cannot be read: " + e.err.Error() }
func (e readError) Unwrap() error { return e.err }

// isDamage reports whether an error was caused by a damaged table.
func isDamage(err error) bool {
	return pebble.IsCorruptionError(err) || errors.As(err, new(readError))
}

// damagedFile returns the name of the damaged file that caused an error.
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

// wrapReadError wraps the error of a reader.
func wrapReadError(doing string, err error) error {
	if isDamage(err) {
		return fmt.Errorf("storage: %s: %w: %w: %w", doing, ErrDamaged, errDataCorrupted, err)
	}
	return fmt.Errorf("storage: %s: %w", doing, err)
}

// damagedTables holds the names of the tables that are known to be damaged.
type damagedTables struct {
	mu    sync.Mutex // guards files
	files map[string]bool
}

// Damaged returns the names of the files that are known to be damaged, sorted.
func (d *DB) Damaged() []string {
	d.damaged.mu.Lock()
	defer d.damaged.mu.Unlock()
	return slices.Sorted(maps.Keys(d.damaged.files))
}

// reportDamage records that a table is damaged. It logs only the first error of each table.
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
		d.log.Warn("a file is damaged whose rows are computed again; the disk may be failing", "file", path, "err", err.Error())
	default:
		d.log.Error("a file of the store is damaged: a part of it cannot be read, everything else can; stop the server and run kith verify to see what is lost and what to do",
			"file", path, "err", err.Error()) // As an error value it would be logged with its stack.
	}
}

// A tableFile is a table file that is open for reading.
type tableFile struct {
	vfs.File
	path         string
	reportDamage func(path string, err error)
}

// ReadAt reports a table that the disk could not read.
func (t tableFile) ReadAt(b []byte, at int64) (int, error) {
	n, err := t.File.ReadAt(b, at)
	if err != nil && !errors.Is(err, io.EOF) {
		t.reportDamage(t.path, err)
		err = readError{t.path, err}
	}
	return n, err
}
