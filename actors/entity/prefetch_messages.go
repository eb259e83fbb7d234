package entity

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// rowsPerSeek is the number of consecutive rows that can be read in the time of one seek.
const rowsPerSeek = 10

// PrefetchMessages prepares for a loop over many messages in ascending order. seqs must be sorted. Hooks look for a
// message's rows in a dozen tables, which are mostly empty. Until the Step ends, one seek per table then answers for
// all messages up to the next that has a row. The Step's outcome does not change.
func (tx *Tx) PrefetchMessages(seqs []uint64) {
	if len(seqs) < 2 {
		return
	}
	r := &messageReader{
		Reader: tx.memory.view(),
		prefix: refKey(nil, tx.ref),
		seqs:   seqs,
		events: make([][]byte, len(seqs)),
	}
	if seqs[len(seqs)-1]-seqs[0] < rowsPerSeek*uint64(len(seqs)) {
		r.readEvents(tx.ref)
	}
	tx.memory.reader = r
}

// A messageReader serves the durable rows whose keys start with the seq of a prefetched message.
type messageReader struct {
	Reader
	prefix []byte // of the entity's keys
	seqs   []uint64
	events [][]byte // the event row of each seq, or nil if it was not read
	gaps   []keyGap // the latest gap in each table
}

// A keyGap is a range [lower, upper) of a table that has no durable rows.
type keyGap struct {
	table        uint32
	lower, upper []byte
}

func (r *messageReader) readEvents(ref Ref) {
	lower := logKey(nil, ref, r.seqs[0])
	upper := logKey(nil, ref, r.seqs[len(r.seqs)-1]+1)
	err := r.Reader.Scan(lower, upper, false, func(key, val []byte) bool {
		if i, ok := slices.BinarySearch(r.seqs, binary.BigEndian.Uint64(key[len(key)-8:])); ok {
			r.events[i] = bytes.Clone(val)
		}
		return true
	})
	if err != nil {
		panic(storageFault{err})
	}
}

// Get implements Reader.
func (r *messageReader) Get(key []byte) (val []byte, ok bool, err error) {
	if table, seq, ok := r.parse(key); ok && table == logTable {
		if i, ok := slices.BinarySearch(r.seqs, seq); ok && r.events[i] != nil {
			return r.events[i], true, nil
		}
	}
	return r.Reader.Get(key)
}

// Scan implements Reader.
func (r *messageReader) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	if upper != nil && bytes.Compare(upper, r.gapEnd(lower)) <= 0 {
		return nil
	}
	return r.Reader.Scan(lower, upper, reverse, yield)
}

// lacks reports whether key is known to have no durable row.
func (r *messageReader) lacks(key []byte) bool { return bytes.Compare(key, r.gapEnd(key)) < 0 }

// gapEnd returns a key before which there is no durable row from key onward. It may be key itself.
func (r *messageReader) gapEnd(key []byte) []byte {
	table, _, ok := r.parse(key)
	if !ok || table < firstFeatureTable {
		return key
	}
	i := slices.IndexFunc(r.gaps, func(g keyGap) bool { return g.table == table })
	if i < 0 {
		i = len(r.gaps)
		r.gaps = append(r.gaps, keyGap{table: table})
	}
	g := &r.gaps[i]
	if bytes.Compare(g.lower, key) <= 0 && bytes.Compare(key, g.upper) <= 0 {
		return g.upper
	}
	g.lower = bytes.Clone(key)
	g.upper = binary.BigEndian.AppendUint64(tableKey(slices.Clone(r.prefix), table), r.seqs[len(r.seqs)-1]+1)
	err := r.Reader.Scan(g.lower, g.upper, false, func(next, _ []byte) bool {
		g.upper = bytes.Clone(next)
		return false
	})
	if err != nil {
		panic(storageFault{err})
	}
	return g.upper
}

// parse returns the table and the seq of a key, and whether the seq is within the prefetched range. A key that only looks
// like one is harmless, because a gap is a fact about keys.
func (r *messageReader) parse(key []byte) (table uint32, seq uint64, ok bool) {
	table, rest, ok := splitTable(key, refBytes)
	if !ok || len(rest) < 8 || !bytes.HasPrefix(key, r.prefix) {
		return 0, 0, false
	}
	seq = binary.BigEndian.Uint64(rest)
	return table, seq, r.seqs[0] <= seq && seq <= r.seqs[len(r.seqs)-1]
}
