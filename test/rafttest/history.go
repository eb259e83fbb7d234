package rafttest

import (
	"bytes"
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"kith.example/actors/cluster/raft"
	"kith.example/storage"
)

// history records the actions of all members, for checking Raft's safety properties.
type history struct {
	entries []raft.Entry         // applied entries, starting at raft.First
	leaders map[uint64]uint64    // by term
	votes   map[[2]uint64]uint64 // by term and voter
	members Members              // as of the last entry
	changed uint64               // index of the last membership change
}

func newHistory(members Members) history {
	return history{entries: []raft.Entry{{EntryID: raft.First}}, leaders: map[uint64]uint64{}, votes: map[[2]uint64]uint64{}, members: members}
}

// Last returns the last entry that any member has applied.
func (w *Sim) Last() raft.EntryID { return w.history.entries[len(w.history.entries)-1].EntryID }

func (n *Node) noteApplied(e raft.Entry) {
	h := &n.history
	if e.Index != n.applied+1 {
		n.Fail("node %d applies entry %d after %d", n.ID, e.Index, n.applied)
		return
	}
	n.applied++
	if e.Index > n.Last().Index {
		n.Tracef("node %d is the first to apply %v, of %d bytes", n.ID, e.EntryID, len(e.Data))
		n.Counts["entries"]++
		h.entries = append(h.entries, raft.Entry{EntryID: e.EntryID, Data: e.Data})
	}
	if first := h.entries[e.Index-raft.First.Index]; first.Term != e.Term || !bytes.Equal(first.Data, e.Data) {
		n.Fail("node %d applies %v, where another entry was applied before: %v", n.ID, e.EntryID, first.EntryID)
	}
}

// noteMembers records any membership change made by the entry at index.
func (n *Node) noteMembers(index uint64) error {
	h := &n.history
	if index < n.Last().Index || n.change.term == 0 {
		return nil
	}
	_, members, err := n.app.Read(n.DB)
	if !slices.Equal(members.Voters, h.members.Voters) || !slices.Equal(members.Learners, h.members.Learners) {
		n.Tracef("the members are %+v", members)
		n.Counts["membership changes"]++
		h.members = members
		h.changed = index
	}
	return err
}

func (n *Node) noteStatus(s raft.Status) {
	if s.Leader == 0 {
		return
	}
	switch known := n.history.leaders[s.Term]; known {
	case 0:
		n.Tracef("node %d leads in term %d", s.Leader, s.Term)
		n.Counts["leaders"]++
		n.history.leaders[s.Term] = s.Leader
	case s.Leader:
	default:
		n.Fail("term %d has two leaders: %d and %d", s.Term, known, s.Leader)
	}
}

// noteSent checks that a member never votes twice in a term or returns to an earlier term after a restart.
func (n *Node) noteSent(m *raft.Message) {
	kind := m.GetType()
	if kind == pb.MsgPreVote && m.GetTerm() <= n.promisedBefore {
		n.Fail("node %d campaigned for term %d, but had reached term %d before its restart", n.ID, m.GetTerm(), n.promisedBefore)
	}
	if kind != pb.MsgVoteResp && kind != pb.MsgAppResp || m.GetReject() || kind == pb.MsgAppResp && m.GetIndex() == 0 {
		return
	}
	n.server.promised = max(n.server.promised, m.GetTerm())
	if m.GetTerm() < n.promisedBefore {
		n.Fail("node %d responded in term %d, but had reached term %d before its restart", n.ID, m.GetTerm(), n.promisedBefore)
	}
	if kind != pb.MsgVoteResp {
		return
	}
	vote := [2]uint64{m.GetTerm(), n.ID}
	if earlier := n.history.votes[vote]; earlier != 0 && earlier != m.GetTo() {
		n.Fail("node %d votes for %d and for %d in term %d", n.ID, earlier, m.GetTo(), m.GetTerm())
	}
	n.history.votes[vote] = m.GetTo()
	if n.faultsActive && n.OneIn(10) {
		n.Counts["faults"]++
		n.After(0, func() { n.CutPower(n.Latency()) })
	}
}

// Settle runs until done returns true and all members have applied every entry, and then checks that their
// stores are identical.
func (w *Sim) Settle(what string, done func() bool) {
	if !w.Await(what, done) || !w.Await("all members have applied every entry", w.converged) {
		return
	}
	leader := w.Leader()
	want, err := rowsOf(leader.DB)
	for _, id := range w.history.members.all() {
		got, gotErr := rowsOf(w.Node(id).DB)
		if w.Check(err) && w.Check(gotErr) && !slices.Equal(got, want) {
			same := 0
			for same < min(len(got), len(want)) && got[same] == want[same] {
				same++
			}
			w.Fail("the rows of node %d differ from those of node %d: %s and %s", id, leader.ID, append(got, "none")[same], append(want, "none")[same])
		}
	}
}

func (w *Sim) converged() bool {
	leader := w.Leader()
	return leader != nil && leader.log.Last() == w.Last() && !slices.ContainsFunc(w.history.members.all(), func(id uint64) bool {
		n := w.Node(id)
		return n == nil || n.Member.Status().Applied != w.Last() || n.Member.Status().Leader != leader.ID
	})
}

func (m Members) all() []uint64 { return slices.Concat(m.Voters, m.Learners) }

func rowsOf(db *storage.DB) (rows []string, err error) {
	err = db.Scan(nil, nil, false, func(key, val []byte) bool {
		rows = append(rows, fmt.Sprintf("%x=%x", key, val))
		return true
	})
	return rows, err
}
