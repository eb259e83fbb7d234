package session

import (
	"sync"
	"time"
)

// Socket writes dominate the cost of delivery. When an event fans out to many sessions, their flushes are
// briefly delayed so that subsequent events share the same write. Any other flush in the meantime also
// sends the delayed events.

const (
	// coalesceThreshold is the number of recipients per event that are flushed without delay. Writing to
	// them takes about 0.25 ms.
	coalesceThreshold = 64
	// coalesceDelay is the flush delay for recipients beyond coalesceThreshold. It is roughly the time
	// needed to write to 1,000 sockets.
	coalesceDelay = 5 * time.Millisecond
	// coalesceShare limits delayed data to 1/coalesceShare of the send queue, so that coalescing never
	// fills the queue.
	coalesceShare = 8
)

// delayedFlushes lists the sessions whose flush is postponed so that several events share one
// write.
type delayedFlushes struct {
	mu       sync.Mutex // guards sessions
	sessions []*Session
}

// unlockAfterDelivery is like unlock, but may delay the flush if crowded is true.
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

// delayFlush schedules a flush of s within coalesceDelay.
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
