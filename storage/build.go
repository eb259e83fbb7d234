package storage

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"time"

	"kith.example/storage/kv"
)

// These limits are low, because a checkpoint is built next to a running store.
const buildMemTableBytes, buildOpenFiles = 4 * groupBytes, 100

const (
	// maxLogPercent is the size of the WAL, relative to the SSTables, up to which PrepareCheckpoint does nothing.
	maxLogPercent = 8
	// prepareTimeout limits the wait for compactions, which never end on a busy store.
	prepareTimeout = 10 * time.Second
)

// PrepareCheckpoint makes the next checkpoint share most of its files with later ones, for incremental backups. They
// cannot share the WAL, so it flushes a large one and waits for the resulting compactions. It leaves a small WAL alone,
// because a flush can cause a compaction that rewrites far more.
func (d *DB) PrepareCheckpoint(ctx context.Context) {
	m := d.db.Metrics()
	if 100*int64(m.WAL.Size) <= maxLogPercent*m.Total().TablesSize || d.Low() || len(d.Damaged()) > 0 { // See purge.
		return
	}
	ctx, cancel := context.WithTimeout(ctx, prepareTimeout)
	defer cancel()
	_ = d.flush(ctx) // The checkpoint is complete in any case.
}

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
		err = built.flushed(ctx) // SSTables are compressed, unlike the WAL.
	}
	if err != nil {
		return err
	}
	return built.Checkpoint(dir)
}
