package cluster

import (
	"slices"
	"time"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/sets"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
)

// A split gives the upper half of a replica set's shards to learners that already have its store:
//  1. The leader stops its entities, and commits one entry. From that entry on, the set owns the lower half.
//  2. On applying the entry, the learners start a new Raft group that owns the upper half.
//  3. Once the new set has a leader, each set deletes the other's rows.
//
// The membership is the only state of a split, so any later leader finishes it.

// splitTimeout is how long Split waits for a committed split to finish.
const splitTimeout = time.Minute

// Split moves the upper half of a replica set's shards to a new set, and waits until both have deleted the
// other's rows. onto names as many caught-up learners of the set as it has voters. Uploaded files must be in
// storage that all nodes share. Once the split is committed, it finishes even if Split returns an error.
func (n *Node) Split(set uint16, onto []string) error {
	if set >= entity.Shards || n.Ownership().Map.RangeOf(set).First != set {
		return transport.ErrSetNotFound.With(set)
	}
	halves, err := n.rpcs.split(set, onto)
	if err != nil {
		return err
	}
	unfinished := func(half entity.ShardRange) bool {
		done, _ := n.rpcs.splitDone(half.First, half) // The set may have no leader yet.
		return !done
	}
	for end := time.Now().Add(splitTimeout); slices.ContainsFunc(halves, unfinished); {
		if time.Now().After(end) || !transport.Sleep(n.group.Load().Ctx, sets.CheckInterval) {
			return errSplitUnfinished
		}
	}
	return nil
}

func (t *term) splitDone(half entity.ShardRange) (bool, error) {
	r := t.machine.Membership.Load()
	return r.Split == nil && r.Shards.First == half.First, nil
}

// splitRequest asks lead to commit a split once the term's entities have stopped.
type splitRequest struct {
	onto   []string
	result chan error
}

// split commits a split, and returns the shards of both sets.
func (t *term) split(onto []string) ([]entity.ShardRange, error) {
	next, err := t.planSplit(onto)
	if err == nil {
		err = t.awaitLearners(next.Split.Members)
	}
	if err != nil {
		return nil, err
	}
	req := &splitRequest{onto, make(chan error, 1)}
	if !t.splitRequest.CompareAndSwap(nil, req) {
		return nil, errSplitInProgress
	}
	t.stop()
	return []entity.ShardRange{next.Shards, next.Split.Shards}, <-req.result
}

// planSplit checks a split, and returns the membership for its entry.
func (t *term) planSplit(onto []string) (*membership.State, error) {
	r := t.machine.Membership.Load()
	onto = slices.Compact(slices.Sorted(slices.Values(onto)))
	switch voters := len(r.IDs(true)); {
	case r.Split != nil:
		return nil, errSplitInProgress
	case r.Shards.End-r.Shards.First < 2:
		return nil, errSetHasOneShard
	case len(onto) != voters:
		return nil, errSplitNodeCount.With(voters)
	}
	var ids []uint64
	for _, name := range onto {
		m := r.ByName(name)
		if m == nil || m.Voter {
			return nil, errNotALearner.With(name, r.Shards.First)
		}
		ids = append(ids, m.ID)
	}
	return r.SplitOnto(ids), nil
}

// awaitLearners fails unless the learners are healthy, and apply the entries so far within gossip.LivenessTimeout.
// The moved shards are unavailable for as long as the learners lag.
func (t *term) awaitLearners(ids []uint64) error {
	index := t.member.Status().Applied.Index
	present := t.peers.Probe(ids)
	lags := func(id uint64) bool {
		h := t.heartbeatOf(id)
		return !present(id) || h == nil || !h.Ready || h.Unfit || h.Applied < index || t.comparison.hasDiffered(id)
	}
	for end := time.Now().Add(gossip.LivenessTimeout); ; {
		switch i := slices.IndexFunc(ids, lags); {
		case i < 0:
			return nil
		case time.Now().After(end):
			return errLearnerNotReady.With(t.peers.NameOf(ids[i]))
		case !transport.Sleep(t.ctx, transport.PollInterval):
			return transport.ErrNoLeader
		}
	}
}

// commitRequestedSplit commits the split that stopped the term's entities, if there is one.
func (t *term) commitRequestedSplit() {
	req := t.splitRequest.Swap(&splitRequest{})
	if req == nil {
		return
	}
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	next, err := t.planSplit(req.onto)
	if err == nil {
		t.Log.Info("splitting the replica set", "keeps", next.Shards.String(), "moves", next.Split.Shards.String(), "onto", req.onto)
		err = proposalError(t.propose(t.number, &replica.Entry{Membership: next}))
	}
	req.result <- err
}

// splitApplied is called on every node of both sets when it has applied a split's entry.
func (g *group) splitApplied(before, after entity.ShardRange) {
	g.retainLog() // New feeds start at this entry.
	if before.First == after.First {
		return
	}
	g.Log.Info("joined a new replica set", "shards", after.String())
	g.feeds.CloseStreams() // They continue on a node of the old set.
}

// finishSplit removes the other set's nodes and rows, once the new set no longer depends on the old one.
func (t *term) finishSplit() error {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	r := t.machine.Membership.Load()
	if r.Split == nil || r.Split.Shards != r.Shards && !t.newSetStarted(r.Split) {
		return nil
	}
	for _, m := range r.Members {
		if !r.IsLeaving(m.ID) {
			continue
		}
		next := t.machine.Membership.Load().Without(m.ID)
		next.Removed = r.Removed
		next.Moved = append(next.Moved, m.ID)
		if err := t.change(m.ID, raft.Removed, next); err != nil {
			return err
		}
	}
	next := t.machine.Membership.Load().Clone()
	next.Split = nil
	return t.propose(t.number, &replica.Entry{Membership: next, Writes: next.Shards.DropOthers()})
}

// newSetStarted reports whether the new set has a leader, so that a majority of it has durably applied the
// split. It also waits for the other running learners, which would otherwise need a snapshot.
func (t *term) newSetStarted(split *membership.Split) bool {
	moved := map[uint64]bool{}
	led := false
	for _, h := range t.sets.Heartbeats() {
		if h.Shards.First == split.Shards.First {
			moved[h.ID] = true
			led = led || h.Leader == h.ID
		}
	}
	return led && !slices.ContainsFunc(split.Members, func(id uint64) bool { return !moved[id] && t.alive(id) })
}
