package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/sets"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
)

// maxSnapshotAttempts limits the attempts to take a global snapshot. Commits run for 2*maxSnapshotPause between attempts.
const maxSnapshotAttempts = 40

// A globalSnapshot reads each shard from its owner's snapshot, and the node rows from the first set's.
type globalSnapshot struct {
	shards entity.ShardMap
	sets   map[uint16]setSnapshot // by set ID
	stop   func()                 // stops renewing the leases
}

// A setSnapshot reads the whole store of one replica set, as of a global snapshot.
type setSnapshot struct {
	snapshotPart
	g  *group
	id uint64
}

// ConsistentView returns all shards as of one instant. With several replica sets, it briefly pauses their
// commits, and fails if a set is unavailable or is being split. With one set, it is a local snapshot.
func (n *Node) ConsistentView(ctx context.Context) (entity.Snapshot, error) {
	if rows := n.wholeSnapshot(); rows != nil {
		return rows, nil
	}
	return n.group.Load().takeGlobalSnapshot(ctx, nil)
}

// wholeSnapshot returns a local snapshot, or nil if the node has only some shards.
func (n *Node) wholeSnapshot() entity.Snapshot {
	rows := n.DB.Snapshot()
	if !n.Sharded() { // Check afterward, because a split can happen at any time.
		return rows
	}
	_ = rows.Close() // A view that was only read has no error.
	return nil
}

// ErrTooLate is returned by the mark function of AtOneInstant to ask for another attempt.
var ErrTooLate = errors.New("the replica set has committed another entry")

// takeGlobalSnapshot implements ConsistentView and AtOneInstant. mark may be nil.
func (g *group) takeGlobalSnapshot(ctx context.Context, mark func(entity.ShardRange, uint64) error) (*globalSnapshot, error) {
	for range maxSnapshotAttempts {
		v, unchanged, err := g.tryGlobalSnapshot(ctx, mark)
		if err == nil && unchanged {
			return v, nil
		}
		if err = errors.Join(err, v.Close()); err != nil {
			return nil, fmt.Errorf("take a snapshot of all replica sets: %w", err)
		}
		if !transport.Sleep(ctx, 2*maxSnapshotPause) {
			return nil, ctx.Err()
		}
	}
	return nil, fmt.Errorf("the replica sets did not all pause within %v; check kith cluster status for overloaded nodes", maxSnapshotPause)
}

// tryGlobalSnapshot runs both rounds once. The caller must close v, even after an error.
func (g *group) tryGlobalSnapshot(ctx context.Context, mark func(entity.ShardRange, uint64) error) (v *globalSnapshot, unchanged bool, err error) {
	ctx, stop := context.WithCancel(ctx)
	v = &globalSnapshot{sets: map[uint16]setSnapshot{}, stop: stop}
	id := membership.NewID()
	parts, err := g.snapshots.begin(id)
	for _, p := range parts {
		if p.Node != "" {
			v.shards = v.shards.With(p.Shards)
			v.sets[p.Shards.First] = setSnapshot{p, g, id}
		}
	}
	isMissing := func(r entity.ShardRange) bool { return v.sets[r.First].Shards != r }
	if err != nil || slices.ContainsFunc(v.shards.Ranges(), isMissing) { // This node may not know about a new set yet.
		return v, false, err
	}
	if mark != nil {
		_, err = sets.Each(v.shards.Ranges(), func(set uint16) (struct{}, error) { return struct{}{}, mark(v.sets[set].Shards, v.sets[set].Index) })
	}
	if errors.Is(err, ErrTooLate) {
		return v, false, nil
	} else if err != nil {
		return v, false, err
	}
	confirmed, err := sets.Each(v.shards.Ranges(), func(set uint16) (bool, error) { return g.snapshots.confirm(ctx, v.sets[set].Node, id) })
	go func() { // Exits when v is closed.
		for transport.Sleep(ctx, snapshotLease/4) {
			for _, s := range v.sets {
				_, _ = g.snapshots.read(ctx, s.Node, snapshotRead{id, &clusterpb.ReadRows{Limit: 1}}) // A later read reports a lost snapshot.
			}
		}
	}()
	return v, !slices.Contains(confirmed, false), err
}

// Close implements entity.Snapshot.
func (v *globalSnapshot) Close() error {
	v.stop()
	for _, s := range v.sets {
		_, _ = s.g.snapshots.release(s.g.Ctx, s.Node, s.id) // Otherwise the lease expires.
	}
	return nil
}

// Get implements entity.Reader.
func (v *globalSnapshot) Get(key []byte) ([]byte, bool, error) { return sets.GetByScan(v, key) }

// Scan implements entity.Reader.
func (v *globalSnapshot) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	return sets.ScanBySet(v.shards, lower, upper, reverse, yield, func(shards entity.ShardRange, from, to []byte, visit sets.RowVisitor) error {
		if shards.First == membership.NodeShard {
			shards.First = 0
		}
		return v.sets[shards.First].Scan(from, to, reverse, visit)
	})
}

// Get implements entity.Reader.
func (s setSnapshot) Get(key []byte) ([]byte, bool, error) { return sets.GetByScan(s, key) }

// Scan implements entity.Reader.
func (s setSnapshot) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	return sets.ScanPages(lower, upper, reverse, yield, func(req *clusterpb.ReadRows) (*clusterpb.ReadResult, error) {
		page, err := s.g.snapshots.read(s.g.Ctx, s.Node, snapshotRead{s.id, req})
		if err != nil {
			return nil, fmt.Errorf("read the snapshot on %s: %w", s.Node, err)
		}
		return page, nil
	})
}
