package storage

import (
	"errors"
	"io/fs"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// reserveFile is a preallocated ballast file. On a full disk even deletions fail, so the store creates
// this file while space is available, and removes it when the space is needed to open the store or to
// delete rows.
const reserveFile = "KITH.reserve"

// reserveBytes returns the size of the reserve file, which is enough for Open to flush all WAL files to
// SSTables.
func (c *Config) reserveBytes() int64 { return memTables * c.MemTableBytes }

// openingBytes is how much space must be free to open the store.
func (c *Config) openingBytes() uint64 { return uint64(2 * c.MemTableBytes) }

// updateReserve creates or deletes the reserve, depending on the free space.
func (d *DB) updateReserve() {
	disk := d.cfg.disk()
	path := d.cfg.disk().PathJoin(d.cfg.Dir, reserveFile)
	_, err := disk.Stat(path)
	free := d.freeBytes.Load()
	there := err == nil
	switch {
	case d.cfg.ReadOnly || free == 0 && !there: // free is 0 if it is unknown.
	case there && free < d.cfg.openingBytes():
		if err := remove(disk, path); err != nil {
			d.log.Error("failed to release reserved disk space", "err", err)
		}
	case errors.Is(err, fs.ErrNotExist) && !d.noReserve && free >= max(d.cfg.MinFreeBytes, d.cfg.openingBytes())+uint64(d.cfg.reserveBytes()):
		if err := makeReserve(disk, path, d.cfg.reserveBytes()); err != nil {
			d.noReserve = true
			d.log.Warn("failed to reserve emergency disk space", "err", errors.Join(err, remove(disk, path)))
		}
	}
}

func makeReserve(disk vfs.FS, path string, size int64) error {
	disk, _ = unwrapEncryption(disk) // The reserve has no content.
	f, err := disk.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	return errors.Join(f.Preallocate(0, size), f.Sync(), f.Close())
}
