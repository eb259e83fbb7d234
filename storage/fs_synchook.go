package storage

import (
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// SyncHook wraps fs for crash simulations. It calls hook on the syncing goroutine just before each WAL
// sync, when the latest commit is visible in Pebble but not yet durable. A simulated power failure at that
// point catches code that exposes a commit too early. hook may block to delay the commit, and may clone
// the file system.
func SyncHook(fs vfs.FS, hook func()) vfs.FS { return hookFS{fs, hook} }

type hookFS struct {
	vfs.FS
	hook func()
}

func (h hookFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := h.FS.Create(name, category)
	return h.wrap(name, f, err)
}

func (h hookFS) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := h.FS.ReuseForWrite(oldname, newname, category)
	return h.wrap(newname, f, err)
}

func (h hookFS) Unwrap() vfs.FS { return h.FS }

func (h hookFS) wrap(name string, f vfs.File, err error) (vfs.File, error) {
	if err != nil || filepath.Ext(name) != ".log" {
		return f, err
	}
	return hookFile{f, h.hook}, nil
}

type hookFile struct {
	vfs.File
	hook func()
}

func (f hookFile) Sync() error {
	f.hook()
	return f.File.Sync()
}

func (f hookFile) SyncData() error {
	f.hook()
	return f.File.SyncData()
}

func (f hookFile) SyncTo(length int64) (fullSync bool, err error) {
	f.hook()
	return f.File.SyncTo(length)
}
