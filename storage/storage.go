// Package storage stores opaque rows in Pebble. It commits groups of writes atomically and durably, and
// never exposes data that is not yet durable.
//   - A group is one batch and costs one fsync. If Commit returns nil, the whole group survives a power
//     failure. Otherwise the group is stored completely or not at all.
//   - Readers see the durable view, a snapshot as of the last completed Commit. Pebble alone makes a batch
//     visible before its fsync finishes, so readers could see data that a power failure then loses.
//   - A failed write is a fault, which terminates the process. A failed fsync is never retried, because
//     the kernel may already have dropped the data. A failed read only returns an error to that reader.
package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"regexp"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage/cryptfs"
	"kith.example/storage/kv"
)

// DB is an ordered key-value store that one process at a time can open. It is safe for concurrent use;
// commits are serialized.
type DB struct {
	cfg     Config
	log     *slog.Logger
	db      *pebble.DB
	lock    *pebble.Lock
	files   *trackingFS // also holds the identity
	metrics *metrics
	rows    *rowCache // nil if Config.RowCacheBytes is 0

	committing sync.Mutex // held during a commit; guards group and changes of unsynced; taken before viewMu
	group      batchWriter
	onWrite    func([]kv.Write)          // see OnWrite; may be nil
	unsynced   atomic.Bool               // the WAL ends with unsynced groups from Apply
	epoch      atomic.Pointer[viewEpoch] // the epoch assigned to new views

	scrape sync.Mutex // held while Pebble's metrics are read and by Close; taken before viewMu

	viewMu  sync.Mutex // guards view, readers and every View's refs
	view    *View      // the durable view; nil once closed
	readers int        // views that were returned by View and not closed yet

	commitBegan atomic.Int64       // start of the current commit in ns since opened; zero when idle
	opened      time.Time          // base for monotonic timestamps
	raftLog     atomic.Pointer[DB] // see CountFsyncsOf
	low         atomic.Bool        // free disk space is below MinFreeBytes
	freeBytes   atomic.Uint64
	noReserve   bool // the file system cannot reserve space; used by maintain only

	damaged damagedTables
	pacer   *compactionPacer
	purging atomic.Bool // Purge is running

	rewriting chan struct{} // a lock, held by Purge and Reencrypt; a channel so that waiting can be canceled

	serving atomic.Bool           // Open has succeeded; from now on a fault calls Config.Fatal
	fault   atomic.Pointer[error] // the first fault; nothing is committed after it
	faulted chan struct{}         // closed on the first fault
	stop    chan struct{}         // closed to stop the workers
	workers sync.WaitGroup        // monitor, maintain and recordLogLength
}

var _ kv.Reader = (*DB)(nil)

var (
	// ErrClosed is returned by Close if the store is already closed.
	ErrClosed = errors.New("storage: the store is already closed")
	// ErrReadOnly is returned by Commit if the store was opened read-only.
	ErrReadOnly = errors.New("storage: the store is read-only")
)

// Open opens or creates the store in cfg.Dir. Problems that an operator can fix are reported as ErrInUse,
// ErrForeign, ErrVersion, ErrNewer, ErrDamaged, ErrMissing, ErrFull, ErrKeyRequired, ErrNotEncrypted or
// keyring.ErrUnknownKey.
//
// After an error that leaves Pebble running (ErrStuck or a disk failure), the directory stays locked until
// the process exits.
func Open(cfg Config) (*DB, error) {
	cfg.setDefaults()
	d := &DB{
		cfg: cfg, log: cfg.Logger, metrics: newMetrics(), pacer: newPacer(), opened: time.Now(),
		faulted: make(chan struct{}), stop: make(chan struct{}), rewriting: make(chan struct{}, 1),
	}
	dir, err := openDir(&d.cfg)
	if err != nil {
		return nil, fmt.Errorf("open the store in %s: %w", cfg.Dir, err)
	}
	d.lock = dir.lock
	d.files = &trackingFS{
		FS: d.cfg.disk(), dir: d.cfg.Dir, fail: d.failLogCreation, reportDamage: d.reportDamage, salvage: cfg.Salvage != nil,
		without: cfg.without, id: dir.found, exists: !dir.fresh, checkSpace: d.checkPurgeSpace,
	}
	d.files.lastOpened.Store(&d.cfg.Dir)
	if d.db, err = d.openPebble(dir.fresh); err == nil {
		if !cfg.ReadOnly {
			err = d.finishIdentity()
		}
		if err == nil {
			err = d.serve()
		}
	}
	if err != nil {
		return nil, fmt.Errorf("open the store in %s: %w", cfg.Dir, d.abandon(err))
	}
	return d, nil
}

