package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/health"
	"kith.example/actors/cluster/membership"
)

// setStatusTimeout allows another set to probe its members.
const setStatusTimeout = gossip.LivenessTimeout + 500*time.Millisecond

// setStatuses returns the status of all sets in ascending order, and the index of this node's set. If asks is
// set, each set probes its members.
func (g *group) setStatuses(asks bool) (all []health.SetStatus, own int) {
	r := g.machine.Membership.Load()
	records := slices.DeleteFunc(slices.Clone(r.Sets), func(s membership.Set) bool { return s.Shards == r.Shards })
	slices.SortFunc(records, func(a, b membership.Set) int { return int(a.Shards.First) - int(b.Shards.First) })
	all = make([]health.SetStatus, len(records))
	var asking sync.WaitGroup
	for i, record := range records {
		all[i] = g.otherSetStatus(record, r.Sets)
		if asks && all[i].Spare >= 0 {
			asking.Go(func() { g.askSetStatus(&all[i]) }) // Exits within setStatusTimeout.
		}
	}
	s := g.ownSetStatus(r, asks)
	asking.Wait()
	own, _ = slices.BinarySearchFunc(all, s, func(a, b health.SetStatus) int { return int(a.ID) - int(b.ID) })
	return slices.Insert(all, own, s), own
}

func (g *group) ownSetStatus(r *membership.State, asks bool) health.SetStatus {
	running := g.alive
	newest := uint64(0)
	if asks {
		running = g.peers.Probe(append(r.IDs(true), r.IDs(false)...))
	}
	for _, m := range r.Members {
		if p := g.heartbeatOf(m.ID); p != nil {
			newest = max(newest, p.Applied)
		}
	}
	s := health.SetStatus{Spare: r.QuorumMargin(running), Splitting: r.Split != nil}
	leader := g.member.Status().Leader
	for _, m := range r.Members {
		if !r.IsLeaving(m.ID) {
			s.Nodes = append(s.Nodes, g.statusOf(m, running(m.ID), leader, newest))
		}
	}
	s.Summarize(r.Shards)
	return s
}

// otherSetStatus derives the status of another set from the heartbeats of its nodes.
func (g *group) otherSetStatus(record membership.Set, all []membership.Set) health.SetStatus {
	live := map[uint64]*gossip.Heartbeat{}
	newest := &gossip.Heartbeat{Members: record.Members}
	leader := &gossip.Heartbeat{}
	for _, h := range g.sets.Heartbeats() {
		if h.Shards.First != record.Shards.First {
			continue
		}
		live[h.ID] = h
		if h.Applied > newest.Applied {
			newest = h
		}
		if h.Leader == h.ID && h.Term > leader.Term {
			leader = h
		}
	}
	r := membership.State{Members: newest.Members}
	s := health.SetStatus{Nodes: []health.NodeStatus{}, Spare: r.QuorumMargin(func(id uint64) bool { return live[id] != nil })}
	for _, m := range r.Members {
		if slices.ContainsFunc(all, func(other membership.Set) bool {
			return other.Shards.First > record.Shards.First && slices.ContainsFunc(other.Members, func(o membership.Member) bool { return o.ID == m.ID })
		}) { // The set keeps the nodes of its other half as learners until a split is finished.
			s.Splitting = true
			continue
		}
		n := health.NewNodeStatus(m, live[m.ID] != nil, leader.ID)
		if n.Running {
			n.AddHeartbeat(live[m.ID], newest.Applied)
		}
		s.Nodes = append(s.Nodes, n)
	}
	s.Summarize(record.Shards)
	return s
}

// askSetStatus replaces s with the set's own report. If the set does not answer, one of its nodes has probably
// just failed, so no other node can be spared.
func (g *group) askSetStatus(s *health.SetStatus) {
	ctx, cancel := context.WithTimeout(g.Ctx, setStatusTimeout)
	defer cancel()
	reported, err := callSet(ctx, g, s.ID, reportStatusMethod, struct{}{})
	if err == nil && reported.Shards == s.Shards {
		*s = reported
	} else {
		s.Spare = 0
	}
}

// reportSetStatus answers askSetStatus.
func (n *Node) reportSetStatus(struct{}) (health.SetStatus, error) {
	g := n.group.Load()
	if g == nil {
		return health.SetStatus{}, errNodeStarting
	}
	return g.ownSetStatus(g.machine.Membership.Load(), true), nil
}
