package session

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// Who may watch the comments on a post is decided by other entities: the tribe, the author and the reader. So no event
// of that log ends the channel. Instead, whatever may have changed the answer makes the session recheck the channel: it
// passes no signals until its position has been read again, and ends if there is none.

// recheckEvery is the number of signals of a busy thread, one a second, after which a session checks its channel without
// a reason. That is for changes which name nobody, such as a tribe that is no longer public. Meanwhile the client
// learns only how many comments there are. Sessions take turns, so that 20,000 do not check at once.
// With 30, checking was more than half of what a busy thread costs (kith load tribe).
const recheckEvery = 120

// recheckBlocked lets somebody who was just blocked find out what they may still watch. Their own log says nothing.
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

// onSignal reacts to a signal that was passed to the session. The caller holds mu.
func (s *Session) onSignal(e *entity.Event, named bool) {
	switch e.Body.(type) {
	case *pb.AccessChanged:
		if named {
			s.recheckWatched()
		} else {
			s.recheck(s.find(e.Ref))
		}
	case *pb.Commented:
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
