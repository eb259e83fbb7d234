package storage

import (
	"bytes"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"kith/actors/entity"
)

// batchWriter converts groups to batches. It reuses its memory.
type batchWriter struct {
	batch *pebble.Batch
	mark  []byte  // begins each group in the log before which all is synced; never stored as a row
	order []int32 // indices of the group, sorted by key
}

// markOffset is the offset of a group's mark in its record: after the header of the batch
// (12 bytes) and the kind and length of the mark.
const markOffset = 14

// fill fills the batch with a group and returns how many operations it has.
func (w *batchWriter) fill(group []entity.Write, marked bool) (rows int, err error) {
	w.batch.Reset()
	if marked { // A power cut may tear an unsynced group and leave later ones, which must not look like damage.
		if err := w.batch.LogData(w.mark, nil); err != nil {
			return 0, err
		}
	}
	if slices.ContainsFunc(group, isRange) {
		return w.inOrder(group)
	}
	return w.sorted(group)
}

func isRange(r entity.Write) bool { return r.End != nil }

// inOrder adds the writes in their order: a range deletes rows that were written before
// it, but not those written after it.
func (w *batchWriter) inOrder(group []entity.Write) (rows int, err error) {
	for i := range group {
		if r := &group[i]; r.End != nil && bytes.Compare(r.Key, r.End) >= 0 {
			continue // An empty range has no rows, and Pebble refuses it.
		}
		if err := w.add(&group[i]); err != nil {
			return 0, err
		}
		rows++
	}
	return rows, nil
}

// sorted adds only the last write of each key, in key order. Nobody can see the earlier
// ones, and some rows, such as the head of an entity, are written by each of its Steps.
//
// CPU time of the committer per write in µs, compared with adding all writes in their
// order, for groups of 50 and of 200: 4.5 : 4.4 and 2.8 : 2.7 if no key repeats (sorted
// keys are too far apart to help the memtable), 2.4 : 3.0 and 1.5 : 1.7 if each key is
// written three times.
func (w *batchWriter) sorted(group []entity.Write) (rows int, err error) {
	w.order = w.order[:0]
	for i := range group {
		w.order = append(w.order, int32(i))
	}
	slices.SortFunc(w.order, func(a, b int32) int {
		if c := bytes.Compare(group[a].Key, group[b].Key); c != 0 {
			return c
		}
		return int(a - b)
	})
	for i, at := range w.order {
		if i+1 < len(w.order) && bytes.Equal(group[at].Key, group[w.order[i+1]].Key) {
			continue
		}
		if err := w.add(&group[at]); err != nil {
			return 0, err
		}
		rows++
	}
	return rows, nil
}

func (w *batchWriter) add(r *entity.Write) error {
	switch {
	case r.End != nil:
		return w.batch.DeleteRange(r.Key, r.End, nil)
	case r.Val == nil:
		return w.batch.Delete(r.Key, nil)
	default:
		return w.batch.Set(r.Key, r.Val, nil)
	}
}
