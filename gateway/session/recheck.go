package session

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Access to a post's comments depends on other entities: the tribe, the author and the reader. The
// thread's own log therefore has no event for a loss of access. Instead, any change that might affect
// access triggers a recheck. The session drops the channel's signals until it has reread the position, and
// unsubscribes if access is denied.

// recheckEvery is the interval, in seconds, at which a session rechecks access to a busy thread. This
// catches changes that notify no specific user, such as a tribe becoming private. Until then, the client
// learns only the comment count. Rechecks are staggered by user to spread the load. At 30 seconds, they
// made up over half of a busy thread's cost (kith load tribe).
const recheckEvery = 120

// recheckBlocked rechecks the subscriptions of a user who was just blocked, since the block does not
// appear in that user's own log.
func (h *Hub) recheckBlocked(e *entity.Event) {
	blocked, ok := e.Body.(*pb.PersonBlocked)
	if !ok {
		return
	}
	for _, s := range h.sessions(userKey{e.Ref.Tenant, entity.UserNumber(e.Ref.Tenant, blocked.UserId)}) {
		s.recheckAll()
	}
}

func (s *Session) recheckAll() {
	defer s.recoverPanic()
	s.mu.Lock()
	defer s.unlock()
	s.recheckWatched()
}

// recheckWatched rechecks all channels to which the client has subscribed. The caller holds mu.
func (s *Session) recheckWatched() {
	for i := range s.channels {
		s.recheck(&s.channels[i])
	}
}

// onSignal triggers the access rechecks that a signal calls for. The caller holds mu.
func (s *Session) onSignal(e *entity.Event, named bool) {
	switch body := e.Body.(type) {
	case *pb.AccessChanged:
		if named {
			s.recheckWatched()
		} else {
			s.recheck(s.find(e.Ref))
		}
	case *pb.Commented:
		// A thread publishes no events. Reading them from its log checks the user's access each time.
		if c := s.find(e.Ref); c != nil && c.watched && !c.ending && body.Head > c.head {
			c.head = body.Head
			s.behind = true
		}
		if (uint64(e.At)/1000+s.caller.Number)%recheckEvery == 0 {
			s.recheck(s.find(e.Ref))
		}
	}
}

// recheck makes the session read the position of a watched channel again. c may be nil. The caller holds mu.
func (s *Session) recheck(c *channel) {
	if c != nil && c.watched && !c.ending {
		c.needsRecheck, s.behind = true, true
		s.stale = s.stale || s.reading
	}
}
