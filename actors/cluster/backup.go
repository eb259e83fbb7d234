package cluster

import (
	"context"
	"errors"
	"time"

	"kith/actors/entity"
)

// Checkpoint writes all shards, as of one instant, to dir, which must not exist. With several replica sets, it
// merges their stores into that of a single server, and fails like ConsistentView. It then uses scratch and
// requireSpace as storage.DB.BuildCheckpoint does.
func (n *Node) Checkpoint(ctx context.Context, dir, scratch string, requireSpace func(bytes int64) error) error {
	if !n.Sharded() {
		if err := n.DB.Checkpoint(dir); err != nil || !n.Sharded() {
			return err
		}
		return errSplitInProgress
	}
	snapshot, err := n.group.Load().takeGlobalSnapshot(ctx)
	if err != nil {
		return err
	}
	var parts []entity.StorePart
	for _, shards := range snapshot.shards.Ranges() {
		parts = append(parts, entity.StorePart{Rows: snapshot.sets[shards.First], Shards: shards})
	}
	err = n.DB.BuildCheckpoint(ctx, dir, scratch, requireSpace, func(put func(entity.Write) error) error { return n.Registry.MergeStores(parts, put) })
	return errors.Join(err, snapshot.Close())
}

// BackupsInOtherSets returns the time of the last backup by any running node of another replica set, and of
// the last one by the first set's leader, which runs the schedule. Either is zero if there is none.
func (n *Node) BackupsInOtherSets() (last, onFirstLeader time.Time) {
	if !n.Sharded() {
		return last, onFirstLeader
	}
	for _, h := range n.group.Load().sets.heartbeats() {
		if h.Backup.After(last) {
			last = h.Backup
		}
		if h.Shards.Has(0) && h.Leader == h.ID {
			onFirstLeader = h.Backup
		}
	}
	return last, onFirstLeader
}

// StoredShards returns the shards that a store or a checkpoint owns.
func StoredShards(rows entity.Reader) (entity.ShardRange, error) {
	text, err := entity.ReadClusterRow(rows, membershipRow)
	r, decodeErr := decodeMembership(text)
	if err = errors.Join(err, decodeErr); err != nil || r == nil {
		return entity.AllShards, err
	}
	return r.Shards, nil
}
