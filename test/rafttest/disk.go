package rafttest

import (
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"math/rand/v2"
	"path"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage"
	"kith.example/storage/cryptfs"
	"kith.example/storage/keyring"
)

// Disk is an in-memory disk for one store. It tracks which bytes have been synced.
type Disk struct {
	FS *vfs.MemFS // the store is in the directory "db"

	atSync  func() // called once, during the next WAL fsync
	syncing bool   // atSync is running
}

const (
	folder = "db"
	// sectorBytes is the size of an atomic disk write.
	sectorBytes = 512
)

// diskKeys encrypts every simulated store. Keys and salts are random, but no outcome depends on them.
var diskKeys = keyring.InMemory()

// NewDisk returns an empty Disk.
func NewDisk() *Disk { return &Disk{FS: vfs.NewCrashableMem()} }

// Open opens or creates the store on a disk.
func (w *Sim) Open(d *Disk) (*storage.DB, error) {
	var seed [32]byte
	binary.BigEndian.PutUint64(seed[:], w.Rand.Uint64())
	return storage.Open(storage.Config{
		FS: storage.SyncHook(d.FS, d.hook), Dir: folder, Keys: diskKeys, MemTableBytes: 1 << 20, CacheBytes: 1 << 20,
		Random: rand.NewChaCha8(seed), Logger: slog.New(slog.DiscardHandler), Fatal: func(err error) { w.Fail("a store has failed: %w", err) },
	})
}

func (d *Disk) hook() {
	if f := d.atSync; f != nil {
		d.atSync = nil
		d.syncing = true
		f()
		d.syncing = false
	}
}

// clone returns a new disk that contains only the synced data.
func (d *Disk) clone() *Disk { return &Disk{FS: d.FS.CrashClone(vfs.CrashCloneCfg{})} }

// cut returns the disk as it would be after a power failure. Pebble writes unsynced batches at
// unpredictable times. To stay deterministic, the failure happens during an fsync, when every batch has
// been written but is not yet durable.
func (d *Disk) cut(db *storage.DB, rng *rand.Rand) (left *Disk, err error) {
	if d.syncing {
		return d.torn(rng)
	}
	left = d.clone()
	d.atSync = func() { left, err = d.torn(rng) }
	failed := db.Sync()
	d.atSync = nil
	return left, errors.Join(err, failed)
}

// torn returns a disk with the synced data and a random subset of the WAL's unsynced sectors.
func (d *Disk) torn(rng *rand.Rand) (*Disk, error) {
	left := d.clone()
	names, err := left.FS.List(folder)
	if err != nil {
		return nil, err
	}
	name := path.Join(folder, slices.Max(slices.DeleteFunc(names, func(name string) bool { return path.Ext(name) != ".log" })))
	kept, keptErr := read(left.FS, name)
	all, allErr := read(d.FS, name)
	f, err := left.FS.Create(name, vfs.WriteCategoryUnspecified)
	if err = errors.Join(err, keptErr, allErr); err != nil {
		return nil, err
	}
	percent := []int{0, 50, 90, 100}[rng.IntN(4)]
	sectors := rand.New(rand.NewPCG(rng.Uint64(), 0))
	for len(kept) < len(all) {
		kept = append(kept, ^all[len(kept)]) // Lost bytes are inverted, because zeros would decrypt differently in each run.
	}
	for at := cryptfs.HeaderBytes; at < len(all); at += sectorBytes {
		if sectors.IntN(100) < percent {
			copy(kept[at:], all[at:min(at+sectorBytes, len(all))])
		}
	}
	_, err = f.Write(kept)
	dir, dirErr := left.FS.OpenDir(folder)
	if err = errors.Join(err, dirErr, f.Sync(), f.Close()); err != nil {
		return nil, err
	}
	return left, errors.Join(dir.Sync(), dir.Close())
}

func read(fs vfs.FS, name string) ([]byte, error) {
	f, err := fs.Open(name)
	if err != nil {
		return nil, err
	}
	content, err := io.ReadAll(f)
	return content, errors.Join(err, f.Close())
}