// serve creates the first view and starts the background workers, which run until Close.
func (d *DB) serve() error {
	d.group.batch = d.db.NewBatch()
	d.group.mark = d.files.id.mark()
	d.epoch.Store(&viewEpoch{})
	d.view = newView(d)
	if d.cfg.RowCacheBytes > 0 {
		d.rows = &rowCache{stripeBytes: int(d.cfg.RowCacheBytes / cacheStripes)}
	}
	d.serving.Store(true)
	if fault := d.fault.Load(); fault != nil {
		return *fault
	}
	d.measureDisk()
	d.workers.Go(d.monitor)
	d.workers.Go(d.maintain)
	if !d.cfg.ReadOnly && !d.cfg.scratch { // A Scratch recomputes lost rows.
		d.workers.Go(d.recordLogLength)
	}
	return nil
}

// abandon releases the resources of a failed Open, unless Pebble may still be writing to the directory.
func (d *DB) abandon(err error) error {
	if errors.Is(err, ErrStuck) || d.fault.Load() != nil {
		return err
	}
	if d.db != nil {
		err = errors.Join(err, d.db.Close())
	}
	return errors.Join(err, d.lock.Close())
}

// openPebble opens Pebble with a timeout: on a full disk it may retry a flush forever.
func (d *DB) openPebble(fresh bool) (*pebble.DB, error) {
	type result struct {
		db  *pebble.DB
		err error
	}
	done := make(chan result, 1)
	opts := d.pebbleOptions(fresh)
	go func() {
		// Damaged files may cause a panic. It can be treated as an error, because
		// nothing else is running yet.
		defer func() {
			if r := recover(); r != nil {
				done <- result{err: fmt.Errorf("%w: %v\n%s", ErrDamaged, r, debug.Stack())}
			}
		}()
		db, err := pebble.Open(d.cfg.Dir, opts)
		done <- result{db, err}
	}()
	limit := d.cfg.OpenTimeout + replayTime(d.cfg.disk(), d.cfg.Dir)
	deadline := time.NewTimer(limit)
	defer deadline.Stop()
	select {
	case r := <-done:
		return r.db, d.translateOpenError(r.err)
	case <-d.faulted:
		return nil, *d.fault.Load()
	case <-deadline.C:
		return nil, fmt.Errorf("%w: opening the store timed out after %v", ErrStuck, limit)
	}
}

// replayTime returns the time allowed for WAL replay, which is 1 second per MiB. That is three times what
// replay takes on a tenth of a core.
func replayTime(disk vfs.FS, dir string) (limit time.Duration) {
	names, err := disk.List(dir)
	if err != nil {
		return 0 // Pebble will report the error.
	}
	for _, name := range names {
		if info, err := disk.Stat(disk.PathJoin(dir, name)); err == nil && isLog(name) {
			limit += time.Duration(info.Size()>>10) * time.Second >> 10
		}
	}
	return limit
}

// damageTexts matches Pebble's untyped corruption errors: an SSTable with the wrong size, or an OPTIONS
// file with an unknown comparer or merger.
var damageTexts = regexp.MustCompile("size mismatch|(comparer|merger) name from file")

// translateOpenError wraps corruption errors from pebble.Open in ErrDamaged. It adds the name of the last
// opened file, because Pebble does not always name the corrupted file.
func (d *DB) translateOpenError(err error) error {
	switch {
	case errors.Is(err, pebble.ErrDBDoesNotExist), errors.Is(err, pebble.ErrDBNotPristine):
		return fmt.Errorf("%w: data files or markers are missing: %w", ErrDamaged, err)
	case pebble.IsCorruptionError(err), errors.Is(err, fs.ErrNotExist), errors.Is(err, cryptfs.ErrDamagedHeader),
		err != nil && damageTexts.MatchString(err.Error()):
		return fmt.Errorf("%w: %s: %w", ErrDamaged, *d.files.lastOpened.Load(), err)
	default:
		return err
	}
}

// Incarnation returns a random ID for the store's history. Creating or restoring a store generates a new
// ID, so that client positions from a different history are rejected.
func (d *DB) Incarnation() uint64 { return d.files.id.incarnation }

// Secret returns a random key shared only by this store, its checkpoints and its copies. Use it to derive
// unguessable values.
func (d *DB) Secret() [secretBytes]byte { return d.files.id.secret }

// Commit atomically stores a group of writes. It returns nil once they are durable and visible to all
// readers. If a key is written more than once, the last write wins. Commit does not retain group.
//
// An error is fatal. Whether the group was stored is unknown until the store is reopened, so the process
// must exit without replying to clients.
func (d *DB) Commit(group []kv.Write) error {
	d.committing.Lock()
	defer d.committing.Unlock()
	return d.commit(group)
}

// Apply is like Commit but skips the fsync, for groups that are already durable in the Raft log. A power
// failure preserves a prefix of the applied groups, including all groups before the last Sync or Commit.
func (d *DB) Apply(group []kv.Write) error {
	d.committing.Lock()
	defer d.committing.Unlock()
	return d.write(group, pebble.NoSync)
}

