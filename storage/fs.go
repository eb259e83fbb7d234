package storage

import (
	"errors"
	"hash/crc32"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// syncedPrefix describes the part of a file that is known to be durable.
type syncedPrefix struct {
	name  string
	bytes int64
	sum   uint32 // CRC-32C of the prefix
}

// trackingFS wraps Pebble's file system to record the durable length and checksum of each manifest and WAL
// file in the identity file.
//
// Pebble treats any truncated manifest or WAL as a torn write, no matter how much is missing, and then
// deletes the SSTables that the truncated manifest does not list. The identity file lets checkFiles detect
// the loss before Pebble opens the store.
//
// The identity file is written after each manifest sync, after a WAL's first sync, before a WAL is
// deleted, on Close, and once a second while a WAL grows. This adds a few syncs to each flush and
// compaction, and none to a commit. Updating the WAL checksum costs 0.05 µs per message.
//
// trackingFS also disables WAL recycling. Recycling makes fsync cheaper, but would leave old data,
// including deleted messages, on disk after the last record.
type trackingFS struct {
	vfs.FS
	dir          string
	fail         func(error) error            // reports a fault
	reportDamage func(path string, err error) // reports an unreadable SSTable
	checkSpace   func(bytes int) error        // returns ErrFull if a compaction's write would not fit
	lastOpened   atomic.Pointer[string]       // the last file that was opened

	salvage bool     // read only the valid prefix of corrupted WAL files
	without []string // see Config.without

	// writing is held while the identity is written, so that an older version never replaces a
	// newer one. It is taken before mu.
	writing sync.Mutex

	mu     sync.Mutex // guards the fields below; never held during I/O, because each commit takes it
	id     identity
	exists bool // false until a new store is fully created
	dirty  bool // a file has been synced since the identity was last written
}

// isLog and isManifest recognize files by name. These are the files that Pebble reads
// up to the first invalid record.
func isLog(name string) bool      { return filepath.Ext(name) == ".log" }
func isManifest(name string) bool { return strings.HasPrefix(filepath.Base(name), "MANIFEST-") }

const optionsPrefix = "OPTIONS-"

func isTable(name string) bool { return filepath.Ext(name) == ".sst" }

// Create implements vfs.FS. A failure to create a WAL file is reported as a fault instead of being
// returned, because Pebble's error path would crash by releasing a lock that it does not hold.
func (f *trackingFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	file, err := f.FS.Create(name, category)
	if category == compactionCategory {
		if err != nil { // Creating an encrypted file writes its header, which needs space.
			return nil, markFull(err)
		}
		file = compactionFile{file, f.checkSpace}
	}
	if err == nil && isTable(name) {
		return createTable(file), nil
	}
	if f.PathDir(name) != f.dir || !isLog(name) && !isManifest(name) {
		return file, err
	}
	if err != nil {
		if isLog(name) {
			err = f.fail(err)
		}
		return nil, err
	}
	return &trackedFile{File: file, of: f, syncedPrefix: syncedPrefix{name: f.PathBase(name)}}, nil
}

// Open opens a file for reading.
func (f *trackingFS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	if slices.Contains(f.without, f.PathBase(name)) {
		return emptyTable()
	}
	f.lastOpened.Store(&name)
	file, err := f.FS.Open(name, opts...)
	switch {
	case err != nil:
		return nil, err
	case isTable(name):
		return tableFile{file, name, f.reportDamage}, nil
	case isLog(name) && f.salvage:
		return wholeRecords(file, name)
	case strings.HasPrefix(f.PathBase(name), optionsPrefix) && f.salvage: // It has no rows, and may be damaged.
		return vfs.NewMemFile(nil), file.Close()
	}
	return file, nil
}

// List implements vfs.FS. It includes the SSTables in f.without even if their files are missing.
func (f *trackingFS) List(dir string) ([]string, error) {
	names, err := f.FS.List(dir)
	for _, name := range f.without {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names, err
}

// ReuseForWrite deletes the old file and creates a new one instead of recycling it, as vfs.FS permits.
func (f *trackingFS) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if err := f.Remove(oldname); err != nil {
		return nil, err
	}
	return f.Create(newname, category)
}

// Remove deletes a file. A WAL file is first removed from the identity file, so that it is never reported
// as missing.
func (f *trackingFS) Remove(name string) error {
	if f.PathDir(name) == f.dir {
		if err := f.forget(f.PathBase(name)); err != nil {
			return err
		}
	}
	return f.FS.Remove(name)
}

// Unwrap returns the underlying file system.
func (f *trackingFS) Unwrap() vfs.FS { return f.FS }

func (f *trackingFS) forget(name string) error {
	f.mu.Lock()
	at := f.find(name)
	if at >= 0 {
		f.id.files = slices.Delete(f.id.files, at, at+1)
	}
	f.mu.Unlock()
	if at < 0 || !isLog(name) {
		return nil // Stale manifest entries are harmless, because only the current manifest is checked.
	}
	return f.write()
}

func (f *trackingFS) find(name string) int {
	return slices.IndexFunc(f.id.files, func(d syncedPrefix) bool { return d.name == name })
}

// synced records how much of a file has become durable.
func (f *trackingFS) synced(d syncedPrefix) error {
	f.mu.Lock()
	at := f.find(d.name)
	if at >= 0 {
		f.id.files[at] = d
	} else {
		f.id.files = append(f.id.files, d)
	}
	f.dirty = true
	f.mu.Unlock()
	if at >= 0 && isLog(d.name) {
		return nil // DB.recordLogLength persists the length outside the commit path.
	}
	return f.write()
}

// persist writes the identity file and enables all later updates to it.
func (f *trackingFS) persist() error {
	f.mu.Lock()
	f.exists = true
	f.mu.Unlock()
	return f.write()
}

// writeIfDirty writes the identity file if a WAL has grown since the last write.
func (f *trackingFS) writeIfDirty() error {
	f.mu.Lock()
	dirty := f.dirty
	f.mu.Unlock()
	if !dirty {
		return nil
	}
	return f.write()
}

// write updates the identity file unless the store is still being created. It records only synced lengths,
// so a power failure cannot leave a file shorter than its recorded length.
func (f *trackingFS) write() error {
	f.writing.Lock()
	defer f.writing.Unlock()
	f.mu.Lock()
	id := f.id
	exists := f.exists
	id.files = slices.Clone(id.files)
	f.dirty = false
	f.mu.Unlock()
	if !exists {
		return nil
	}
	err := writeIdentity(f.FS, f.dir, identityFile, id)
	if err != nil {
		f.mu.Lock()
		f.dirty = true
		f.mu.Unlock()
	}
	return err
}

// trackedFile reports its durable prefix to trackingFS after each sync. It is not safe for concurrent use.
type trackedFile struct {
	vfs.File
	of *trackingFS
	syncedPrefix
}

func (k *trackedFile) Write(b []byte) (int, error) {
	sum := crc32.Update(k.sum, castagnoli, b) // Compute the checksum first, because Write may modify b.
	n, err := k.File.Write(b)
	k.bytes += int64(n)
	k.sum = sum
	return n, err // Pebble stops using the file after an error.
}

func (k *trackedFile) Sync() error { return k.synced(k.File.Sync()) }

func (k *trackedFile) SyncData() error { return k.synced(k.File.SyncData()) }

func (k *trackedFile) synced(err error) error {
	if err != nil {
		return err
	}
	return k.of.synced(k.syncedPrefix)
}

// measureAll returns the length and checksum of every manifest and WAL file in dir.
func measureAll(disk vfs.FS, dir string) (all []syncedPrefix, err error) {
	names, err := disk.List(dir)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if !isLog(name) && !isManifest(name) {
			continue
		}
		d, err := measure(disk, disk.PathJoin(dir, name), -1)
		if err != nil {
			return nil, err
		}
		all = append(all, d)
	}
	return all, nil
}

// measure returns the length and checksum of a file's first limit bytes, or of the whole file if limit is
// negative.
func measure(disk vfs.FS, path string, limit int64) (d syncedPrefix, err error) {
	f, err := disk.Open(path, vfs.SequentialReadsOption)
	if err != nil {
		return d, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	var in io.Reader = f
	if limit >= 0 {
		in = io.LimitReader(f, limit)
	}
	sum := crc32.New(castagnoli)
	n, err := io.Copy(sum, in)
	return syncedPrefix{disk.PathBase(path), n, sum.Sum32()}, err
}
