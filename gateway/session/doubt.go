package session

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// Who may watch the comments on a post is decided by other entities: the tribe, the author and the reader. So no event
// of that log ends the channel. Instead, whatever may have changed the answer makes the session doubt the channel: it
// passes no signals until its position has been read again, and ends if there is none.

// doubtBlocked lets somebody who was just blocked find out what they may still watch. Their own log says nothing.
func (h *Hub) doubtBlocked(e *entity.Event) {
	blocked, ok := e.Body.(*pb.PersonBlocked)
	if !ok {
		return
	}
	for _, s := range h.sessions(userKey{e.Ref.Tenant, entity.UserNumber(e.Ref.Tenant, blocked.UserId)}) {
		s.doubtAll()
	}
}

func (s *Session) doubtAll() {
	defer s.caught()
	s.mu.Lock()
	defer s.unlock()
	s.doubtWatched()
}

// doubtWatched doubts all channels to which the client has subscribed. The caller holds mu.
func (s *Session) doubtWatched() {
	for i := range s.channels {
		s.doubt(&s.channels[i])
	}
}

// heedSignal reacts to a signal that was passed to the session. The caller holds mu.
func (s *Session) heedSignal(e *entity.Event, named bool) {
	if _, changed := e.Body.(*pb.AccessChanged); changed && named {
		s.doubtWatched()
	} else if changed {
		s.doubt(s.find(e.Ref))
	}
}

// doubt makes the session read the position of a watched channel again. c may be nil. The caller holds mu.
func (s *Session) doubt(c *channel) {
	if c != nil && c.watched && !c.ending {
		c.doubted, s.behind, s.outdated = true, true, s.outdated || s.reading
	}
}
