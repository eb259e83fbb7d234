package storage

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage/kv"
)

func openWithRowCache(t *testing.T, bytes int64) *DB {
	cfg := small(vfs.NewMem())
	cfg.RowCacheBytes = bytes
	return mustOpen(t, cfg)
}

// randomKey returns one of a few dozen keys in a partition. Some are prefixes of others.
func randomKey(rnd *rand.Rand, partition int) []byte {
	key := fmt.Appendf(nil, "%0*d", kv.PartitionBytes, partition)
	for range rnd.IntN(4) {
		key = append(key, byte(rnd.IntN(3)))
	}
	return key
}

func randomBounds(rnd *rand.Rand) (lower, upper []byte) {
	partition := rnd.IntN(3)
	return randomKey(rnd, partition), randomKey(rnd, partition+rnd.IntN(2))
}

func randomWrite(rnd *rand.Rand) kv.Write {
	key, end := randomBounds(rnd)
	switch n := rnd.IntN(50); {
	case n == 0:
		return kv.Write{Key: key, End: end}
	case n == 1:
		return kv.Write{Key: key, Val: make([]byte, rnd.IntN(3*maxRangeBytes))}
	case n < 15:
		return kv.Write{Key: key}
	}
	return kv.Write{Key: key, Val: []byte(strings.Repeat(fmt.Sprint(rnd.Int()), rnd.IntN(4)))}
}

// compareRandomReads checks one Get and one Scan against the same reads without the cache.
func compareRandomReads(t *testing.T, rnd *rand.Rand, v *View) {
	lower, upper := randomBounds(rnd)
	if got, want := describeGet(v.Get(lower)), describeGet(v.getStored(lower)); got != want {
		t.Errorf("Get(%q) = %s, want %s", lower, got, want)
	}
	reverse := rnd.IntN(2) == 0
	limit := 1 + rnd.IntN(12)
	describe := func(scan func([]byte, []byte, bool, func(key, val []byte) bool) error) string {
		var rows []string
		err := scan(lower, upper, reverse, func(key, val []byte) bool {
			rows = append(rows, fmt.Sprintf("%q=%.20q/%d", key, val, len(val)))
			return len(rows) < limit
		})
		return fmt.Sprint(rows, err)
	}
	if got, want := describe(v.Scan), describe(v.scanStored); got != want {
		t.Errorf("Scan(%q, %q, reverse: %v) = %s, want %s", lower, upper, reverse, got, want)
	}
}

func describeGet(val []byte, ok bool, err error) string {
	return fmt.Sprintf("%.20q/%d, nil: %v, %v, %v", val, len(val), val == nil, ok, err)
}

func TestRowCache_OldAndNewViewsMatchStore(t *testing.T) {
	for _, bytes := range []int64{64 << 10, 16 << 20} {
		rnd := rand.New(rand.NewPCG(1, uint64(bytes)))
		d := openWithRowCache(t, bytes)
		views := []*View{d.View(), d.View(), d.View()}
		for i := 0; i < 1000 && !t.Failed(); i++ {
			mustCommit(t, d, randomWrite(rnd), randomWrite(rnd))
			renewed := rnd.IntN(len(views))
			must(t, views[renewed].Close())
			views[renewed] = d.View()
			for _, v := range views {
				compareRandomReads(t, rnd, v)
			}
			for i := range d.rows.stripes {
				if used := d.rows.stripes[i].bytes; used < 0 || used > d.rows.stripeBytes {
					t.Errorf("a stripe uses %d of %d bytes", used, d.rows.stripeBytes)
				}
			}
		}
		for _, v := range views {
			must(t, v.Close())
		}
		mustClose(t, d)
	}
}

func TestRowCache_ConcurrentReadersMatchStore(t *testing.T) {
	d := openWithRowCache(t, 16<<20)
	defer mustClose(t, d)
	var workers sync.WaitGroup
	for seed := range uint64(4) {
		workers.Go(func() {
			rnd := rand.New(rand.NewPCG(2, seed))
			for i := 0; i < 300 && !t.Failed(); i++ {
				mustCommit(t, d, randomWrite(rnd))
				v := d.View()
				compareRandomReads(t, rnd, v)
				must(t, v.Close())
			}
		})
	}
	workers.Wait()
}

func TestRowCache_FollowsWritesAndRangeTombstones(t *testing.T) {
	partition := strings.Repeat("p", kv.PartitionBytes)
	key := partition + "key"
	for _, end := range []string{partition + "z", "q"} {
		d := openWithRowCache(t, 16<<20)
		_, _, err := d.Get([]byte(key))
		must(t, err)
		group := []kv.Write{row(key, "secret")}
		for i := range maxPointDeletes { // A smaller range would become point deletions.
			group = append(group, row(fmt.Sprint(partition, i), ""))
		}
		mustCommit(t, d, group...)
		if r, _ := d.rows.find([]byte(key), nil, false, d.view.version); !strings.Contains(string(r.rows()), "secret") {
			t.Error("the write did not reach the cache")
		}
		mustCommit(t, d, goneRange(partition, end))
		if val, ok, err := d.Get([]byte(key)); ok || err != nil {
			t.Errorf("after deleting up to %s, Get returns %q and error %v", end, val, err)
		}
		mustClose(t, d)
	}
}

// The host trims its journal like this every second.
func TestRowCache_SurvivesSmallDeletionAcrossPartitions(t *testing.T) {
	d := openWithRowCache(t, 16<<20)
	defer mustClose(t, d)
	mustCommit(t, d, row("a", "kept"), row("b", ""), row("c", ""))
	_, _, err := d.Get([]byte("a"))
	must(t, err)
	mustCommit(t, d, goneRange("b", "d"))
	if _, found := d.rows.find([]byte("a"), nil, false, d.view.version); !found {
		t.Error("the deletion emptied the cache")
	}
}

func TestRowCache_FreesListOfEvictedRanges(t *testing.T) {
	c := &rowCache{stripeBytes: 16 << 20}
	partition := strings.Repeat("p", kv.PartitionBytes)
	for i := range maxRanges + 1 {
		key := fmt.Sprint(partition, i)
		c.add([]byte(key), []byte(key+"\x00"), nil, 0)
	}
	p := c.lock([]byte(partition))
	defer p.unlock()
	if len(p.ranges) != 1 || cap(p.ranges) > maxSpareFactor {
		t.Errorf("the list has %d ranges and room for %d", len(p.ranges), cap(p.ranges))
	}
}
