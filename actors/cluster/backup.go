package cluster

import (
	"context"
	"errors"
	"time"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/entity"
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
	snapshot, err := n.group.Load().takeGlobalSnapshot(ctx, nil)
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

// AtOneInstant pauses the commits of all replica sets, and calls mark concurrently for each set with the index of its last
// log entry. It repeats this until no set has committed anything before all calls returned, so mark must be fast.
// It fails like ConsistentView, or with the error of mark.
func (n *Node) AtOneInstant(ctx context.Context, mark func(shards entity.ShardRange, index uint64) error) error {
	snapshot, err := n.group.Load().takeGlobalSnapshot(ctx, mark)
	if err != nil {
		return err
	}
	return snapshot.Close()
}

// RevisionsAtOneInstant returns the revision of every replica set, by set ID, as of one instant. It fails like ConsistentView.
func (n *Node) RevisionsAtOneInstant(ctx context.Context) (map[uint16]uint64, error) {
	snapshot, err := n.group.Load().takeGlobalSnapshot(ctx, nil)
	if err != nil {
		return nil, err
	}
	revisions := map[uint16]uint64{}
	for id, rows := range snapshot.sets {
		if revisions[id], _, err = entity.ReadRevision(rows); err != nil {
			break
		}
	}
	return revisions, errors.Join(err, snapshot.Close())
}

// StartCheckpoint starts to write the node's store, as of a log index, to dir. The node applies no entries until
// the result is sent, so dir should be on the store's disk. It returns nil if the node is already past the index,
// or does not reach it during a pause of AtOneInstant.
func (n *Node) StartCheckpoint(index uint64, dir string) (result <-chan error) {
	g := n.group.Load()
	for end := time.Now().Add(maxSnapshotPause); n.Applied() < index && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
	g.machine.Mu.Lock()
	_, applied, err := membership.Read(n.DB, g.identity.Cluster)
	if err != nil || applied.Index != index || !g.Enter() {
		g.machine.Mu.Unlock()
		return nil
	}
	done := make(chan error, 1)
	go func() { // Exits when the checkpoint is written.
		defer g.Exit()
		defer g.machine.Mu.Unlock()
		done <- n.DB.Checkpoint(dir)
	}()
	return done
}

// BackupsInOtherSets returns the time of the last backup by any running node of another replica set, and of
// the last one by the first set's leader, which runs the schedule. Either is zero if there is none.
func (n *Node) BackupsInOtherSets() (last, onFirstLeader time.Time) {
	if !n.Sharded() {
		return last, onFirstLeader
	}
	for _, h := range n.group.Load().sets.Heartbeats() {
		if h.Backup.After(last) {
			last = h.Backup
		}
		if h.Shards.Has(0) && h.Leader == h.ID {
			onFirstLeader = h.Backup
		}
	}
	return last, onFirstLeader
}
