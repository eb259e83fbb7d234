package raft

import (
	"crypto/rand"
	"encoding/binary"

	"go.etcd.io/raft/v3"
)

// readQueue batches linearizable reads. One ReadIndex request serves all waiting readers; the
// leader confirms its leadership with a majority before it answers.
type readQueue struct {
	waiting  []func(bool) // reads that arrived after the current request was sent
	asking   []func(bool)
	first    uint64 // number of the first request for the reads in asking
	number   uint64 // number of the latest request; starts at random, so responses from before a restart are ignored
	ticks    int    // ticks since the first request
	answered []confirmedReads
}

type confirmedReads struct {
	index uint64
	all   []func(bool)
	ticks int
}

const (
	// readRetryTicks is the interval at which an unanswered ReadIndex request is resent.
	readRetryTicks = 4
	// maxReadTicks is the read timeout. Its 5 seconds allow for several elections.
	maxReadTicks = 100
)

func newReadQueue() readQueue {
	var b [8]byte
	_, _ = rand.Read(b[:]) // rand.Read never fails.
	return readQueue{number: binary.BigEndian.Uint64(b[:]) >> 1}
}

// ReadIndex calls done(true) once this member has applied every entry that was committed before the call.
// It calls done(false) if that cannot be confirmed within 5 seconds.
func (m *Member) ReadIndex(done func(sure bool)) {
	m.mu.Lock()
	defer m.unlock()
	m.reads.waiting = append(m.reads.waiting, done)
	switch {
	case m.ended:
		m.failReads()
	case m.reads.asking == nil:
		m.requestReadIndex()
	}
}

// requestReadIndex sends one ReadIndex request for all waiting reads.
func (m *Member) requestReadIndex() {
	r := &m.reads
	r.asking = r.waiting
	r.waiting = nil
	r.first = r.number + 1
	r.ticks = 0
	m.retryReadIndex()
}

func (m *Member) retryReadIndex() {
	if r := &m.reads; r.asking != nil && m.status.Leader != 0 {
		r.number++
		m.node.ReadIndex(encodeUint64s(r.number))
	}
}

func (m *Member) handleReadState(answer raft.ReadState) {
	r := &m.reads
	if r.asking == nil || len(answer.RequestCtx) != 8 || uint64At(answer.RequestCtx, 0) < r.first || uint64At(answer.RequestCtx, 0) > r.number {
		return
	}
	r.answered = append(r.answered, confirmedReads{answer.Index, r.asking, r.ticks})
	m.releaseReads()
	m.requestReadIndex()
}

func (m *Member) releaseReads() {
	for r := &m.reads; len(r.answered) > 0 && r.answered[0].index <= m.status.Applied.Index; r.answered = r.answered[1:] {
		m.completeReads(r.answered[0].all, true)
	}
}

func (m *Member) tickReads() {
	r := &m.reads
	for i := range r.answered {
		r.answered[i].ticks++
	}
	for ; len(r.answered) > 0 && r.answered[0].ticks > maxReadTicks; r.answered = r.answered[1:] {
		m.completeReads(r.answered[0].all, false)
	}
	r.ticks++
	switch {
	case r.asking == nil:
	case r.ticks > maxReadTicks:
		m.completeReads(r.asking, false)
		m.requestReadIndex()
	case r.ticks%readRetryTicks == 0: // Newer reads may join the retry if responses to earlier requests are ignored.
		if r.waiting != nil && m.status.Leader == 0 {
			r.asking = append(r.asking, r.waiting...)
			r.waiting = nil
			r.first = r.number + 1
		}
		m.retryReadIndex()
	}
}

func (m *Member) failReads() {
	r := &m.reads
	for _, a := range r.answered {
		m.completeReads(a.all, false)
	}
	m.completeReads(append(r.asking, r.waiting...), false)
	r.waiting = nil
	r.asking = nil
	r.answered = nil
}

func (m *Member) completeReads(all []func(bool), sure bool) {
	m.callbacks = append(m.callbacks, func() {
		for _, done := range all {
			done(sure)
		}
	})
}
