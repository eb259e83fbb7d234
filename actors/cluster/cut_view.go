package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"kith/actors/entity"
)

// maxCutAttempts limits the attempts to take a cut. Commits run for 2*maxCutPause between attempts.
const maxCutAttempts = 40

// A cutView reads each shard from its owner's snapshot, and the node rows from the first set's.
type cutView struct {
	shards entity.ShardMap
	sets   map[uint16]setSnapshot // by set ID
	stop   func()                 // stops renewing the leases
}

// A setSnapshot reads the whole store of one replica set, as of a cut.
type setSnapshot struct {
	cutPart
	g  *group
	id uint64
}

// ConsistentView returns all shards as of one instant. With several replica sets, it briefly pauses their
// commits, and fails if a set is unavailable or is being split. With one set, it is a local snapshot.
func (n *Node) ConsistentView(ctx context.Context) (entity.Snapshot, error) {
	if rows := n.wholeSnapshot(); rows != nil {
		return rows, nil
	}
	return n.group.Load().takeCut(ctx)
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

func (g *group) takeCut(ctx context.Context) (*cutView, error) {
	for range maxCutAttempts {
		v, unchanged, err := g.tryCut(ctx)
		if err == nil && unchanged {
			return v, nil
		}
		if err = errors.Join(err, v.Close()); err != nil {
			return nil, fmt.Errorf("take a snapshot of all replica sets: %w", err)
		}
		if !sleep(ctx, 2*maxCutPause) {
			return nil, ctx.Err()
		}
	}
	return nil, fmt.Errorf("the replica sets did not all pause within %v; check kith cluster status for overloaded nodes", maxCutPause)
}

// tryCut runs both rounds once. The caller must close v, even after an error.
func (g *group) tryCut(ctx context.Context) (v *cutView, unchanged bool, err error) {
	ctx, stop := context.WithCancel(ctx)
	v, id := &cutView{sets: map[uint16]setSnapshot{}, stop: stop}, newID()
	parts, err := g.cuts.begin(id)
	for _, p := range parts {
		if p.Node != "" {
			v.shards, v.sets[p.Shards.First] = v.shards.With(p.Shards), setSnapshot{p, g, id}
		}
	}
	isMissing := func(r entity.ShardRange) bool { return v.sets[r.First].Shards != r }
	if err != nil || slices.ContainsFunc(v.shards.Ranges(), isMissing) { // This node may not know about a new set yet.
		return v, false, err
	}
	confirmed, err := eachSet(v.shards.Ranges(), func(set uint16) (bool, error) { return g.cuts.confirm(ctx, v.sets[set].Node, id) })
	go func() { // Exits when v is closed.
		for sleep(ctx, cutLease/4) {
			for _, s := range v.sets {
				_, _ = g.cuts.read(ctx, s.Node, cutRead{ID: id}) // A later read reports a lost snapshot.
			}
		}
	}()
	return v, !slices.Contains(confirmed, false), err
}

// Close implements entity.Snapshot.
func (v *cutView) Close() error {
	v.stop()
	for _, s := range v.sets {
		_, _ = s.g.cuts.release(s.g.ctx, s.Node, s.id) // Otherwise the lease expires.
	}
	return nil
}

// Get implements entity.Reader.
func (v *cutView) Get(key []byte) ([]byte, bool, error) { return getByScan(v, key) }

// Scan implements entity.Reader.
func (v *cutView) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	return scanBySet(v.shards, lower, upper, reverse, yield, func(shards entity.ShardRange, from, to []byte, visit rowVisitor) error {
		if shards.First == nodeShard {
			shards.First = 0
		}
		return v.sets[shards.First].Scan(from, to, reverse, visit)
	})
}

// Get implements entity.Reader.
func (s setSnapshot) Get(key []byte) ([]byte, bool, error) { return getByScan(s, key) }

// Scan implements entity.Reader.
func (s setSnapshot) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	q := cutRead{ID: s.id, Lower: lower, Upper: upper, Reverse: reverse, Limit: firstPageRows}
	for ; ; q.Limit = min(pageGrowth*q.Limit, maxPageRows) {
		page, err := s.g.cuts.read(s.g.ctx, s.Node, q)
		if err != nil {
			return fmt.Errorf("read the snapshot on %s: %w", s.Node, err)
		}
		for i, key := range page.Keys {
			if !yield(key, page.Values[i]) {
				return nil
			}
		}
		if !page.More {
			return nil
		}
		if last := page.Keys[len(page.Keys)-1]; reverse {
			q.Upper = last
		} else {
			q.Lower = append(last, 0)
		}
	}
}
