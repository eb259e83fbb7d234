package raft

import (
	"cmp"

	"go.etcd.io/raft/v3"
)

// A splitVote is an election in which several members have asked for votes at the same moment, as happens in one of a hundred.
// If none wins, raft lets all wait for another half a second to a second. Here the best of them asks again soon. Shorter
// times for all candidates would not do: with slow disks, no election would ever end.
type splitVote struct {
	term   uint64
	beaten bool // a rival has a longer log, or the same one and a lower id
	ticks  int  // since this member has heard of the first rival
}

// splitVoteTicks is how long a rival has to win. 100 to 150 ms: a vote takes two fsyncs.
const splitVoteTicks = 3

// noteCandidate is called with each request for a vote, before raft gets it.
func (m *Member) noteCandidate(asks *Message) {
	now := m.node.BasicStatus()
	if now.RaftState != raft.StateCandidate || asks.GetTerm() != now.GetTerm() {
		return
	}
	if m.splitVote.term != now.GetTerm() {
		m.splitVote = splitVote{term: now.GetTerm()}
	}
	own := m.log.Last()
	if cmp.Or(cmp.Compare(asks.GetLogTerm(), own.Term), cmp.Compare(asks.GetIndex(), own.Index), cmp.Compare(m.cfg.ID, asks.GetFrom())) > 0 {
		m.splitVote.beaten = true
	}
}

func (m *Member) tickSplitVote() {
	if m.splitVote.term != m.status.Term || m.splitVote.beaten {
		return
	}
	if m.splitVote.ticks++; m.splitVote.ticks == splitVoteTicks && m.node.BasicStatus().RaftState == raft.StateCandidate {
		_ = m.node.Campaign() // If it cannot, it does after the usual time.
	}
}
