package storage

import (
	"bytes"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"kith.example/storage/kv"
)

// batchWriter converts groups of writes to Pebble batches, reusing its buffers.
type batchWriter struct {
	batch *pebble.Batch
	mark  []byte  // prefixes a WAL record if all earlier records are synced; not stored as a row
	order []int32 // indices of the group, sorted by key
}

// markOffset is the position of the mark in a WAL record. It follows the 12-byte batch header and the
// mark's kind and length bytes.
const markOffset = 14

// fill resets the batch, adds the group's writes, and returns the number of operations added.
func (w *batchWriter) fill(group []kv.Write, marked bool) (rows int, err error) {
	w.batch.Reset()
	if marked { // Groups after an unsynced group are unmarked, or a torn write would look like corruption.
		if err := w.batch.LogData(w.mark, nil); err != nil {
			return 0, err
		}
	}
	if slices.ContainsFunc(group, isRange) {
		return w.inOrder(group)
	}
	return w.sorted(group)
}

func isRange(r kv.Write) bool { return r.End != nil }

// inOrder adds the writes in their original order. Order matters because a range deletion affects only
// earlier writes.
func (w *batchWriter) inOrder(group []kv.Write) (rows int, err error) {
	for i := range group {
		if r := &group[i]; r.End != nil && bytes.Compare(r.Key, r.End) >= 0 {
			continue // Pebble rejects empty ranges.
		}
		if err := w.add(&group[i]); err != nil {
			return 0, err
		}
		rows++
	}
	return rows, nil
}

// sorted adds only the last write to each key, in key order. Earlier writes would never be visible, and
// some rows, such as an entity's head, are written by every Step.
//
// Committer CPU time per write in µs, sorted vs. unsorted:
//
//	                     50 writes    200 writes
//	distinct keys        4.5 vs. 4.4  2.8 vs. 2.7
//	3 writes to each key 2.4 vs. 3.0  1.5 vs. 1.7
func (w *batchWriter) sorted(group []kv.Write) (rows int, err error) {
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

func (w *batchWriter) add(r *kv.Write) error {
	switch {
	case r.End != nil:
		return w.batch.DeleteRange(r.Key, r.End, nil)
	case r.Val == nil:
		return w.batch.Delete(r.Key, nil)
	default:
		return w.batch.Set(r.Key, r.Val, nil)
	}
}
