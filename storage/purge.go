package storage

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"kith.example/storage/kv"
)

// Pebble deletes a row by writing a tombstone, and drops the old value only when a compaction merges the
// two. Even after a full compaction, deleted data can remain in:
//   - SSTables written while a snapshot still pinned the row
//   - WAL files waiting to be recycled
//   - obsolete SSTables held open by an idle iterator
//   - manifests, which record the first and last key of every past SSTable

const (
	// chunkBytes is how much of the store Purge compacts at a time. A chunk needs the same amount of free
	// space and blocks other compactions of its SSTables. 256 MiB takes a few seconds and is a quarter of
	// the usual MinFreeBytes.
	chunkBytes = 256 << 20
	// chunksPerFreeSpace limits a chunk to a quarter of the free space, because a compaction also
	// rewrites the tables that overlap the chunk's ends.
	chunksPerFreeSpace = 4
	// purgePoll is the polling interval for the waits in Purge.
	purgePoll = 20 * time.Millisecond
)

// viewEpoch counts the open views created during one period, so that Purge can wait for them.
type viewEpoch struct{ views atomic.Int64 }

// Purge removes all data that was deleted or overwritten before the call from the store's files. It
// rewrites every SSTable whose key range has been written to since the last purge, which in an active
// store is nearly all of them. Commits and reads continue during the purge.
//
// Compacting only the deleted ranges would save little, because one user's rows are in most SSTables, and every
// feature would have to report its deletions.
//
// On a nearly full disk, Purge uses smaller chunks. It returns ErrFull if the live rows of one chunk do
// not fit.
//
// Calls of Purge and Reencrypt run one at a time. They must not run concurrently with Close.
func (d *DB) Purge(ctx context.Context) error { return d.runExclusive(ctx, d.purge) }

