package entity

import (
	"encoding/binary"
	"fmt"
	"iter"
	"math/bits"
)

// A ShardRange is the shards from First up to, but not including, End.
type ShardRange struct {
	First uint16 `json:"first"`
	End   uint16 `json:"end"`
}

// AllShards is the range of a store that has never been split.
var AllShards = ShardRange{0, Shards}

// Has reports whether a shard is in the range.
func (r ShardRange) Has(shard uint16) bool { return r.First <= shard && shard < r.End }

// Overlaps reports whether two ranges have a shard in common.
func (r ShardRange) Overlaps(other ShardRange) bool {
	return r.First < other.End && other.First < r.End
}

// All yields the shards in ascending order.
func (r ShardRange) All() iter.Seq[uint16] {
	return func(yield func(uint16) bool) {
		for shard := r.First; shard < r.End && yield(shard); shard++ {
		}
	}
}

// String returns the first and the last shard, such as "0-31".
func (r ShardRange) String() string { return fmt.Sprint(r.First, "-", r.End-1) }

// Keys returns the bounds of the range's rows: lower is inclusive, and upper is exclusive.
func (r ShardRange) Keys() (lower, upper []byte) {
	return binary.BigEndian.AppendUint16(nil, r.First), binary.BigEndian.AppendUint16(nil, r.End)
}

// DropOthers returns the writes that delete all other shards from a store or an index. They keep the rows of
// TenantRegistry, of which every store has a copy.
func (r ShardRange) DropOthers() (writes []Write) {
	for _, other := range []ShardRange{{0, r.First}, {r.End, Shards}} {
		lower, upper := other.Keys()
		if other.Has(TenantRegistry.Shard()) {
			writes = append(writes, Write{Key: lower, End: refKey(nil, TenantRegistry)})
			lower = prefixEnd(refKey(nil, TenantRegistry))
		}
		if other.First < other.End {
			writes = append(writes, Write{Key: lower, End: upper})
		}
	}
	return writes
}

// A ShardMap divides the shards into ranges. Bit i is set if a range other than the first starts at shard i,
// so the zero value is a single range. Ranges are split but never merged.
type ShardMap uint64

// With returns a map that also has the bounds of r.
func (m ShardMap) With(r ShardRange) ShardMap { return (m | 1<<r.First | 1<<r.End) &^ 1 }

// RangeOf returns the range that contains a shard.
func (m ShardMap) RangeOf(shard uint16) ShardRange {
	through := uint64(2)<<shard - 1
	return ShardRange{uint16(bits.Len64(uint64(m)&through|1) - 1), uint16(bits.TrailingZeros64(uint64(m) &^ through))}
}

// Ranges returns all ranges in ascending order.
func (m ShardMap) Ranges() (all []ShardRange) {
	for shard := uint16(0); shard < Shards; shard = m.RangeOf(shard).End {
		all = append(all, m.RangeOf(shard))
	}
	return all
}
