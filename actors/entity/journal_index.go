package entity

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"kith/actors/pb"
)

// An Index has rows that are computed from the logs of one kind of entity, so that queries can find something in them.
// They are in a store of their own on each node, which is in no backup and can be thrown away at any time. So a query
// must expect them to be late or missing, and must read in the log whatever they lead it to.
type Index struct {
	On      pb.Kind
	Version uint32 // of the rows; an index with another one is built anew

	// Update returns the writes that bring the rows of an entity up to date. Their keys are those of View.IndexRow. It should
	// end after some milliseconds: with more, it is called again when they are stored, with the changes that it has left in
	// the delta. It may get the same delta twice, and its view may have later events. The view has no tenant's policy.
	Update func(v *View, delta *IndexDelta) (writes []Write, more bool)
}

// IndexDelta lists the events of one log that the index has not processed yet.
type IndexDelta struct {
	Last    uint64   // seq of the last event that the consumer wants
	Changes []uint64 // seqs of those events that are no messages
}

// Indexer returns the consumer that keeps the index, or nil.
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
	if delta.Last = max(delta.Last, e.Seq); r.events.byNumber[e.Type].Class != pb.Class_HISTORY {
		delta.Changes = append(delta.Changes, e.Seq)
	}
}

// UpdateIndex runs the Update of an index. rows is the durable view. After a fault the writes delete all rows about the entity,
// because they may have something that it has deleted.
func (r *Registry) UpdateIndex(ix *Index, rows, index Reader, ref Ref, delta *IndexDelta) (writes []Write, more bool, fault error) {
	defer func() {
		if page := recovered(recover(), Page{}); page.Err != nil {
			writes, more, fault = []Write{Unindex(ref)}, false, page.Fault
		}
	}()
	v := &View{ref: ref, caller: Caller{Tenant: ref.Tenant}, reg: r, rows: &queryCache{Reader: rows}, budget: math.MaxInt, query: &queryState{Env: Env{Index: index}}}
	writes, more = ix.Update(v, delta)
	for i := range writes {
		w := &writes[i]
		if w.Key = v.indexKey(w.Key); w.End != nil {
			w.End = v.indexKey(w.End)
		}
	}
	return writes, more, nil
}

// IndexRow returns a row that the index has about this entity, or nil. It is only for queries.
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

// ScanIndex yields the rows of the index about this entity whose keys are in [lower, upper). They are valid until yield returns.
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

// ProgressKey returns the key at which an index says how far it has come. The index of another store, or of another
// version, has no such row.
func (ix *Index) ProgressKey(incarnation uint64) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64([]byte{0xFF, 0xFF}, incarnation), ix.Version)
}

// deltaPrefix begins the keys of the rows in which an index keeps the delta that it has not taken in yet.
var deltaPrefix = []byte{0xFF, 0xFE}

// IndexDeltaRow returns the write that keeps the delta of an entity in an index, or with nil deletes them.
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

// ReadIndexDeltas yields all deltas that an index keeps.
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

// Unindex returns the write that deletes all rows of an index about an entity.
func Unindex(ref Ref) Write { return Write{Key: refKey(nil, ref), End: prefixEnd(refKey(nil, ref))} }

// NextLog returns the first entity with a log after a key, and the key after that log. It is nil if there is none.
func NextLog(rows Reader, from Key) (ref Ref, next Key, err error) {
	err = ReadLogs(rows, from, func(_ Key, e JournalEntry) bool {
		ref, next = e.Ref, logKey(nil, e.Ref, math.MaxUint64)
		return false
	})
	return ref, next, err
}

// FractionBefore returns about which share of all entities comes before a key of NextLog, from 0 to 1.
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
