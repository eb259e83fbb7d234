package raft

import (
	"cmp"

	"go.etcd.io/raft/v3"
)

// splitVote tracks an election with several simultaneous candidates, about one in a hundred. If
// none wins, etcd's Raft waits another 0.5 to 1 s; here the best candidate retries sooner. Shorter
// timeouts for all candidates would keep elections from finishing on slow disks.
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