// Sync makes all groups written by Apply durable.
func (d *DB) Sync() error {
	if !d.unsynced.Load() { // Avoids waiting for the commit lock on a single server.
		return nil
	}
	d.committing.Lock()
	defer d.committing.Unlock()
	return d.commit([]kv.Write{{Key: lastKey}})
}

// OnWrite makes the store pass each group to f before it writes the group. f must not retain it.
func (d *DB) OnWrite(f func(group []kv.Write)) {
	d.BetweenWrites(func() { d.onWrite = f })
}

// BetweenWrites calls f while no group is being written. f delays commits, so it must not wait for I/O.
func (d *DB) BetweenWrites(f func()) {
	d.committing.Lock()
	defer d.committing.Unlock()
	f()
}

// commit implements Commit. The caller must hold d.committing.
func (d *DB) commit(group []kv.Write) error { return d.write(group, pebble.Sync) }

func (d *DB) write(group []kv.Write, how *pebble.WriteOptions) error {
	if fault := d.fault.Load(); fault != nil {
		return *fault
	}
	if d.cfg.ReadOnly {
		return ErrReadOnly
	}
	if d.onWrite != nil {
		d.onWrite(group)
	}
	if slices.ContainsFunc(group, isRange) {
		var err error
		if group, err = d.expandRanges(group, maxPointDeletes); err != nil {
			return fmt.Errorf("storage: commit a group: %w", err)
		}
	}
	rows, err := d.group.fill(group, !d.unsynced.Load())
	if err != nil {
		return fmt.Errorf("storage: commit a group: %w", err)
	}
	if rows == 0 {
		return nil // There is nothing to make durable.
	}
	began := time.Since(d.opened)
	d.commitBegan.Store(max(1, int64(began)))
	if err := d.apply(how); err != nil {
		return err
	}
	d.unsynced.Store(!how.Sync)
	if err := d.advance(group); err != nil {
		return d.fail(err)
	}
	d.commitBegan.Store(0)
	d.metrics.committed(rows, time.Since(d.opened)-began)
	return nil
}

// apply commits the batch to Pebble. Pebble reports a failed commit by panicking, either directly or
// through pebbleLog.Fatalf, so apply converts panics to faults.
func (d *DB) apply(how *pebble.WriteOptions) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = d.fail(fmt.Errorf("commit a group: %v", r))
		}
	}()
	if err := d.group.batch.Commit(how); err != nil {
		return d.fail(fmt.Errorf("commit a group: %w", err))
	}
	return nil
}

// Checkpoint copies the current state of the store into dir, which must not exist. On
// the same disk it uses hard links for the tables, which takes milliseconds; on another
// disk it copies them. The copy gets a new incarnation when it is opened, because its
// history then differs from the original's. An interrupted checkpoint cannot be opened.
func (d *DB) Checkpoint(dir string) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = d.fail(fmt.Errorf("write a checkpoint to %s: %v", dir, r))
		}
	}()
	// Use Sync instead of Pebble's option to flush the WAL. That option would add a second WAL writer, and
	// checkLog assumes a single writer.
	if err := d.Sync(); err != nil {
		return err
	}
	if err := d.db.Checkpoint(dir); err != nil {
		return fmt.Errorf("write a checkpoint to %s: %w", dir, err)
	}
	there, err := measureAll(d.cfg.disk(), dir)
	if err != nil {
		return fmt.Errorf("read the checkpoint in %s: %w", dir, err)
	}
	return writeIdentity(d.cfg.disk(), dir, identityFile, identity{format: FormatVersion, contract: d.contract(), secret: d.Secret(), files: there})
}

// Close closes the store. If a view is still open, it returns an error and the store
// stays open. No Commit may be in progress. After a fault, Close changes nothing and
// returns the fault; the disk is then as if the process had been killed.
func (d *DB) Close() error {
	if fault := d.fault.Load(); fault != nil {
		return *fault
	}
	d.scrape.Lock()
	defer d.scrape.Unlock()
	d.viewMu.Lock()
	view := d.view
	if view == nil {
		d.viewMu.Unlock()
		return ErrClosed
	}
	if n := d.readers; n > 0 {
		d.viewMu.Unlock()
		return fmt.Errorf("storage: close: %d views are still open", n)
	}
	d.view = nil
	d.viewMu.Unlock()

	close(d.stop)
	d.workers.Wait()
	err := errors.Join(view.drop(), d.group.batch.Close(), d.db.Close())
	if d.fault.Load() != nil {
		return err
	}
	if err == nil && !d.cfg.ReadOnly {
		err = d.files.persist() // Now everything is durable.
	}
	return errors.Join(err, d.lock.Close())
}

// disk returns c.FS or the operating system's file system, with encryption if c.Keys is set.
func (c *Config) disk() vfs.FS {
	disk := c.FS
	if disk == nil {
		disk = vfs.Default
	}
	if c.Keys == nil {
		return disk
	}
	return cryptfs.FS{FS: disk, Keys: c.Keys}
}
