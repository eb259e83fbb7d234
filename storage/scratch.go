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

	"kith/actors/entity"
)

// A Scratch is a store whose rows can be computed again. So it is never mended: if it cannot be opened, it is
// thrown away. A disk that fails to store data is still a fault.
type Scratch struct {
	cfg  Config
	from *DB

	mu sync.RWMutex // guards db; views and purges hold it for reading
	db *DB

	purging  sync.Mutex // guards endPurge
	endPurge context.CancelFunc
}

// scratchShare says how much less memory a Scratch gets than the store from which it is computed.
const scratchShare = 8

// OpenScratch opens the store in cfg.Dir, or creates an empty one in its place. Its rows are computed from another store.
func OpenScratch(cfg Config, from *DB) (*Scratch, error) {
	const leastMemTable = 1 << 20
	cfg.CacheBytes, cfg.MemTableBytes = from.cfg.CacheBytes/scratchShare, max(leastMemTable, from.cfg.MemTableBytes/scratchShare)
	cfg.scratch = true
	cfg.setDefaults()
	s := &Scratch{cfg: cfg, from: from, endPurge: func() {}}
	var err error
	if s.db, err = Open(cfg); err == nil || errors.Is(err, ErrInUse) || errors.Is(err, ErrStuck) || errors.Is(err, ErrFull) {
		return s, err
	}
	cfg.Logger.Warn("a store that can be built anew could not be opened, and is thrown away", "error", err)
	return s, s.create()
}

// RemoveScratch deletes the files of a Scratch that is not open.
func RemoveScratch(dir string) error { return emptyDir(vfs.Default, dir) }

// storeFile matches the names that only a store has, or what is left of one.
var storeFile = regexp.MustCompile(`^(KITH|KITH\.birth|[0-9]{6}\.sst|(MANIFEST|OPTIONS)-[0-9]{6,}|marker\.(manifest|format-version)\..*|0[0-9]{5}\.log)$`)

// emptyDir leaves the directory itself, which may be a link to another disk, or the root of one. It does not touch one
// that has never been a store: a wrong link must not cost the operator their files.
func emptyDir(disk vfs.FS, dir string) error {
	names, err := disk.List(dir)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !slices.ContainsFunc(names, storeFile.MatchString) {
		return nil
	}
	slices.Sort(names) // The simulation repeats it.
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

// Commit is DB.Commit. It first makes durable what the rows were computed from: a Scratch that a crash leaves ahead of
// its store has to be built anew.
func (s *Scratch) Commit(group []entity.Write) error {
	if len(group) > 0 {
		if err := s.from.Sync(); err != nil {
			return err
		}
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.db.Commit(group)
}

// Snapshot is DB.Snapshot. Until it is closed, the same goroutine must call no other method.
func (s *Scratch) Snapshot() entity.Snapshot {
	s.mu.RLock()
	return scratchView{s.db.Snapshot(), s}
}

type scratchView struct {
	entity.Snapshot
	of *Scratch
}

func (v scratchView) Close() error {
	defer v.of.mu.RUnlock()
	return v.Snapshot.Close()
}

// Damaged reports whether reading has met damage.
func (s *Scratch) Damaged() bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return len(s.db.Damaged()) > 0
}

// Bytes returns how much of the disk the store takes.
func (s *Scratch) Bytes() uint64 {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.db.db.Metrics().DiskSpaceUsage()
}

// Discard deletes all rows, and their files. It waits for open views. An error is a fault: nothing can be read any more.
func (s *Scratch) Discard() error {
	s.purging.Lock()
	defer s.purging.Unlock()
	s.endPurge()
	s.mu.Lock()
	defer s.mu.Unlock()
	empty := true
	if err := s.db.Scan(nil, nil, false, func(_, _ []byte) bool { empty = false; return false }); err == nil && empty && len(s.db.Damaged()) == 0 {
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

// Purge is DB.Purge. If the rows are discarded meanwhile, it has nothing more to do.
func (s *Scratch) Purge(ctx context.Context) error {
	own, cancel := context.WithCancel(ctx)
	defer cancel()
	s.purging.Lock()
	s.endPurge = cancel
	s.mu.RLock()
	s.purging.Unlock()
	defer s.mu.RUnlock()
	if err := s.db.Purge(own); own.Err() == nil {
		return err
	}
	return ctx.Err()
}

// Close is DB.Close.
func (s *Scratch) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.db.Close()
}
