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
	beaten bool // another candidate has a newer log, or an equal log and a lower ID
	ticks  int  // ticks since the first competing vote request
}

// splitVoteTicks is how long the best candidate waits before it retries. The 100 to 150 ms allow for the
// two fsyncs of a vote.
const splitVoteTicks = 3

// noteCandidate inspects a vote request for a split vote. Call it before passing the request to Raft.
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
	m.splitVote.ticks++
	if m.splitVote.ticks == splitVoteTicks && m.node.BasicStatus().RaftState == raft.StateCandidate {
		_ = m.node.Campaign() // On failure, the election timeout triggers a retry.
	}
}
