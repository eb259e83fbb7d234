package storage

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"kith.example/storage/kv"
)

const canary = "canary"

// searchable opens a store whose tables are not compressed.
func searchable(t *testing.T, fs vfs.FS) *DB {
	cfg := small(fs)
	cfg.tune = func(o *pebble.Options) {
		o.ApplyCompressionSettings(func() pebble.DBCompressionSettings { return pebble.DBCompressionNone })
	}
	d := mustOpen(t, cfg)
	t.Cleanup(func() { mustClose(t, d) })
	return d
}

func withCanary(t *testing.T, fs *vfs.MemFS) (files []string) {
	t.Helper()
	still := fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(1, 1))})
	names, err := fs.List("db")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if _, err := still.Stat("db/" + name); err == nil && !strings.HasPrefix(name, identityFile) &&
			bytes.Contains(read(t, decrypted(still), "db/"+name), []byte(canary)) {
			files = append(files, name)
		}
	}
	return files
}

func compactEverything(t *testing.T, d *DB) {
	t.Helper()
	if err := d.db.Compact(t.Context(), nil, lastKey, false); err != nil {
		t.Fatal(err)
	}
}

func TestPurge_RemovesDeletedDataFromFiles(t *testing.T) {
	for name, live := range map[string]func(*testing.T, *DB){
		"in the log": func(t *testing.T, d *DB) {
			mustCommit(t, d, row("a", canary))
			mustCommit(t, d, gone("a"))
		},
		"in the last level, under an idle iterator": func(t *testing.T, d *DB) {
			mustCommit(t, d, row("a", canary))
			compactEverything(t, d)
			mustCommit(t, d, row("a", "revoked"))
			dump(t, d)
		},
		"beside its new version, kept for a view": func(t *testing.T, d *DB) {
			mustCommit(t, d, row("a", canary))
			v := d.View()
			mustCommit(t, d, row("a", "revoked"))
			compactEverything(t, d)
			if err := v.Close(); err != nil {
				t.Fatal(err)
			}
		},
		"under a range": func(t *testing.T, d *DB) {
			for i := range maxPointDeletes + 1 {
				mustCommit(t, d, row(fmt.Sprint("a", i), canary))
			}
			compactEverything(t, d)
			mustCommit(t, d, goneRange("a", "b"))
		},
		"as the first key of a table, which the manifest has": func(t *testing.T, d *DB) {
			mustCommit(t, d, row(canary, "x"))
			compactEverything(t, d)
			mustCommit(t, d, gone(canary))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fs := vfs.NewCrashableMem()
			d := searchable(t, fs)
			mustCommit(t, d, row("m", "stays"), row("n", ""))
			live(t, d)
			if len(withCanary(t, fs)) == 0 {
				t.Fatal("the test does not find what is there")
			}
			before := dump(t, d)
			if err := d.Purge(t.Context()); err != nil {
				t.Fatal(err)
			}
			if left := withCanary(t, fs); len(left) > 0 {
				t.Errorf("it is still in %v", left)
			}
			if got := dump(t, d); got != before {
				t.Errorf("the rows are %q, want %q", got, before)
			}
		})
	}
}

func TestPurge_WaitsForOpenViews(t *testing.T) {
	t.Parallel()
	d := searchable(t, vfs.NewMem())
	mustCommit(t, d, row("a", canary))
	v := d.View()
	mustCommit(t, d, gone("a"))
	soon, cancel := context.WithTimeout(t.Context(), 3*maintenanceInterval)
	defer cancel()
	if err := d.Purge(soon); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Purge = %v, although a view still shows the row", err)
	}
	if err := v.Close(); err != nil {
		t.Fatal(err)
	}
}

// The power fails at some change of the disk, while one goroutine purges and another commits.
func TestPurge_LosesNoCommit(t *testing.T) {
	t.Parallel()
	var all sync.WaitGroup
	var cuts atomic.Int64
	for seed := range uint64(rounds(6, 40)) {
		all.Go(func() {
			disk := vfs.NewCrashableMem()
			rng := rand.New(rand.NewPCG(seed, 2))
			o := &outage{disk: disk, rng: rng}
			cfg := small(errorfs.Wrap(disk, o))
			cfg.Logger = slog.New(slog.DiscardHandler)
			d := mustOpen(t, cfg)
			purged := make(chan error, 1)
			groups := 0
			go func() { purged <- d.Purge(t.Context()) }()
			for armed := false; len(purged) == 0; time.Sleep(5 * time.Millisecond) {
				mustCommit(t, d, numbered(groups)...)
				groups++
				o.acked.Store(int64(groups))
				if !armed && d.db.Metrics().Compact.Count > 0 {
					o.mu.Lock()
					o.left = 1 + rng.IntN(40)
					armed = true
					o.mu.Unlock()
				}
			}
			if err, got := <-purged, survivors(t, d); err != nil || got != groups {
				t.Errorf("seed %d: Purge = %v, and %d of %d groups are there", seed, err, got, groups)
			}
			mustClose(t, d)
			if o.after == nil {
				return // The purge finished before the power cut.
			}
			cuts.Add(1)
			d = mustOpen(t, small(o.after))
			if got := survivors(t, d); int64(got) < o.sure {
				t.Errorf("seed %d: after the power cut %d groups are there, want %d", seed, got, o.sure)
			}
			mustClose(t, d)
		})
	}
	all.Wait()
	if cuts.Load() == 0 {
		t.Error("the power has never failed")
	}
}

