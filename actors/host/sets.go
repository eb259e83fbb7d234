package host

import (
	"kith.example/actors/entity"
)

// In a cluster with several replica sets, a Replica owns one range of shards. It reaches the entities of
// the other ranges by asks (query_read.go) and tells (outbox_remote.go).

// OtherSets connects a Replica to the other replica sets. Submit and Ask must not block, and call done
// exactly once.
type OtherSets interface {
	// Submit runs a call on the set that owns its entity.
	Submit(call *entity.Call, done func(entity.Result))
	// Ask passes a batch to Replica.AnswerBatch on a node that has all of its set's acknowledged writes.
	Ask(b AskBatch, done func(reply []byte, r entity.Result))
	// Available reports whether the set that owns a shard is believed to be running and reachable.
	Available(shard uint16) bool
	// ClusterView returns a view of the rows of all sets.
	ClusterView() entity.Snapshot
}

// Ownership is a replica's knowledge of which set owns which shards. The zero value owns all shards.
type Ownership struct {
	Map entity.ShardMap
	Set uint16 // the first shard of the replica's own set
}

// Owned returns the shards of the replica's own set.
func (o Ownership) Owned() entity.ShardRange { return o.Map.RangeOf(o.Set) }

// Owns reports whether an entity belongs to the replica's own set.
func (o Ownership) Owns(ref entity.Ref) bool { return o.Map == 0 || o.Owned().Has(ref.Shard()) }

// Ownership returns the current ownership. Call it after taking a snapshot: a set gives shards up before it
// deletes their rows, so the snapshot then has the rows of every owned shard.
func (r *Replica) Ownership() Ownership { return *r.ownership.Load() }

// Owned returns the shards of this node's replica set.
func (r *Replica) Owned() entity.ShardRange { return r.Ownership().Owned() }

// Owns reports whether an entity belongs to this node's replica set.
func (r *Replica) Owns(ref entity.Ref) bool { return r.Ownership().Owns(ref) }

// Sharded reports whether the cluster has several replica sets.
func (r *Replica) Sharded() bool { return r.Ownership().Map != 0 }

// UpdateOwnership records that one replica set owns exactly the given shards. If own is true, that set is
// this node's, and no Core that started with other shards may commit again.
func (r *Replica) UpdateOwnership(shards entity.ShardRange, own bool) {
	for {
		old := r.ownership.Load()
		next := &Ownership{old.Map.With(shards), old.Set}
		if own {
			next.Set = shards.First
		}
		if r.ownership.CompareAndSwap(old, next) {
			return
		}
	}
}

// clusterView returns the durable view, extended to the shards of all sets.
func (r *Replica) clusterView() entity.Snapshot {
	if r.OtherSets == nil {
		return r.Storage.Snapshot()
	}
	return r.OtherSets.ClusterView()
}

// unindexForeign returns the writes that remove other sets' shards from the index, after a start or a
// split. ix.mu must be held.
func (ix *indexer) unindexForeign() []entity.Write {
	owned := ix.replica.Owned()
	if ix.shards == owned {
		return nil
	}
	ix.shards = owned
	return owned.DropOthers()
}
