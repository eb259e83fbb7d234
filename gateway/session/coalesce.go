package session

import (
	"sync"
	"time"
)

// Most of what a delivery costs is its write to the socket. So what goes to a crowd waits for a moment, and the
// events that follow it share its writes. Whatever else a session has to write meanwhile takes them along.

const (
	// heldFrom is how many sessions get an event at once. 64: writing to them takes a quarter of a millisecond.
	heldFrom = 64
	// heldFor is how long the others wait. 5 ms: about as long as writing to a thousand takes.
	heldFor = 5 * time.Millisecond
	// heldShare is the part of a queue's budget that may wait, so that waiting never fills it.
	heldShare = 8
)

// held has the sessions that have something to write, and have not told their connections.
type held struct {
	mu       sync.Mutex // guards sessions
	sessions []*Session
}

// delivered is unlock for deliver.
func (s *Session) delivered(crowded, wasEmpty bool) {
	if !crowded || s.state != connected || s.behind || s.out.pending() >= s.out.budget/heldShare {
		s.unlock()
		return
	}
	begins := wasEmpty && s.out.buf != nil
	s.mu.Unlock()
	if begins {
		s.hub.hold(s)
	}
}

// hold has a session flushed after heldFor at the latest.
func (h *Hub) hold(s *Session) {
	h.held.mu.Lock()
	h.held.sessions = append(h.held.sessions, s)
	first := len(h.held.sessions) == 1
	h.held.mu.Unlock()
	if first {
		h.After(heldFor, h.letGo)
	}
}

func (h *Hub) letGo() {
	h.held.mu.Lock()
	all := h.held.sessions
	h.held.sessions = nil
	h.held.mu.Unlock()
	for _, s := range all {
		s.letGo()
	}
	h.flush()
}

func (s *Session) letGo() {
	defer s.caught()
	s.mu.Lock()
	s.unlock()
}