// runExclusive calls rewrite once no other Purge or Reencrypt is running.
func (d *DB) runExclusive(ctx context.Context, rewrite func(context.Context) error) error {
	select {
	case d.rewriting <- struct{}{}:
		defer func() { <-d.rewriting }()
		return rewrite(ctx)
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (d *DB) purge(ctx context.Context) error {
	switch {
	case d.cfg.ReadOnly:
		return ErrReadOnly
	case d.purgeSpace() < d.cfg.MemTableBytes: // Running out of space during a flush would be fatal.
		return fmt.Errorf("storage: purge: %w", ErrFull)
	case len(d.Damaged()) > 0: // Flushed SSTables could not be compacted, and would eventually stall writes.
		return fmt.Errorf("storage: purge: %w", ErrDamaged)
	}
	d.purging.Store(true)
	defer d.purging.Store(false)
	for _, step := range []func(context.Context) error{d.waitForViews, d.flush, d.touchStale, d.waitForViews, d.compactAll, d.waitForObsoleteFiles} {
		if err := step(ctx); err != nil {
			return fmt.Errorf("storage: purge: %w", err)
		}
	}
	d.measureDisk()
	return nil
}

// purgeSpace returns how many bytes a purge may still write. It leaves room for one flush, and for
// opening the store unless the reserve provides that. A purge may free nothing, for example if
// backups have hard links to the old tables.
func (d *DB) purgeSpace() int64 {
	disk := d.cfg.disk()
	usage, err := disk.GetDiskUsage(d.cfg.Dir)
	if err != nil {
		return math.MaxInt64 // measureDisk logs the error.
	}
	space := int64(usage.AvailBytes) - d.cfg.MemTableBytes
	if _, err := disk.Stat(disk.PathJoin(d.cfg.Dir, reserveFile)); err != nil {
		space -= int64(d.cfg.openingBytes())
	}
	return space
}

// checkPurgeSpace returns ErrFull if a purge is running and a write of the given size would exceed
// purgeSpace. Each write is checked, because a compaction's output size is not known in advance.
func (d *DB) checkPurgeSpace(bytes int) error {
	if d.purging.Load() && d.purgeSpace() < int64(bytes) {
		return ErrFull
	}
	return nil
}

// waitForViews waits until all currently open views are closed.
func (d *DB) waitForViews(ctx context.Context) error {
	d.committing.Lock()
	old := d.epoch.Swap(&viewEpoch{})
	err := d.advance(nil)
	d.committing.Unlock()
	if err != nil {
		return d.fail(err)
	}
	return d.await(ctx, func() (bool, error) { return old.views.Load() == 0, nil })
}

// flush flushes the memtable and waits until no compaction is running. A compaction that started earlier
// may still retain rows for views that have since been closed.
func (d *DB) flush(ctx context.Context) error {
	if err := d.flushed(ctx); err != nil {
		return err
	}
	return d.await(ctx, func() (bool, error) { return d.db.Metrics().Compact.NumInProgress == 0, nil })
}

func (d *DB) flushed(ctx context.Context) error {
	done, err := d.db.AsyncFlush()
	if err != nil {
		return err
	}
	select {
	case <-done:
		return nil
	case <-d.faulted:
		return *d.fault.Load()
	case <-ctx.Done():
		return ctx.Err()
	}
}

// touchStale rewrites one row in each SSTable that contains tombstones or old row versions, or that uses
// an old data key. Otherwise Pebble could skip the SSTable, because no higher level overlaps it.
func (d *DB) touchStale(ctx context.Context) error {
	oldKey, err := d.filesWithOldKey()
	if err != nil {
		return err
	}
	levels, err := d.db.SSTables(pebble.WithProperties())
	for _, t := range slices.Concat(levels...) {
		p := t.Properties
		if stale := p.NumDeletions+p.NumRangeDeletions+p.SnapshotPinnedKeys > 0 || oldKey[tableName(t)]; stale && ctx.Err() == nil {
			err = errors.Join(err, d.touch(t.Smallest.UserKey))
		}
	}
	return err
}

func tableName(t pebble.SSTableInfo) string { return t.BackingSSTNum.String() + ".sst" }

// touch rewrites a key with its current value, or writes a tombstone if the key does not exist.
func (d *DB) touch(key []byte) error {
	d.committing.Lock()
	defer d.committing.Unlock()
	val, _, err := d.Get(key)
	if err != nil {
		return err
	}
	return d.commit([]kv.Write{{Key: key, Val: val}})
}

// compactAll compacts all rows into the bottom level, one chunk at a time.
func (d *DB) compactAll(ctx context.Context) error {
	if err := d.flushed(ctx); err != nil {
		return err
	}
	levels, err := d.db.SSTables()
	size := min(chunkBytes, max(1, d.purgeSpace()/chunksPerFreeSpace))
	bounds := chunkBounds(slices.Concat(levels...), uint64(size))
	for i := 1; i < len(bounds) && err == nil; i++ {
		err = d.db.Compact(ctx, bounds[i-1], bounds[i], false)
		if err == nil && d.purgeSpace() < size*chunksPerFreeSpace/2 {
			err = d.waitForDeletion(ctx, isTable) // The next chunk needs the space of the replaced tables.
		}
	}
	return err
}

// chunkBounds returns ascending keys that split the SSTables into ranges of about limit bytes.
func chunkBounds(tables []pebble.SSTableInfo, limit uint64) (bounds [][]byte) {
	slices.SortFunc(tables, func(a, b pebble.SSTableInfo) int { return bytes.Compare(a.Largest.UserKey, b.Largest.UserKey) })
	bounds = [][]byte{{}}
	size := uint64(0)
	for i, t := range tables {
		end := append(bytes.Clone(t.Largest.UserKey), 0)
		size += t.Size
		if (size >= limit || i == len(tables)-1) && !bytes.Equal(end, bounds[len(bounds)-1]) {
			bounds = append(bounds, end)
			size = 0
		}
	}
	return bounds
}

// lastKey sorts after all rows, so writing it never causes an SSTable to be rewritten.
var lastKey = bytes.Repeat([]byte{0xFF}, keyBytes)

// waitForObsoleteFiles waits until all current WAL files and manifests, and all obsolete SSTables, are
// deleted. Pebble has no API for this, but deletes them after a few flushes. The commit before each flush
// also retires the current view and its idle iterators.
func (d *DB) waitForObsoleteFiles(ctx context.Context) error {
	return d.waitForDeletion(ctx, func(string) bool { return true })
}

// waitForDeletion is like waitForObsoleteFiles, but waits only for files whose names match.
func (d *DB) waitForDeletion(ctx context.Context, match func(name string) bool) error {
	old, err := d.cfg.disk().List(d.cfg.Dir)
	if err != nil {
		return err
	}
	old = slices.DeleteFunc(old, func(name string) bool { return !match(name) })
	return d.await(ctx, func() (bool, error) {
		if old, err = d.obsoleteFiles(old); err != nil || len(old) == 0 {
			return true, err
		}
		if !slices.ContainsFunc(old, func(name string) bool { return !isTable(name) }) {
			return false, d.waitForViews(ctx) // The SSTables are held by a reader or are still being written.
		}
		if d.db.Metrics().Levels[0].Sublevels >= l0Compaction {
			return false, nil // Let compactions catch up, or more flushes would stall writes.
		}
		if err := d.touch(lastKey); err != nil {
			return false, err
		}
		return false, d.flushed(ctx)
	})
}

// obsoleteFiles filters names down to the WAL files, manifests and unused SSTables that still exist.
func (d *DB) obsoleteFiles(names []string) ([]string, error) {
	there, listErr := d.cfg.disk().List(d.cfg.Dir)
	levels, err := d.db.SSTables()
	unneeded := map[string]bool{}
	for _, name := range there {
		unneeded[name] = isLog(name) || isManifest(name) || isTable(name)
	}
	for _, t := range slices.Concat(levels...) {
		delete(unneeded, tableName(t))
	}
	return slices.DeleteFunc(names, func(name string) bool { return !unneeded[name] }), errors.Join(listErr, err)
}

// await calls done until it returns true or an error.
func (d *DB) await(ctx context.Context, done func() (bool, error)) error {
	for {
		if ok, err := done(); ok || err != nil {
			return err
		}
		select {
		case <-time.After(purgePoll):
		case <-d.faulted:
			return *d.fault.Load()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
