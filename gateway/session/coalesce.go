package session

import (
	"sync"
	"time"

	"kith.example/actors/pb"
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

	// In a conversation with more than promptTypingMembers, a typing indicator waits for the session's next
	// write, or for the first Tick after typingDelay. In kith load day, such indicators outnumber message
	// deliveries. Sending them only to users who have the chat open would need a new request in every client.
	promptTypingMembers = 16
	typingDelay         = time.Second
)

// urgency says how soon a queued frame must be written.
type urgency uint8

const (
	flushNow        urgency = iota
	flushSoon               // within coalesceDelay
	flushEventually         // after typingDelay
)

// urgency returns the urgency of the event for its next recipient.
func (p *publication) urgency() urgency {
	switch _, isTyping := p.Body.(*pb.Typed); {
	case isTyping && len(p.Audience.Users) > promptTypingMembers:
		return flushEventually
	case p.recipients >= coalesceThreshold && p.hub.After != nil:
		return flushSoon
	}
	return flushNow
}

// delayedFlushes lists the sessions whose flush is postponed so that several events share one
// write.
type delayedFlushes struct {
	mu       sync.Mutex // guards sessions
	sessions []*Session
}

// unlockAfterDelivery is like unlock, but delays the flush as far as u allows.
func (s *Session) unlockAfterDelivery(u urgency) {
	if u == flushNow || s.out.buf == nil || s.state != connected || s.behind || s.out.pending() >= s.out.budget/coalesceShare {
		s.unlock()
		return
	}
	if u == flushEventually && !s.out.notified && !s.out.delayed {
		s.out.postponed = int32(len(s.out.buf.b))
		if s.out.flushBy == 0 {
			s.out.flushBy = s.hub.Now().Add(typingDelay).UnixMilli()
			s.schedule()
		}
	}
	begins := u == flushSoon && !s.out.delayed && !s.out.notified
	s.out.delayed = s.out.delayed || begins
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
