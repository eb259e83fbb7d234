package raft

import (
	"crypto/rand"
	"encoding/binary"

	"go.etcd.io/raft/v3"

	"kith/actors/mutant"
)

// reads are those who wait until this member has everything that was committed before they came. It asks the leader how
// much that is, once for all who wait, and the leader asks a majority whether it still leads.
type reads struct {
	waiting  []func(bool) // have come since the last question
	asking   []func(bool)
	first    uint64 // the number of the first question for them
	number   uint64 // of the last question; begins anywhere, so that answers from before a restart do not count
	ticks    int    // since the first one
	answered []answeredReads
}

type answeredReads struct {
	index uint64
	all   []func(bool)
	ticks int
}

const (
	// askAgainTicks is when a question counts as lost.
	askAgainTicks = 4
	// maxReadTicks is how long a read waits. 5 s: several elections.
	maxReadTicks = 100
)

func newReads() reads {
	var b [8]byte
	_, _ = rand.Read(b[:]) // It never fails.
	return reads{number: binary.BigEndian.Uint64(b[:]) >> 1}
}

// ReadIndex calls done with true when this member has applied everything that was committed before the call, on
// any member. It calls it with false if that is not certain after five seconds.
func (m *Member) ReadIndex(done func(sure bool)) {
	m.mu.Lock()
	defer m.unlock()
	m.reads.waiting = append(m.reads.waiting, done)
	switch {
	case m.ended:
		m.failReads()
	case m.cfg.Mutant.Is(mutant.UnconfirmedRead):
		m.tell(m.reads.waiting, true)
		m.reads.waiting = nil
	case m.reads.asking == nil:
		m.ask()
	}
}

// ask begins a question for those who wait.
func (m *Member) ask() {
	r := &m.reads
	r.asking, r.waiting, r.first, r.ticks = r.waiting, nil, r.number+1, 0
	m.askAgain()
}

func (m *Member) askAgain() {
	if r := &m.reads; r.asking != nil && m.status.Leader != 0 {
		r.number++
		m.node.ReadIndex(words(r.number))
	}
}

func (m *Member) answered(answer raft.ReadState) {
	r := &m.reads
	if r.asking == nil || len(answer.RequestCtx) != 8 || word(answer.RequestCtx, 0) < r.first || word(answer.RequestCtx, 0) > r.number {
		return
	}
	r.answered = append(r.answered, answeredReads{answer.Index, r.asking, r.ticks})
	m.releaseReads()
	m.ask()
}

func (m *Member) releaseReads() {
	for r := &m.reads; len(r.answered) > 0 && r.answered[0].index <= m.status.Applied.Index; r.answered = r.answered[1:] {
		m.tell(r.answered[0].all, true)
	}
}

func (m *Member) tickReads() {
	r := &m.reads
	for i := range r.answered {
		r.answered[i].ticks++
	}
	for ; len(r.answered) > 0 && r.answered[0].ticks > maxReadTicks; r.answered = r.answered[1:] {
		m.tell(r.answered[0].all, false)
	}
	switch r.ticks++; {
	case r.asking == nil:
	case r.ticks > maxReadTicks:
		m.tell(r.asking, false)
		m.ask()
	case r.ticks%askAgainTicks == 0: // Those who have come since can share it, if earlier answers no longer count.
		if r.waiting != nil && m.status.Leader == 0 {
			r.asking, r.waiting, r.first = append(r.asking, r.waiting...), nil, r.number+1
		}
		m.askAgain()
	}
}

func (m *Member) failReads() {
	r := &m.reads
	for _, a := range r.answered {
		m.tell(a.all, false)
	}
	m.tell(append(r.asking, r.waiting...), false)
	r.waiting, r.asking, r.answered = nil, nil, nil
}

func (m *Member) tell(all []func(bool), sure bool) {
	m.then = append(m.then, func() {
		for _, done := range all {
			done(sure)
		}
	})
}
