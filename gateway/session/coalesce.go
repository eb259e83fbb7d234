package session

import (
	"sync"
	"time"
)

// Most of what a delivery costs is its write to the socket. So what goes to a crowd waits for a moment, and the
// events that follow it share its writes. Whatever else a session has to write meanwhile takes them along.

const (
	// coalesceThreshold is how many sessions get an event at once. 64: writing to them takes a quarter of a millisecond.
	coalesceThreshold = 64
	// coalesceDelay is how long the others wait. 5 ms: about as long as writing to a thousand takes.
	coalesceDelay = 5 * time.Millisecond
	// coalesceShare is the part of a queue's budget that may wait, so that waiting never fills it.
	coalesceShare = 8
)

// delayedFlushes lists the sessions whose flush is postponed so that several events share one
// write.
type delayedFlushes struct {
	mu       sync.Mutex // guards sessions
	sessions []*Session
}

// unlockAfterDelivery is unlock for deliver.
func (s *Session) unlockAfterDelivery(crowded, wasEmpty bool) {
	if !crowded || s.state != connected || s.behind || s.out.pending() >= s.out.budget/coalesceShare {
		s.unlock()
		return
	}
	begins := wasEmpty && s.out.buf != nil
	s.mu.Unlock()
	if begins {
		s.hub.delayFlush(s)
	}
}

// delayFlush has a session flushed after coalesceDelay at the latest.
func (h *Hub) delayFlush(s *Session) {
	h.delayed.mu.Lock()
	h.delayed.sessions = append(h.delayed.sessions, s)
	first := len(h.delayed.sessions) == 1
	h.delayed.mu.Unlock()
	if first {
		h.After(coalesceDelay, h.flushDelayed)
	}
}

func (h *Hub) flushDelayed() {
	h.delayed.mu.Lock()
	all := h.delayed.sessions
	h.delayed.sessions = nil
	h.delayed.mu.Unlock()
	for _, s := range all {
		s.flushDelayed()
	}
	h.flush()
}

func (s *Session) flushDelayed() {
	defer s.recoverPanic()
	s.mu.Lock()
	s.unlock()
}
