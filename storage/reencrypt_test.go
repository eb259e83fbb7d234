package storage

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"kith.example/storage/keyring"
)

func withKeys(fs vfs.FS, keys *keyring.Keyring) Config {
	cfg := small(fs)
	cfg.Keys = keys
	cfg.Logger = slog.New(slog.DiscardHandler)
	return cfg
}

// filledGroups is the number of groups that fill commits.
const filledGroups = 35

// fill leaves rows in the WAL, and in several bottom-level tables that a purge alone would not rewrite.
func fill(t *testing.T, d *DB) {
	t.Helper()
	for i := range filledGroups {
		mustCommit(t, d, numbered(i)...)
		if i%10 == 9 {
			compactEverything(t, d)
		}
	}
}

func wantGroups(t *testing.T, cfg Config, want int) {
	t.Helper()
	cfg.MustExist = true
	d := mustOpen(t, cfg)
	defer mustClose(t, d)
	if got := survivors(t, d); got != want {
		t.Errorf("the store has %d groups, want %d", got, want)
	}
}

func wantOnlyKey(t *testing.T, bytesByKey func() (map[keyring.ID]int64, error), want keyring.ID) {
	t.Helper()
	if got, err := bytesByKey(); err != nil || len(got) != 1 || got[want] == 0 {
		t.Errorf("BytesByKey = %v, %v, want only key %v", got, err, want)
	}
}

func TestReencrypt_RunsBesideCommitsAndPurge(t *testing.T) {
	t.Parallel()
	disk := vfs.NewCrashableMem()
	keys := keyring.InMemory()
	d := mustOpen(t, withKeys(disk, keys))
	defer mustClose(t, d)
	fill(t, d)
	wantOnlyKey(t, d.BytesByKey, keys.Active().ID)
	purged, reencrypted := make(chan error, 1), make(chan error, 1)
	go func() { purged <- d.Purge(t.Context()) }()
	must(t, keys.Rotate())
	go func() { reencrypted <- d.Reencrypt(t.Context()) }()
	groups := filledGroups
	must(t, d.await(t.Context(), func() (bool, error) {
		groups++
		return len(reencrypted) > 0, d.Commit(numbered(groups - 1))
	}))
	must(t, errors.Join(<-reencrypted, keys.DropOldKeys()))
	wantGroups(t, withKeys(disk.CrashClone(vfs.CrashCloneCfg{}), keys), groups)
	wantOnlyKey(t, d.BytesByKey, keys.Active().ID)
	must(t, <-purged)
}

// An empty WAL has no encrypted data yet, but its header already names a key.
func TestReencrypt_ReplacesEmptyWAL(t *testing.T) {
	t.Parallel()
	disk := vfs.NewCrashableMem()
	keys := keyring.InMemory()
	d := mustOpen(t, withKeys(disk, keys))
	defer mustClose(t, d)
	must(t, errors.Join(keys.Rotate(), d.Reencrypt(t.Context()), keys.DropOldKeys()))
	mustCommit(t, d, numbered(0)...)
	wantGroups(t, withKeys(disk.CrashClone(vfs.CrashCloneCfg{}), keys), 1)
}

func TestReencrypt_ResumesAfterEveryPowerCut(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	disk := vfs.NewCrashableMem()
	keys := keyring.InMemory()
	rng := rand.New(rand.NewPCG(1, 2))
	var mu sync.Mutex // guards cuts and rng
	var cuts []*vfs.MemFS
	cutting := &errorfs.Toggle{Injector: everySync{func() {
		mu.Lock()
		defer mu.Unlock()
		cuts = append(cuts, disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50 * rng.IntN(3), RNG: rng}))
	}}}
	d := mustOpen(t, withKeys(errorfs.Wrap(disk, cutting), keys))
	fill(t, d)
	cutting.On()
	must(t, errors.Join(keys.Rotate(), d.Reencrypt(t.Context()), d.Close()))
	if len(cuts) < 30 {
		t.Fatalf("%d power cuts, want more", len(cuts))
	}
	var resuming sync.WaitGroup
	for i, cut := range cuts {
		resuming.Go(func() {
			d, err := Open(withKeys(cut, keys))
			if err == nil {
				err = d.Reencrypt(t.Context())
				cuts[i] = cut.CrashClone(vfs.CrashCloneCfg{})
				err = errors.Join(err, d.Close())
			}
			if err != nil {
				t.Errorf("power cut %d: %v", i, err)
			}
		})
	}
	resuming.Wait()
	must(t, keys.DropOldKeys())
	for _, cut := range cuts {
		wantGroups(t, withKeys(cut, keys), filledGroups)
	}
}

func TestReencrypt_CanBeCanceledWhilePurgeRuns(t *testing.T) {
	d := mustOpen(t, small(vfs.NewMem()))
	defer mustClose(t, d)
	ctx, cancel := context.WithCancel(t.Context())
	err := d.runExclusive(ctx, func(context.Context) error {
		cancel()
		return d.Reencrypt(ctx)
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("Reencrypt = %v, want context.Canceled", err)
	}
}

// Discard interrupts Reencrypt, but keeps the files of a Scratch that has no rows.
func TestReencrypt_ContinuesAfterDiscard(t *testing.T) {
	t.Parallel()
	disk := vfs.NewMem()
	keys := keyring.InMemory()
	d := mustOpen(t, withKeys(disk, keys))
	defer mustClose(t, d)
	s, err := OpenScratch(Config{FS: disk, Dir: "index"}, d)
	must(t, errors.Join(err, keys.Rotate()))
	index := s.db
	done := make(chan error, 1)
	view := index.View() // Blocks the purge.
	go func() { done <- s.Reencrypt(t.Context()) }()
	must(t, d.await(t.Context(), func() (bool, error) { return index.purging.Load(), nil }))
	must(t, errors.Join(s.Discard(), view.Close()))
	must(t, <-done)
	wantOnlyKey(t, s.BytesByKey, keys.Active().ID)
	must(t, s.Close())
}