func TestPurge_ChunksCoverAllTables(t *testing.T) {
	var tables []pebble.SSTableInfo
	for _, last := range []string{"e", "a", "c", "b", "e", "d"} {
		var one pebble.SSTableInfo
		one.Size = 10
		one.Largest.UserKey = []byte(last)
		tables = append(tables, one)
	}
	if got, want := fmt.Sprintf("%q", chunkBounds(slices.Clone(tables), 20)), `["" "b\x00" "d\x00" "e\x00"]`; got != want {
		t.Errorf("pieces = %s, want %s", got, want)
	}
	if got, want := fmt.Sprintf("%q", chunkBounds(tables, 50)), `["" "e\x00"]`; got != want {
		t.Errorf("pieces = %s, want %s", got, want)
	}
}

// BenchmarkPurge purges a million messages after some more were written.
func BenchmarkPurge(b *testing.B) {
	d, m := loaded(b)
	var spent time.Duration
	for b.Loop() {
		mustCommit(b, d, m.group(1000)...)
		d.settled()
		before := cpu(b)
		if err := d.Purge(b.Context()); err != nil {
			b.Fatal(err)
		}
		spent += cpu(b) - before
	}
	size := d.db.Metrics().Total().TablesSize
	b.ReportMetric(float64(size)/(1<<20), "MiB")
	b.ReportMetric(spent.Seconds()/float64(b.N)/float64(size)*(1<<30), "cpu-s/GiB")
}

// Each attempt would add tables that cannot be compacted, until Pebble stops all writes.
func TestPurge_FailsOnDamagedStore(t *testing.T) {
	t.Parallel()
	cfg := onDisk(filepath.Join(t.TempDir(), "db"))
	cfg.Logger = slog.New(slog.DiscardHandler)
	d := mustOpen(t, cfg)
	for i := range 300 {
		mustCommit(t, d, numbered(i)...)
	}
	compactEverything(t, d)
	mustClose(t, d)
	damageFile(t, tables(t, cfg.Dir)[0])
	d = mustOpen(t, cfg)
	defer mustClose(t, d)
	mustCommit(t, d, numbered(0)...)
	first := d.Purge(t.Context())
	flushes := d.db.Metrics().Flush.Count
	mustCommit(t, d, numbered(0)...)
	soon, cancel := context.WithTimeout(t.Context(), 5*maintenanceInterval)
	defer cancel()
	if again := d.Purge(soon); first == nil || !errors.Is(again, ErrDamaged) || d.db.Metrics().Flush.Count != flushes {
		t.Errorf("Purge = %v, then %v with %d flushes; want errors and none", first, again, d.db.Metrics().Flush.Count-flushes)
	}
}

func TestPurge_NearlyFullDisk(t *testing.T) {
	const rows, rowBytes = 400, 16 << 10
	for name, c := range map[string]struct {
		free       int64
		tableBytes int64
		want       error
	}{
		"smaller chunks fit":  {3 << 20, 128 << 10, nil},
		"no table fits":       {2 << 20, 64 << 20, ErrFull},
		"no room for a flush": {300 << 10, 128 << 10, ErrFull},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			disk := &smallDisk{FS: vfs.NewMem(), room: 64 << 20, taken: map[string]int64{}}
			cfg := small(disk)
			cfg.MinFreeBytes = 1 << 30
			cfg.Logger = slog.New(slog.DiscardHandler)
			cfg.Fatal = func(err error) { t.Errorf("the process ends: %v", err) }
			cfg.tune = func(o *pebble.Options) {
				for i := range o.TargetFileSizes {
					o.TargetFileSizes[i] = c.tableBytes
				}
			}
			d := mustOpen(t, cfg)
			random := rand.NewChaCha8([32]byte{})
			var writes, deletions []kv.Write
			for i := range rows {
				w := kv.Write{Key: fmt.Appendf(nil, "%04d", i), Val: make([]byte, rowBytes)}
				_, _ = random.Read(w.Val) // It never fails.
				writes = append(writes, w)
				if i%3 == 0 {
					deletions = append(deletions, row(string(w.Key), "revoked"))
				}
			}
			mustCommit(t, d, writes...)
			if err := d.Purge(t.Context()); err != nil {
				t.Fatal(err)
			}
			mustCommit(t, d, deletions...)
			disk.fill(c.free)
			if err := d.Purge(t.Context()); !errors.Is(err, c.want) {
				t.Errorf("Purge = %v, want %v", err, c.want)
			}
			if freed := int64(d.FreeBytes()) - c.free; c.want == nil && freed < rows*rowBytes/5 {
				t.Errorf("%d bytes were freed, want about %d", freed, rows*rowBytes/3)
			}
			mustCommit(t, d, gone("0001"))
			mustClose(t, d)
		})
	}
}
