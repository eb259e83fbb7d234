package session

import (
	"strings"

	"github.com/centrifugal/protocol"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A client watches a conversation by subscribing to its channel explicitly, which is the only way to
// receive a large conversation's events. As when connecting, the session adds the channel before reading
// its position, so that no event is lost in between.

func (s *Session) subscribe(id uint32, req *protocol.SubscribeRequest) {
	if s.hub.cards.method != nil && strings.HasPrefix(req.Channel, personChannel) {
		s.subscribePerson(id, req)
		return
	}
	ref, ticket, ok := s.beginWatch(id, req)
	if !ok {
		return
	}
	s.hub.backend.Positions(s.caller, s.gone, []entity.Ref{ref}, func(all []entity.Position) {
		defer s.hub.flush()
		defer s.recoverPanic()
		s.watch(id, req, all[0], ticket)
	})
}

// beginWatch adds the channel for a subscribe command, or replies with an error. ticket is the value of
// channel.used, which lets watch detect that the channel was replaced during the position read.
func (s *Session) beginWatch(id uint32, req *protocol.SubscribeRequest) (ref entity.Ref, ticket uint32, ok bool) {
	s.mu.Lock()
	defer s.unlock()
	if s.state == closed {
		return ref, 0, false
	}
	if ref, ok = s.watchable(id, req.Channel); !ok {
		return ref, 0, false
	}
	c := s.find(ref)
	if i := s.compactIndex(ref); i >= 0 {
		c = s.expandChannel(i)
	}
	switch {
	case c == nil:
		if !s.makeRoom(1, true) {
			s.failAs(id, codeLimit, true, errTooManyPendingSubscriptions)
			return ref, 0, false
		}
		c = s.request(ref)
	case c.watched:
		s.failAs(id, codeSubscribed, false, errAlreadySubscribed)
		return ref, 0, false
	default:
		s.requestAgain(c)
	}
	c.watched = true
	return ref, c.used, true
}

// watchable resolves a channel name for a subscribe command, or replies with an error.
func (s *Session) watchable(id uint32, name string) (ref entity.Ref, ok bool) {
	ref, ok = s.hub.parseChannel(name, s.caller)
	switch {
	case ok && ref != s.caller.Ref():
		return ref, true
	case ok:
		s.failAs(id, codeSubscribed, false, errAlreadySubscribed)
	case ref.Kind != pb.Kind_KIND_UNSPECIFIED && ref.Kind != pb.Kind_USER: // The reply must not show whether the log exists.
		s.failWatch(id)
	default:
		s.failAs(id, codeUnknownChannel, false, errUnknownChannel)
	}
	return ref, false
}

// failWatch rejects a subscribe command, using the same error for inaccessible and nonexistent
// conversations. The caller holds mu.
func (s *Session) failWatch(id uint32) {
	s.fail(id, errSubscriptionDenied)
}

// requestAgain replaces a server-side subscription with the client's explicit one, which carries the
// position to recover from. The caller holds mu. Both subscriptions can exist when:
//   - a watched conversation became small while the client was offline, and the server subscribed first;
//   - a conversation has just become large;
//   - the SDK ignores server-side subscriptions added after connecting.
func (s *Session) requestAgain(c *channel) {
	if c.stage == stageKnown {
		s.pushUnsubscribe(s.hub.Registry.Channel(s.ref(c), s.caller.User), unsubscribedMoved)
		c.pos = noPosition
	} // In other stages, pos was set by an event addressed to the user and remains valid.
	c.stage = stageRequested
	c.used = s.nextActivity()
}

// watch answers a subscribe command once the position is read.
func (s *Session) watch(id uint32, req *protocol.SubscribeRequest, p entity.Position, ticket uint32) {
	s.mu.Lock()
	defer s.unlock()
	if s.state == closed {
		return
	}
	c := s.find(p.Ref)
	if c == nil || c.stage != stageRequested || c.used != ticket {
		s.failUnsubscribed(id)
		return
	}
	if p.RoomAccess != nil && !s.hub.rooms.enter(p.Ref, s, p.RoomAccess) {
		s.forget(c)
		s.failAs(id, codeLimit, false, errRoomAtCapacity)
		return
	}
	result := s.setPosition(p, req)
	switch {
	case result != nil:
		s.hub.metrics.watched.Inc()
		s.reply(&protocol.Reply{Id: id, Subscribe: result})
	case p.Err != nil && p.Err.Code != entity.NotFound:
		s.fail(id, p.Err)
	default:
		s.failWatch(id)
	}
}

// failUnsubscribed rejects a pending subscribe command that the client has canceled. The caller holds mu.
func (s *Session) failUnsubscribed(id uint32) {
	s.failAs(id, entity.Conflict.Wire(), true, errSubscriptionCanceled)
}

// unsubscribe ends an explicit subscription. Clients cannot end server-side subscriptions, but the command
// still succeeds, because SDKs drop the connection on an error. The caller holds mu.
func (s *Session) unsubscribe(id uint32, name string) {
	if user, ok := strings.CutPrefix(name, personChannel); ok {
		for _, waits := range s.hub.cards.unfollow(s, user) {
			s.failUnsubscribed(waits)
		}
	} else if ref, ok := s.hub.parseChannel(name, s.caller); ok {
		if c := s.find(ref); c != nil && c.watched {
			s.forget(c)
		}
	}
	s.reply(&protocol.Reply{Id: id, Unsubscribe: &protocol.UnsubscribeResult{}})
}
