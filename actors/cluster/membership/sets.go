package membership

import (
	"slices"

	"kith.example/actors/entity"
)

// NodeShard is the key prefix of rows that do not belong to an entity.
const NodeShard = 0xFFFF

// SetDescription is what a node knows about another replica set.
type SetDescription struct {
	Shards    entity.ShardRange
	Index     uint64 // of the last entry that the node has received
	Available bool
}

// Set describes one replica set. A set's ID is its first shard, which it keeps in a split.
type Set struct {
	Shards  entity.ShardRange `json:"shards"`
	Members []Member          `json:"members"`
}

// Split describes the new set of an unfinished split. Both sets store it.
type Split struct {
	Shards  entity.ShardRange `json:"shards"`
	Members []uint64          `json:"members"`
}

// SplitOnto returns the old set's membership after a split onto the given learners.
func (r *State) SplitOnto(ids []uint64) *State {
	next := r.Clone()
	next.Shards.End = (r.Shards.First + r.Shards.End) / 2
	next.Split = &Split{entity.ShardRange{First: next.Shards.End, End: r.Shards.End}, ids}
	next.Sets = slices.DeleteFunc(slices.Clone(r.Sets), func(s Set) bool { return s.Shards == r.Shards })
	next.Sets = append(next.Sets, Set{next.Shards, next.Members}, Set{next.Split.Shards, next.OfNewSet().Members})
	return next
}

// OfNewSet returns the first membership of the new set, given that of the split's entry.
func (r *State) OfNewSet() *State {
	next := r.Clone()
	next.Shards = r.Split.Shards
	next.Members = nil
	next.Moved = nil
	next.Invitations = nil
	for _, m := range r.Members {
		m.Voter = true
		if r.IsLeaving(m.ID) {
			next.Members = append(next.Members, m)
		} else {
			next.Moved = append(next.Moved, m.ID)
		}
	}
	return next
}
