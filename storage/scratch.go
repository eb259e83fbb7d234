package storage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage/keyring"
	"kith.example/storage/kv"
)

// Scratch is a store for derived data that can be rebuilt. If it cannot be opened, it is discarded instead
// of repaired. A failed write is still fatal.
type Scratch struct {
	cfg  Config
	from *DB

	mu sync.RWMutex // guards db; views and purges hold it for reading
	db *DB

	purging  sync.Mutex      // guards the fields below; taken before mu
	purges   context.Context // canceled by the next Discard; nil until a purge needs it
	endPurge context.CancelFunc
}

// scratchShare is the ratio of the main store's memory budget to a Scratch's.
const scratchShare = 8

// OpenScratch opens the store in cfg.Dir, replacing it with an empty store if it is unusable. from is the
// store that its rows are derived from, and whose keyring it shares.
func OpenScratch(cfg Config, from *DB) (*Scratch, error) {
	const minMemTableBytes = 1 << 20
	cfg.CacheBytes = from.cfg.CacheBytes / scratchShare
	cfg.MemTableBytes = max(minMemTableBytes, from.cfg.MemTableBytes/scratchShare)
	cfg.scratch = true
	cfg.Keys = from.cfg.Keys
	cfg.setDefaults()
	s := &Scratch{cfg: cfg, from: from, endPurge: func() {}}
	var err error
	if s.db, err = Open(cfg); err == nil || errors.Is(err, ErrInUse) || errors.Is(err, ErrStuck) || errors.Is(err, ErrFull) || isKeyError(err) {
		return s, err
	}
	cfg.Logger.Warn("failed to open derived data; discarding and rebuilding it", "error", err)
	return s, s.create()
}

// RemoveScratch deletes the files of a Scratch that is not open.
func RemoveScratch(dir string) error { return emptyDir(vfs.Default, dir) }

// storeFile matches file names that identify a directory as a store, even an incomplete one.
var storeFile = regexp.MustCompile(`^(KITH|KITH\.birth|[0-9]{6}\.sst|(MANIFEST|OPTIONS)-[0-9]{6,}|marker\.(manifest|format-version)\..*|0[0-9]{5}\.log)$`)

// emptyDir deletes the contents of dir but keeps dir itself, which may be a symlink or a mount point. It
// does nothing if dir contains no store files, so that a wrong symlink cannot destroy unrelated data.
func emptyDir(disk vfs.FS, dir string) error {
	names, err := disk.List(dir)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !slices.ContainsFunc(names, storeFile.MatchString) {
		return nil
	}
	slices.Sort(names) // Keeps simulations deterministic.
	for _, name := range names {
		if name != "lost+found" {
			err = errors.Join(err, disk.RemoveAll(disk.PathJoin(dir, name)))
		}
	}
	if err == nil {
		err = syncDir(disk, dir)
	}
	if err != nil {
		return fmt.Errorf("storage: empty %s: %w", dir, err)
	}
	return nil
}

func (s *Scratch) create() error {
	if err := emptyDir(s.cfg.disk(), s.cfg.Dir); err != nil {
		return err
	}
	db, err := Open(s.cfg)
	if err == nil {
		s.db = db
	}
	return err
}

// Commit is like DB.Commit, but syncs the source store first. Otherwise a crash could leave the Scratch
// ahead of its source and force a rebuild.
func (s *Scratch) Commit(group []kv.Write) error {
	if len(group) > 0 {
		if err := s.from.Sync(); err != nil {
			return err
		}
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.db.Commit(group)
}

// Snapshot is like DB.Snapshot. The calling goroutine must close the snapshot before it calls any other
// method of s.
func (s *Scratch) Snapshot() kv.Snapshot {
	s.mu.RLock()
	return scratchView{s.db.Snapshot(), s}
}

type scratchView struct {
	kv.Snapshot
	of *Scratch
}

func (v scratchView) Close() error {
	defer v.of.mu.RUnlock()
	return v.Snapshot.Close()
}

// Damaged reports whether a read has encountered corruption.
func (s *Scratch) Damaged() bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return len(s.db.Damaged()) > 0
}

// Bytes returns the store's disk usage.
func (s *Scratch) Bytes() uint64 {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.db.db.Metrics().DiskSpaceUsage()
}

// Discard waits for open views to close, and then deletes all rows and their files. An error is fatal,
// because it leaves the Scratch unreadable.
func (s *Scratch) Discard() error {
	s.purging.Lock()
	defer s.purging.Unlock()
	s.endPurge()
	s.purges = nil
	s.mu.Lock()
	defer s.mu.Unlock()
	empty := true
	if err := s.db.Scan(nil, nil, false, func(_, _ []byte) bool {
		empty = false
		return false
	}); err == nil && empty && len(s.db.Damaged()) == 0 {
		return nil
	}
	err := s.db.Close()
	if err == nil {
		err = s.create()
	}
	if err != nil {
		s.cfg.Fatal(err)
	}
	return err
}

// Purge is like DB.Purge, but returns nil early if Discard is called.
func (s *Scratch) Purge(ctx context.Context) error {
	_, err := s.runUntilDiscard(ctx, (*DB).Purge)
	return err
}

// Reencrypt is like DB.Reencrypt. It starts again after a Discard, which keeps the files of an empty store.
func (s *Scratch) Reencrypt(ctx context.Context) error {
	for {
		if interrupted, err := s.runUntilDiscard(ctx, (*DB).Reencrypt); !interrupted || err != nil {
			return err
		}
	}
}

// runUntilDiscard calls rewrite with a context that Discard cancels.
func (s *Scratch) runUntilDiscard(ctx context.Context, rewrite func(*DB, context.Context) error) (interrupted bool, err error) {
	own, cancel := context.WithCancel(ctx)
	defer cancel()
	s.purging.Lock()
	if s.purges == nil {
		s.purges, s.endPurge = context.WithCancel(context.Background())
	}
	defer context.AfterFunc(s.purges, cancel)()
	s.mu.RLock()
	s.purging.Unlock()
	defer s.mu.RUnlock()
	if err := rewrite(s.db, own); own.Err() == nil {
		return false, err
	}
	return true, ctx.Err()
}

// BytesByKey is like DB.BytesByKey.
func (s *Scratch) BytesByKey() (map[keyring.ID]int64, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.db.BytesByKey()
}

// Close closes the underlying store. See DB.Close.
func (s *Scratch) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.db.Close()
}
