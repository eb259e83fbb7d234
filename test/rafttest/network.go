package rafttest

import (
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/cluster/raft"
)

// network holds the state of the simulated network. All times are virtual.
type network struct {
	blocked map[[2]uint64]time.Duration // end of the partition, by sender and receiver
	bad     time.Duration               // until this time, messages are dropped, delayed and duplicated
	arrives map[[2]uint64]time.Duration // arrival time of the last in-order message on each link
}

// Reaches reports whether the link from one member to another is currently up.
func (w *Sim) Reaches(from, to uint64) bool { return w.network.blocked[[2]uint64{from, to}] <= w.now }

// Latency returns a random one-way latency of 0.2 to 1.2 ms, typical of availability zones in one region.
func (w *Sim) Latency() time.Duration { return 200*time.Microsecond + w.RandDuration(time.Millisecond) }

func (w *Sim) block(from, to uint64, d time.Duration) {
	if w.network.blocked == nil {
		w.network.blocked = map[[2]uint64]time.Duration{}
	}
	w.network.blocked[[2]uint64{from, to}] = w.now + d
}

// send implements raft.Config.Send.
func (n *Node) send(m *raft.Message) {
	if n.ended {
		return
	}
	n.noteSent(m)
	bad := n.network.bad > n.now
	switch {
	case !n.Reaches(n.ID, m.GetTo()), bad && n.OneIn(6):
		n.Counts["messages lost"]++
		if n.OneIn(4) {
			n.After(n.Latency(), func() { n.Member.Unreachable(m.GetTo()) })
		}
		return
	case bad && n.OneIn(6):
		n.Counts["messages late"]++
		n.deliver(m, n.lateness())
		return
	case bad && n.OneIn(6):
		n.Counts["messages doubled"]++
		n.deliver(m, n.lateness())
	}
	if n.network.arrives == nil {
		n.network.arrives = map[[2]uint64]time.Duration{}
	}
	way := [2]uint64{n.ID, m.GetTo()}
	n.network.arrives[way] = max(n.network.arrives[way], n.now+n.Latency())
	n.deliver(m, n.network.arrives[way]-n.now)
}

// lateness returns a random message delay. It is usually long enough to reorder messages, and sometimes
// spans an election or a restart.
func (w *Sim) lateness() time.Duration {
	if w.OneIn(3) {
		return w.RandDuration(3 * time.Second)
	}
	return w.RandDuration(50 * time.Millisecond)
}

func (w *Sim) deliver(m *raft.Message, after time.Duration) {
	m = proto.CloneOf(m)
	w.After(after, func() {
		if to := w.Node(m.GetTo()); to != nil {
			to.After(0, func() { to.receive(m) })
		}
	})
}

func (n *Node) receive(m *raft.Message) {
	if begin := m.GetSnapshot().GetMetadata(); m.GetType() == pb.MsgSnap && begin.GetIndex() > n.offered.Index {
		n.offered = raft.EntryID{Index: begin.GetIndex(), Term: begin.GetTerm()}
	}
	n.Member.Step(0, m)
	n.Wake()
}
