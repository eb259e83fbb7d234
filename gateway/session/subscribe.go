package session

import (
	"strings"

	"github.com/centrifugal/protocol"

	"kith/actors/entity"
	"kith/actors/pb"
)

// A client watches a conversation by subscribing to its channel. This is the only way to
// receive a conversation that is too large to name its members in events. It works like
// connecting, but for one channel: the session first adds the channel and then reads its
// position, so that no event is lost in between.

// subscribe handles a subscribe command.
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

// beginWatch adds the channel, or refuses the command. The ticket is the channel's field
// used. With it, watch recognizes the channel after its position was read.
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

// watchable returns the log of a channel, or refuses the command.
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

// failWatch refuses a subscribe command. The text is the same whether the user may not
// read the conversation, has left it, or it does not exist. The caller holds mu.
func (s *Session) failWatch(id uint32) {
	s.fail(id, errSubscriptionDenied)
}

// requestAgain requests a channel that the server has already given to the client,
// possibly without telling it yet. This happens if a client watched a conversation while
// it was large, and reconnects when it is small: the server may subscribe the client
// before its own subscribe command arrives. Only the client's own subscription continues
// where it was disconnected. It also happens if a conversation has just become large, and
// with SDKs that ignore channels which the server adds later. The caller holds mu.
func (s *Session) requestAgain(c *channel) {
	if c.stage == stageKnown {
		s.pushUnsubscribe(s.hub.Registry.Channel(s.ref(c), s.caller.User), unsubscribedMoved)
		c.pos = noPosition
	} // In other stages the event after pos has named the user, so pos is correct.
	c.stage, c.used = stageRequested, s.nextActivity()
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

// failUnsubscribed refuses a subscribe command that the client has revoked. The caller holds mu.
func (s *Session) failUnsubscribed(id uint32) {
	s.failAs(id, entity.Conflict.Wire(), true, errSubscriptionCanceled)
}

// unsubscribe ends a subscription that the client began. For other channels it succeeds
// without an effect: after an error, SDKs would drop the connection, and a client cannot
// leave a channel that the server subscribed it to. The caller holds mu.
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
