package storage

import (
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// An outage cuts the power just before a chosen disk operation. Some unsynced data may survive.
type outage struct {
	disk  *vfs.MemFS
	acked atomic.Int64 // groups that are durable

	mu    sync.Mutex // guards the fields below
	rng   *rand.Rand
	left  int        // changes before the power cut
	after *vfs.MemFS // the disk after the power cut; nil before it
	sure  int64      // groups that must have survived
}

func (o *outage) String() string { return "outage" }

// MaybeError implements errorfs.Injector.
func (o *outage) MaybeError(op errorfs.Op) error {
	switch op.Kind {
	case errorfs.OpFileWrite, errorfs.OpFileSync, errorfs.OpFileSyncData, errorfs.OpCreate, errorfs.OpRename, errorfs.OpRemove:
	default:
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.left--
	if o.left == 0 {
		o.sure = o.acked.Load()
		o.after = o.disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 35 * o.rng.IntN(4), RNG: o.rng})
	}
	return nil
}

// After any power cut, even one during recovery from an earlier cut, the store must open, contain every acknowledged
// write, and report no damage. One store in five is not encrypted.
func TestOpen_SucceedsAfterEveryPowerCut(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for seed := range uint64(rounds(25, 1000)) {
		rng := rand.New(rand.NewPCG(seed, 1))
		disk := vfs.NewCrashableMem()
		groups := int64(0)
		keys := testKeys
		if seed%5 == 0 {
			keys = nil
		}
		for life := range 12 {
			o := &outage{disk: disk, rng: rand.New(rand.NewPCG(seed, rng.Uint64())), left: 1 + rng.IntN([]int{10, 40, 200}[rng.IntN(3)])}
			o.acked.Store(groups)
			cfg := small(errorfs.Wrap(disk, o))
			cfg.Keys = keys
			cfg.Logger = slog.New(slog.DiscardHandler)
			cfg.MemTableBytes = 64 << 10
			d, err := Open(cfg)
			if err != nil {
				t.Fatalf("seed %d, life %d: %v", seed, life, err)
			}
			got := int64(survivors(t, d))
			if got < groups {
				t.Fatalf("seed %d, life %d: %d groups are there, want %d", seed, life, got, groups)
			}
			groups = got
			var recorders sync.WaitGroup
			for range rng.IntN(60) {
				if rng.IntN(4) == 0 { // Races with commits, and with the rotation and deletion of logs.
					recorders.Go(func() {
						if err := d.files.writeIfDirty(); err != nil {
							t.Error(err)
						}
					})
				}
				mustCommit(t, d, numbered(int(groups))...)
				groups++
				o.acked.Store(groups)
			}
			recorders.Wait()
			mustClose(t, d)
			if o.after != nil {
				disk = o.after
				groups = o.sure
			}
			if groups > 0 {
				look := small(disk.CrashClone(vfs.CrashCloneCfg{}))
				look.Keys = keys
				look.Salvage = func(_ string, err error) { t.Errorf("seed %d, life %d: %v", seed, life, err) }
				mustClose(t, mustOpen(t, look))
			}
		}
	}
}
