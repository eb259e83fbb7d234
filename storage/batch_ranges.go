package storage

import (
	"bytes"
	"slices"
	"sort"

	"kith.example/storage/kv"
)

// Range tombstones are cheap to write but slow down reads. After each new one, the next reader must sort
// all range tombstones in the memtable, which takes 5 ms for 1,000, 18 ms for 10,000 and 47 ms for 20,000.
// Every conversation deletes several ranges a day, so small ranges are converted to point deletions, at 2
// µs per row. Without this, the soak test in test/sim spent two thirds of its time sorting tombstones.

// maxPointDeletes limits the point deletions generated per group to a few milliseconds of work. Larger
// ranges use a range tombstone. They are rare, because all their rows must have been written first.
const maxPointDeletes = 4096

// expandRanges returns the group with small range deletions replaced by point deletions.
func (d *DB) expandRanges(group []kv.Write, limit int) (all []kv.Write, err error) {
	var order []int32 // indices of the rows that the group writes, sorted by key
	for i := range group {
		r := &group[i]
		if r.End == nil {
			all = append(all, *r)
			continue
		}
		if order == nil {
			order = putsOf(group)
		}
		gone, err := d.rowsIn(r, limit)
		if err != nil && !isDamage(err) {
			return nil, err
		}
		if err != nil || len(gone) > limit { // Fall back to a range tombstone, which needs no reads.
			all = append(all, *r)
			continue
		}
		limit -= len(gone)
		all = append(all, gone...)
		first := sort.Search(len(order), func(n int) bool { return bytes.Compare(group[order[n]].Key, r.Key) >= 0 })
		for _, at := range order[first:] {
			if bytes.Compare(group[at].Key, r.End) >= 0 {
				break
			}
			if int(at) < i {
				all = append(all, kv.Write{Key: group[at].Key})
			}
		}
	}
	return all, nil
}

// putsOf returns the indices of the rows that a group writes, sorted by key.
func putsOf(group []kv.Write) []int32 {
	order := []int32{}
	for i := range group {
		if group[i].End == nil && group[i].Val != nil {
			order = append(order, int32(i))
		}
	}
	slices.SortFunc(order, func(a, b int32) int { return bytes.Compare(group[a].Key, group[b].Key) })
	return order
}

// rowsIn returns a point deletion for each stored row in the range. It stops after limit+1 rows.
func (d *DB) rowsIn(r *kv.Write, limit int) (gone []kv.Write, err error) {
	err = d.Scan(r.Key, r.End, false, func(key, _ []byte) bool {
		gone = append(gone, kv.Write{Key: bytes.Clone(key)})
		return len(gone) <= limit
	})
	return gone, err
}
