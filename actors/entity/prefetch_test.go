package entity_test

import (
	"slices"
	"testing"

	"kith.example/actors/entity"
)

func TestReadAhead_PrefetchesAtMostTwice(t *testing.T) {
	l := newLoopback(t)
	entity.QueryAsks.Set(&l.policy, 3) // Items that the loop does not reach must not count.
	for _, c := range []struct {
		stores               entity.Stores
		take, trips, fetches int
	}{{nil, 3, 0, 0}, {l, 2, 1, 2}, {l, 3, 2, 2 + 5}} {
		l.reg = l.reg.WithStores(c.stores)
		var sums []uint64
		fetches := 0
		out := l.query(func(v *entity.View) {
			fetch := func(_ int, id uint64) {
				fetches++
				askSum(v, id)
			}
			for _, id := range entity.ReadAhead(v, slices.All([]uint64{2, 3, 4, 5, 6, 7}), 1, 5, fetch) {
				sums = append(sums, askSum(v, id))
				if len(sums) == c.take {
					break
				}
			}
		})
		wantNumbers(t, "the sums", sums, []uint64{20, 30, 40}[:c.take]...)
		if out.Err != nil || l.trips != c.trips || fetches != c.fetches {
			t.Errorf("%d items took %d round trips and %d fetches (%v), want %d and %d", c.take, l.trips, fetches, out.Err, c.trips, c.fetches)
		}
	}
}
