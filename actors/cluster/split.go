package cluster

import (
	"slices"
	"time"

	"kith.example/actors/cluster/raft"
	"kith.example/actors/entity"
)

// A split gives the upper half of a replica set's shards to learners that already have its store:
//  1. The leader stops its entities, and commits one entry. From that entry on, the set owns the lower half.
//  2. On applying the entry, the learners start a new Raft group that owns the upper half.
//  3. Once the new set has a leader, each set deletes the other's rows.
//
// The membership is the only state of a split, so any later leader finishes it.

// splitRecord describes the new set of an unfinished split. Both sets store it.
type splitRecord struct {
	Shards  entity.ShardRange `json:"shards"`
	Members []uint64          `json:"members"`
}

// isLeaving reports whether a learner belongs to the new set of an unfinished split. The old set keeps it as
// a member, because it may not have received the split's entry yet.
func (r *membership) isLeaving(id uint64) bool {
	return r.Split != nil && r.Split.Shards != r.Shards && slices.Contains(r.Split.Members, id)
}

// splitOnto returns the old set's membership after a split onto the given learners.
func (r *membership) splitOnto(ids []uint64) *membership {
	next := r.clone()
	next.Shards.End = (r.Shards.First + r.Shards.End) / 2
	next.Split = &splitRecord{entity.ShardRange{First: next.Shards.End, End: r.Shards.End}, ids}
	next.Sets = slices.DeleteFunc(slices.Clone(r.Sets), func(s setRecord) bool { return s.Shards == r.Shards })
	next.Sets = append(next.Sets, setRecord{next.Shards, next.Members}, setRecord{next.Split.Shards, next.ofNewSet().Members})
	return next
}

// ofNewSet returns the first membership of the new set, given that of the split's entry.
func (r *membership) ofNewSet() *membership {
	next := r.clone()
	next.Shards = r.Split.Shards
	next.Members = nil
	next.Moved = nil
	next.Invitations = nil
	for _, m := range r.Members {
		m.Voter = true
		if r.isLeaving(m.ID) {
			next.Members = append(next.Members, m)
		} else {
			next.Moved = append(next.Moved, m.ID)
		}
	}
	return next
}

// splitTimeout is how long Split waits for a committed split to finish.
const splitTimeout = time.Minute

// Split moves the upper half of a replica set's shards to a new set, and waits until both have deleted the
// other's rows. onto names as many caught-up learners of the set as it has voters. Uploaded files must be in
// storage that all nodes share. Once the split is committed, it finishes even if Split returns an error.
func (n *Node) Split(set uint16, onto []string) error {
	if set >= entity.Shards || n.Ownership().Map.RangeOf(set).First != set {
		return errSetNotFound.With(set)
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
		if time.Now().After(end) || !sleep(n.group.Load().ctx, checkInterval) {
			return errSplitUnfinished
		}
	}
	return nil
}

func (t *term) splitDone(half entity.ShardRange) (bool, error) {
	r := t.machine.membership.Load()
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
func (t *term) planSplit(onto []string) (*membership, error) {
	r := t.machine.membership.Load()
	onto = slices.Compact(slices.Sorted(slices.Values(onto)))
	switch voters := len(r.ids(true)); {
	case r.Split != nil:
		return nil, errSplitInProgress
	case r.Shards.End-r.Shards.First < 2:
		return nil, errSetHasOneShard
	case len(onto) != voters:
		return nil, errSplitNodeCount.With(voters)
	}
	var ids []uint64
	for _, name := range onto {
		m := r.byName(name)
		if m == nil || m.Voter {
			return nil, errNotALearner.With(name, r.Shards.First)
		}
		ids = append(ids, m.ID)
	}
	return r.splitOnto(ids), nil
}

// awaitLearners fails unless the learners are healthy, and apply the entries so far within livenessTimeout.
// The moved shards are unavailable for as long as the learners lag.
func (t *term) awaitLearners(ids []uint64) error {
	index := t.member.Status().Applied.Index
	present := t.probeMembers(ids)
	lags := func(id uint64) bool {
		h := t.heartbeatOf(id)
		return !present(id) || h == nil || !h.Ready || h.Unfit || h.Applied < index || t.comparison.hasDiffered(id)
	}
	for end := time.Now().Add(livenessTimeout); ; {
		switch i := slices.IndexFunc(ids, lags); {
		case i < 0:
			return nil
		case time.Now().After(end):
			return errLearnerNotReady.With(t.nameOf(ids[i]))
		case !sleep(t.ctx, pollInterval):
			return errNoLeader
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
		err = proposalError(t.propose(t.number, &entry{membership: next}))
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
	for _, p := range g.gateways.all() { // Their feeds continue on a node of the old set.
		if end := p.endStream.Load(); end != nil {
			(*end)()
		}
	}
}

// finishSplit removes the other set's nodes and rows, once the new set no longer depends on the old one.
func (t *term) finishSplit() error {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	r := t.machine.membership.Load()
	if r.Split == nil || r.Split.Shards != r.Shards && !t.newSetStarted(r.Split) {
		return nil
	}
	for _, m := range r.Members {
		if !r.isLeaving(m.ID) {
			continue
		}
		next := t.machine.membership.Load().without(m.ID)
		next.Removed = r.Removed
		next.Moved = append(next.Moved, m.ID)
		if err := t.change(m.ID, raft.Removed, next); err != nil {
			return err
		}
	}
	next := t.machine.membership.Load().clone()
	next.Split = nil
	return t.propose(t.number, &entry{membership: next, writes: next.Shards.DropOthers()})
}

// newSetStarted reports whether the new set has a leader, so that a majority of it has durably applied the
// split. It also waits for the other running learners, which would otherwise need a snapshot.
func (t *term) newSetStarted(split *splitRecord) bool {
	moved := map[uint64]bool{}
	led := false
	for _, h := range t.sets.heartbeats() {
		if h.Shards.First == split.Shards.First {
			moved[h.ID] = true
			led = led || h.Leader == h.ID
		}
	}
	return led && !slices.ContainsFunc(split.Members, func(id uint64) bool { return !moved[id] && t.alive(id) })
}
