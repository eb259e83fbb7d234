package rafttest

import (
	"slices"
	"time"

	"kith.example/actors/cluster/raft"
)

// faults lists the faults that the simulation injects. Each heals within a few simulated seconds. do
// reports whether the fault could be injected.
var faults = []struct {
	name   string
	weight int
	do     func(*Node) bool
}{
	{"power cuts", 3, func(n *Node) bool {
		n.CutPower(n.downtime())
		return true
	}},
	{"power cuts", 2, func(n *Node) bool {
		n.crashOnSync = true
		return true
	}},
	{"cluster-wide power cuts", 1, func(n *Node) bool {
		n.CutAllPower()
		return true
	}},
	{"partitions", 4, func(n *Node) bool { return n.partition(true, true) }},
	{"one-way partitions", 1, func(n *Node) bool { return n.partition(true, false) }},
	{"one-way partitions", 1, func(n *Node) bool { return n.partition(false, true) }},
	{"broken links", 1, (*Node).breakLink},
	{"bad networks", 3, func(n *Node) bool {
		n.network.bad = n.now + n.duration()
		return true
	}},
	{"slow disks", 2, func(n *Node) bool {
		n.slow = n.now + n.duration()
		return true
	}},
	{"frozen nodes", 2, func(n *Node) bool {
		n.frozen = n.now + n.duration()
		return true
	}},
	{"trims", 3, (*Node).trimAll},
	{"hand-overs", 3, func(n *Node) bool {
		defer n.Wake()
		return n.Member.TransferLeadership()
	}},
	{"joins and removals", 3, (*Node).changeMembers},
	{"lost disks", 2, (*Node).loseDiskAtWorstTime},
}

// StartFaults injects random faults until StopFaults is called.
func (w *Sim) StartFaults() {
	w.faultsActive = true
	w.After(w.RandDuration(time.Second), w.injectFault)
	w.After(0, w.manageMembers)
}

// StopFaults stops injecting faults. Faults in progress heal on their own.
func (w *Sim) StopFaults() {
	w.faultsActive = false
	for _, n := range w.Nodes() {
		n.crashOnSync = false
	}
}

// FaultsActive reports whether faults are being injected.
func (w *Sim) FaultsActive() bool { return w.faultsActive }

func (w *Sim) injectFault() {
	if !w.faultsActive {
		return
	}
	w.After(w.RandDuration(1200*time.Millisecond), w.injectFault)
	n := w.Leader()
	if all := w.Nodes(); len(all) == 0 {
		return
	} else if n == nil || w.OneIn(2) {
		n = all[w.Rand.IntN(len(all))]
	}
	sum := 0
	for _, f := range faults {
		sum += f.weight
	}
	i := 0
	for draw := w.Rand.IntN(sum); draw >= faults[i].weight; i++ {
		draw -= faults[i].weight
	}
	if faults[i].do(n) {
		w.Tracef("%s: node %d", faults[i].name, n.ID)
		w.Counts[faults[i].name]++
		w.Counts["faults"]++
	}
}

func (w *Sim) duration() time.Duration { return w.RandDuration(3 * time.Second) }

func (w *Sim) downtime() time.Duration {
	if w.OneIn(3) {
		return w.Latency()
	}
	return w.duration()
}

// CutAllPower cuts the power to all nodes for up to a second.
func (w *Sim) CutAllPower() {
	for _, n := range w.Nodes() {
		n.CutPower(w.RandDuration(time.Second))
	}
}

// partition isolates n, and sometimes a second node, from the rest of the group. out and in select the
// directions to block.
func (n *Node) partition(out, in bool) bool {
	d := n.duration()
	side := []uint64{n.ID}
	if n.OneIn(3) {
		side = append(side, n.anyID())
	}
	for _, id := range side {
		for _, other := range n.servers {
			if out && !slices.Contains(side, other.id) {
				n.block(id, other.id, d)
			}
			if in && !slices.Contains(side, other.id) {
				n.block(other.id, id, d)
			}
		}
	}
	return true
}

func (w *Sim) anyID() uint64 {
	all := w.history.members.all()
	return all[w.Rand.IntN(len(all))]
}

// breakLink disconnects n from one random member. Both can still reach the rest of the group.
func (n *Node) breakLink() bool {
	other := n.anyID()
	d := n.duration()
	n.block(n.ID, other, d)
	n.block(other, n.ID, d)
	return other != n.ID
}

func (n *Node) trimAll() bool {
	for _, other := range n.Nodes() {
		other.Member.Trim(other.applied - n.Rand.Uint64N(min(other.applied, 4)))
		other.Wake()
	}
	return true
}

