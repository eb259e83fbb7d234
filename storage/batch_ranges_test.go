package storage

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cockroachdb/pebble/v2"

	"kith.example/storage/kv"
)

// The test commits random groups twice: unchanged, and with range deletes replaced by point deletes where possible. The
// results must be the same.
func TestRangeDelete_PointDeletesAreEquivalent(t *testing.T) {
	for _, limit := range []int{0, 1, 7, 30, maxPointDeletes} {
		rng := rand.New(rand.NewPCG(uint64(limit), 1))
		d := mustOpen(t, small(vfs.NewMem()))
		want := model{}
		for range rounds(100, 1000) {
			group := randomGroup(rng, 40)
			want.apply(group)
			spelled, err := d.expandRanges(group, limit)
			if err != nil {
				t.Fatal(err)
			}
			if limit == maxPointDeletes && slices.ContainsFunc(spelled, isRange) {
				t.Fatal("a range is left, although there are only 60 rows")
			}
			if rows, err := d.group.fill(spelled, true); err != nil || rows > 0 && d.apply(pebble.Sync) != nil || d.advance(nil) != nil {
				t.Fatalf("%d rows: %v", rows, err)
			}
			check(t, d, want, rng)
		}
		mustClose(t, d)
	}
}

func TestRangeDelete_LargeRangeStaysOneWrite(t *testing.T) {
	d := mustOpen(t, small(vfs.NewMem()))
	defer mustClose(t, d)
	for i := range 10 {
		mustCommit(t, d, row(fmt.Sprintf("k%d", i), "v"))
	}
	const limit = 9
	for _, c := range []struct {
		from, to string
		want     int
		asOne    bool
	}{{"k0", "k9", 9, false}, {"k0", "kz", 1, true}, {"l", "m", 0, false}} {
		got, err := d.expandRanges([]kv.Write{goneRange(c.from, c.to)}, limit)
		if err != nil {
			t.Fatal(err)
		}
		if one := slices.ContainsFunc(got, isRange); len(got) != c.want || one != c.asOne {
			t.Errorf("[%s, %s) takes %d deletions, as one: %v; want %d and %v", c.from, c.to, len(got), one, c.want, c.asOne)
		}
	}
}
