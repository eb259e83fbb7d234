package entity

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"kith.example/actors/pb"
)

// An Index is a set of lookup rows derived from the logs of one kind of entity. Each node keeps it in a
// separate store, which is not backed up and can be discarded at any time. Queries must tolerate stale or
// missing rows, and must confirm each hit by reading the log.
type Index struct {
	On      pb.Kind
	Version uint32 // row format version; changing it rebuilds the index

	// Update returns the writes that bring an entity's index rows up to date, keyed as in View.IndexRow.
	// It should return within a few milliseconds. If more is true, it is called again with the remaining
	// delta once the writes are stored. It must be idempotent. The view may contain events newer than the
	// delta, and has no tenant policy.
	Update func(v *View, delta *IndexDelta) (writes []Write, more bool)
}

// IndexDelta lists the events of one log that the index has not processed yet.
type IndexDelta struct {
	Last    uint64   // seq of the last event to index
	Changes []uint64 // seqs of the non-message events
}

// Indexer returns the consumer that maintains the index, or nil.
func (r *Registry) Indexer() *Consumer {
	for _, f := range r.consumers {
		if f.Index != nil {
			return f
		}
	}
	return nil
}

// AddToDelta adds an event to the delta.
func (r *Registry) AddToDelta(delta *IndexDelta, e JournalEntry) {
	delta.Last = max(delta.Last, e.Seq)
	if r.events.byNumber[e.Type].Class != pb.Class_HISTORY {
		delta.Changes = append(delta.Changes, e.Seq)
	}
}

// UpdateIndex runs ix.Update on the durable view rows. After a fault, the returned writes remove the
// entity from the index, because stale rows could retain deleted content.
func (r *Registry) UpdateIndex(ix *Index, rows, index Reader, ref Ref, delta *IndexDelta) (writes []Write, more bool, fault error) {
	defer func() {
		if page := recovered(recover(), Page{}); page.Err != nil {
			writes = []Write{Unindex(ref)}
			more = false
			fault = page.Fault
		}
	}()
	v := &View{
		ref:    ref,
		caller: Caller{Tenant: ref.Tenant},
		reg:    r,
		rows:   &queryCache{Reader: rows},
		budget: math.MaxInt,
		query:  &queryState{Env: Env{Index: index}},
	}
	writes, more = ix.Update(v, delta)
	for i := range writes {
		w := &writes[i]
		w.Key = v.indexKey(w.Key)
		if w.End != nil {
			w.End = v.indexKey(w.End)
		}
	}
	return writes, more, nil
}

// IndexRow returns one of this entity's index rows, or nil. Only queries may call it.
func (v *View) IndexRow(key []byte) []byte {
	if v.query.Index == nil {
		return nil
	}
	val, _, err := v.query.Index.Get(v.indexKey(key))
	if err != nil {
		panic(storageFault{fmt.Errorf("read the index: %w", err)})
	}
	return val
}

// ScanIndex yields this entity's index rows with keys in [lower, upper). The slices are valid until yield
// returns.
func (v *View) ScanIndex(lower, upper []byte, yield func(key, val []byte)) {
	if v.query.Index == nil {
		return
	}
	err := v.query.Index.Scan(v.indexKey(lower), v.indexKey(upper), false, func(key, val []byte) bool {
		yield(key[refBytes:], val)
		return true
	})
	if err != nil {
		panic(storageFault{fmt.Errorf("read the index: %w", err)})
	}
}

func (v *View) indexKey(key []byte) []byte {
	return append(refKey(make([]byte, 0, refBytes+len(key)), v.ref), key...)
}

// ProgressKey returns the key that stores the indexer's progress. It includes the store's incarnation and
// the index version, so a mismatched index appears to have no progress.
func (ix *Index) ProgressKey(incarnation uint64) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64([]byte{0xFF, 0xFF}, incarnation), ix.Version)
}

// deltaPrefix is the key prefix of the index's unprocessed deltas.
var deltaPrefix = []byte{0xFF, 0xFE}

// IndexDeltaRow returns the write that stores an entity's delta, or deletes it if delta is nil.
func IndexDeltaRow(ref Ref, delta *IndexDelta) Write {
	w := Write{Key: refKey(slices.Clone(deltaPrefix), ref)}
	if delta != nil {
		w.Val = binary.AppendUvarint(nil, delta.Last)
		for _, seq := range delta.Changes {
			w.Val = binary.AppendUvarint(w.Val, seq)
		}
	}
	return w
}

// ReadIndexDeltas yields all deltas stored in the index.
func ReadIndexDeltas(index Reader, yield func(Ref, IndexDelta)) error {
	return index.Scan(deltaPrefix, prefixEnd(deltaPrefix), false, func(key, val []byte) bool {
		var delta IndexDelta
		last, n := binary.Uvarint(val)
		for delta.Last = last; n > 0 && n < len(val); {
			val = val[n:]
			last, n = binary.Uvarint(val)
			delta.Changes = append(delta.Changes, last)
		}
		yield(RefOfKey(key[len(deltaPrefix):]), delta)
		return true
	})
}

// Unindex returns the write that deletes all of an entity's index rows.
func Unindex(ref Ref) Write { return Write{Key: refKey(nil, ref), End: prefixEnd(refKey(nil, ref))} }

// NextLog returns the first entity with a log after from, and the key to resume from. next is nil if no
// logs remain.
func NextLog(rows Reader, from Key) (ref Ref, next Key, err error) {
	err = ReadLogs(rows, from, func(_ Key, e JournalEntry) bool {
		ref = e.Ref
		next = logKey(nil, e.Ref, math.MaxUint64)
		return false
	})
	return ref, next, err
}

// FractionBefore estimates the fraction of entities, from 0 to 1, that precede a key returned by NextLog.
func FractionBefore(key Key) float64 {
	if len(key) < refBytes {
		return 0
	}
	return float64(binary.BigEndian.Uint16(key)) / Shards
}

// SkipShard returns a key for NextLog that skips the rest of a shard.
func SkipShard(key Key) Key {
	return append(binary.BigEndian.AppendUint16(nil, uint16(FractionBefore(key)*Shards)+1), make([]byte, refBytes-2)...)
}
