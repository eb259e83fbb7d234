package storage

import (
	"bytes"
	"cmp"
	"context"
	"errors"

	"kith/storage/kv"
)

// These limits are low, because a checkpoint is built next to a running store.
const buildMemTableBytes, buildOpenFiles = 4 * groupBytes, 100

// BuildCheckpoint is like Checkpoint, but the copy has the rows that fill passes to put, instead of the store's.
// put does not retain its argument. The rows are collected in the temporary directory scratch, which should be
// on the same disk as dir.
//
// As in any store, a failed write is a fault. To keep the disk from filling up, requireSpace is called before
// each write, and must return an error unless that many bytes are free.
func (d *DB) BuildCheckpoint(
	ctx context.Context,
	dir, scratch string,
	requireSpace func(bytes int64) error,
	fill func(put func(kv.Write) error) error,
) (err error) {
	defer func() { err = errors.Join(err, d.cfg.disk().RemoveAll(scratch)) }()
	built, err := Open(Config{
		FS: d.cfg.FS, Dir: scratch, Keys: d.cfg.Keys, CacheBytes: groupBytes, MemTableBytes: buildMemTableBytes, MaxOpenFiles: buildOpenFiles,
		Logger: d.log, Fatal: d.cfg.Fatal, secret: d.Secret(),
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, built.Close()) }()
	var group []kv.Write
	size := 0
	commit := func() error {
		defer func() {
			group = group[:0]
			size = 0
		}()
		if err := cmp.Or(ctx.Err(), requireSpace(built.cfg.reserveBytes())); err != nil {
			return err
		}
		return built.Commit(group)
	}
	err = fill(func(w kv.Write) error {
		group = append(group, kv.Write{Key: bytes.Clone(w.Key), Val: append([]byte{}, w.Val...)})
		size += len(w.Key) + len(w.Val)
		if size < groupBytes {
			return nil
		}
		return commit()
	})
	if err == nil {
		err = commit()
	}
	if err == nil {
		err = built.Flush(ctx) // SSTables are compressed, unlike the WAL.
	}
	if err != nil {
		return err
	}
	return built.Checkpoint(dir)
}
