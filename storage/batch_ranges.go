package storage

import (
	"bytes"
	"slices"
	"sort"

	"kith/actors/entity"
)

// Deleting a range is fast for the writer but slow for readers. Pebble stores range
// deletions separately, and after each new one the next reader has to sort all those in
// the memtable: 5 ms for 1,000 of them, 18 ms for 10,000, 47 ms for 20,000. Every
// conversation deletes several ranges a day. So a range with few rows is deleted row by
// row, which costs the committer 2 µs a row. Before this, the simulated town of
// actors/sim, which keeps messages for a day, spent two thirds of its time on sorting.

// maxPointDeletes is how many rows a group deletes one by one at most, which takes some
// milliseconds. A range with more rows is deleted as a range. That is rare, because all
// of its rows have to be written first.
const maxPointDeletes = 4096

// expandRanges returns the group with small ranges replaced by deletions of their rows.
func (d *DB) expandRanges(group []entity.Write, limit int) (all []entity.Write, err error) {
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
		if err != nil || len(gone) > limit { // A range can be deleted without reading it.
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
				all = append(all, entity.Write{Key: group[at].Key})
			}
		}
	}
	return all, nil
}

// putsOf returns the indices of the rows that a group writes, sorted by key.
func putsOf(group []entity.Write) []int32 {
	order := []int32{}
	for i := range group {
		if group[i].End == nil && group[i].Val != nil {
			order = append(order, int32(i))
		}
	}
	slices.SortFunc(order, func(a, b int32) int { return bytes.Compare(group[a].Key, group[b].Key) })
	return order
}

// rowsIn returns deletions for the stored rows of a range. If there are more than most,
// it returns most+1 of them.
func (d *DB) rowsIn(r *entity.Write, limit int) (gone []entity.Write, err error) {
	err = d.Scan(r.Key, r.End, false, func(key, _ []byte) bool {
		gone = append(gone, entity.Write{Key: bytes.Clone(key)})
		return len(gone) <= limit
	})
	return gone, err
}
