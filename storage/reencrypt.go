package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage/cryptfs"
	"kith.example/storage/keyring"
)

// maxReencryptPasses limits the purges of one Reencrypt. One is enough, unless a concurrent compaction moves
// an SSTable to another level without rewriting it.
const maxReencryptPasses = 5

// Reencrypt rewrites the store until all of its files use the keyring's active key. Once it has returned nil,
// the store needs no older key, even after a power failure. Existing checkpoints keep their keys.
//
// Reencrypt includes a Purge, and has the same costs, errors and concurrency rules. If it is interrupted, call
// it again: the files' headers record its progress. It does nothing if the store is not encrypted.
func (d *DB) Reencrypt(ctx context.Context) error {
	if d.cfg.Keys == nil {
		return nil
	}
	return d.runExclusive(ctx, d.reencrypt)
}

// BytesByKey returns the size of the store's files by the data key that they need. An unencrypted store
// reports its size under ID 0. Files with a damaged header are omitted.
//
// The result measures progress. Only Reencrypt proves that a key can be dropped, because a file that is still
// empty needs no key yet.
func (d *DB) BytesByKey() (map[keyring.ID]int64, error) {
	files, err := d.listFileKeys()
	sizes := map[keyring.ID]int64{}
	for _, f := range files {
		if !f.damaged {
			sizes[f.key] += f.bytes
		}
	}
	return sizes, err
}

func (d *DB) reencrypt(ctx context.Context) (err error) {
	var left map[string]bool
	for range maxReencryptPasses {
		if err := d.purge(ctx); err != nil {
			return err
		}
		if err := errors.Join(d.rewriteOptions(), d.files.write()); err != nil {
			return fmt.Errorf("storage: re-encrypt: %w", err)
		}
		if left, err = d.filesWithOldKey(); err != nil {
			return err
		}
		if len(left) == 0 {
			return syncDir(d.cfg.disk(), d.cfg.Dir) // No deleted file may return after a power failure.
		}
	}
	return fmt.Errorf("storage: re-encrypt: these files in %s still need an old key: %s",
		d.cfg.Dir, strings.Join(slices.Sorted(maps.Keys(left)), ", "))
}

// rewriteOptions atomically replaces the OPTIONS file with a copy. Pebble writes it only in Open, where it also
// deletes leftover temporary files.
func (d *DB) rewriteOptions() error {
	disk := d.cfg.disk()
	names, err := disk.List(d.cfg.Dir)
	for _, name := range names {
		number, ok := strings.CutPrefix(name, optionsPrefix)
		if !ok {
			continue
		}
		path := disk.PathJoin(d.cfg.Dir, name)
		temp := disk.PathJoin(d.cfg.Dir, "temporary."+number+".dbtmp")
		err := vfs.Copy(disk, path, temp)
		if err == nil {
			err = disk.Rename(temp, path)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // Pebble may just have deleted the previous OPTIONS file.
			return err
		}
	}
	return err
}

// filesWithOldKey returns the names of the files that need a key other than the active one. That includes
// SSTables with a damaged header, which Pebble can still read if it has them open.
func (d *DB) filesWithOldKey() (map[string]bool, error) {
	if d.cfg.Keys == nil || len(d.cfg.Keys.IDs()) == 1 {
		return nil, nil
	}
	files, err := d.listFileKeys()
	names := map[string]bool{}
	for _, f := range files {
		if f.key != d.cfg.Keys.Active().ID && (!f.damaged || isTable(f.name)) {
			names[f.name] = true
		}
	}
	return names, err
}

// A fileKey names the data key of a file that is not empty.
type fileKey struct {
	name    string
	bytes   int64
	key     keyring.ID // 0 if the file is unencrypted or damaged
	damaged bool       // the file has no valid header
}

func (d *DB) listFileKeys() (files []fileKey, err error) {
	disk := d.cfg.disk()
	names, err := disk.List(d.cfg.Dir)
	// Skip the files without data. In particular, closing the lock file would release the lock.
	for _, name := range slices.DeleteFunc(names, allowedInNewStore) {
		switch f, err := readFileKey(disk, disk.PathJoin(d.cfg.Dir, name)); {
		case errors.Is(err, fs.ErrNotExist): // Pebble has just deleted it.
		case err != nil:
			return nil, fmt.Errorf("storage: read the key ID of %s: %w", name, err)
		case f.bytes > 0:
			files = append(files, f)
		}
	}
	return files, err
}

func readFileKey(disk vfs.FS, path string) (fileKey, error) {
	info, err := disk.Stat(path)
	if err != nil || info.IsDir() {
		return fileKey{}, err
	}
	f := fileKey{name: disk.PathBase(path), bytes: info.Size()}
	switch encrypted, ok := disk.(cryptfs.FS); {
	case !ok:
	case f.name == identityFile:
		var id identity
		id, err = readIdentity(disk, path)
		f.key = id.key
	default:
		f.key, err = encrypted.KeyID(path)
	}
	f.damaged = errors.Is(err, cryptfs.ErrDamagedHeader)
	if f.damaged || errors.Is(err, io.EOF) {
		return f, nil
	}
	return f, err
}