// loseDiskAtWorstTime destroys a follower's disk while only that follower and the leader have the latest
// entries. It may then cut the leader's power as well.
func (n *Node) loseDiskAtWorstTime() bool {
	leader := n.Leader()
	w := n.Sim
	if leader == nil || leader == n || !w.canSpare(n) {
		return false
	}
	const lag = 200 * time.Millisecond
	late := n.anyID()
	w.block(leader.ID, late, lag)
	w.After(lag, func() {
		if !w.faultsActive || !n.Running() || !w.canSpare(n) {
			return
		}
		w.loseDisk(n)
		if leader.Running() && w.OneIn(2) {
			leader.CutPower(w.duration())
		}
	})
	return true
}

// canSpare reports whether the group can lose n. All other members must be running and must have applied
// the latest membership change.
func (w *Sim) canSpare(n *Node) bool {
	members := w.history.members
	return len(members.Voters) >= 3 && w.changeIsOver() && !slices.ContainsFunc(members.all(), func(id uint64) bool {
		other := w.Node(id)
		return other == nil || other != n && (other.applied < w.history.changed || other.server.rows.syncing)
	})
}

func (w *Sim) loseDisk(n *Node) {
	w.Tracef("node %d loses its disk", n.ID)
	s := n.server
	n.end()
	if !w.EmptyReturns {
		s.retired = true
		return
	}
	s.rows = w.first.clone()
	s.log = NewDisk()
	s.promised = 0
	w.After(w.Latency(), func() { w.start(s) })
}

// change tracks the most recently proposed membership change.
type change struct {
	term uint64 // zero if no change was proposed
	over bool   // known to be applied or rejected
}

func (w *Sim) changeIsOver() bool {
	return w.change.term == 0 || w.change.over || w.Last().Term > w.change.term
}

// changeMembers adds or removes a member.
func (n *Node) changeMembers() bool {
	members := n.history.members
	if slices.ContainsFunc(members.all(), n.isRetired) {
		return false
	}
	if size := len(members.all()); size < 3 || size < 5 && n.OneIn(2) {
		return n.join()
	}
	return n.assign(n.ID, raft.Removed)
}

func (w *Sim) isRetired(id uint64) bool { return w.servers[id-1].retired }

func (w *Sim) join() bool {
	if !w.assign(uint64(len(w.servers)+1), raft.Learner) {
		return false
	}
	w.newServer(nil).retired = true // Cleared once the node is a member.
	return true
}

// manageMembers periodically adds, promotes and removes members, as an operator and the leader would.
func (w *Sim) manageMembers() {
	w.After(100*time.Millisecond, w.manageMembers)
	members := w.history.members
	for _, s := range w.servers {
		switch is := slices.Contains(members.all(), s.id); {
		case is && s.rows == nil:
			s.retired = false
			s.rows = NewDisk()
			s.needs = w.history.changed
			w.start(s)
		case !is && s.node != nil && w.OneIn(10): // Let a removed node disrupt the group for a while.
			s.retired = true
			s.node.end()
		}
	}
	lost := slices.IndexFunc(members.all(), w.isRetired)
	switch {
	case lost >= 0:
		w.assign(members.all()[lost], raft.Removed)
	case !w.faultsActive:
	case len(members.Learners) > 0 && w.Node(members.Learners[0]) != nil && w.OneIn(5):
		w.assign(members.Learners[0], raft.Voter)
	case len(members.all()) < 3 && w.OneIn(5):
		w.join()
	}
}

// assign makes the leader propose a new role for member id. It reports whether the change was proposed.
func (w *Sim) assign(id uint64, role raft.Role) bool {
	leader := w.Leader()
	if leader == nil || leader.ID == id || leader.frozen > w.now {
		return false
	}
	term := leader.Member.Status().Term
	if term < w.change.term || term == w.change.term && !w.change.over || leader.applied < w.history.changed {
		return false
	}
	without := func(ids []uint64) []uint64 {
		return slices.DeleteFunc(slices.Clone(ids), func(other uint64) bool { return other == id })
	}
	next := Members{without(w.history.members.Voters), without(w.history.members.Learners)}
	switch role {
	case raft.Voter:
		next.Voters = append(next.Voters, id)
	case raft.Learner:
		next.Learners = append(next.Learners, id)
	}
	w.Tracef("node %d proposes the members %+v", leader.ID, next)
	w.change = change{term: term}
	leader.Member.ProposeRoleChange(term, id, role, w.app.Encode(next), func(err error) {
		if w.change.term == term && err != raft.ErrLost {
			w.change.over = true
		}
	})
	leader.Wake()
	return true
}
