package session

import (
	"math"
	"slices"

	"github.com/centrifugal/protocol"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/wire"
)

// A channel is a log whose events the session receives. If pos < head, it lags.
type channel struct {
	id   logID
	pos  uint64 // the last seq that was queued, or that the client reports as received
	head uint64 // the last seq that the session has found for the user
	used uint32 // Session.clock when something was last sent; in stageRequested, when that stage began

	stage stage
	// watched means that the client subscribed to the channel with its own command. Then
	// the channel also ends when the client unsubscribes.
	watched bool
	// ending means that the user has left, so nothing comes after head. Once the channel
	// does not lag, the client gets an `unsubscribe` push.
	ending bool
	// needsRecheck means that the user may have left, because their own log says so. The
	// position has to be read to find out.
	needsRecheck bool
}

// A stage is the state of a channel. Before stageKnown, events only move the head.
type stage uint8

const (
	stageKnown       stage = iota // the client has it
	stageUnannounced              // the client does not have it yet; it is told once the epoch is loaded, before the first event
	stageRequested                // the channel was requested, and its position is being read
)

// noPosition is the position of a requested channel until an event names the user. From that
// event on, the user is certain to receive the log.
const noPosition = math.MaxUint64

func (c *channel) lags() bool { return c.stage != stageRequested && c.pos < c.head }

// needsPosition reports whether the position of the channel has to be read.
func (c *channel) needsPosition() bool {
	return c.stage == stageUnannounced || c.stage == stageKnown && c.needsRecheck
}

// find returns the channel of a log, or nil. The caller holds mu.
func (s *Session) find(ref entity.Ref) *channel {
	if ref.Kind == pb.Kind_USER {
		if ref.ID != s.caller.Number {
			return nil
		}
		return &s.own
	}
	i, ok := s.search(idOf(ref))
	if !ok {
		return nil
	}
	return &s.channels[i]
}

func (s *Session) search(id logID) (int, bool) {
	return slices.BinarySearchFunc(s.channels, id, func(c channel, id logID) int {
		switch {
		case c.id < id:
			return -1
		case c.id > id:
			return 1
		}
		return 0
	})
}

// ref returns the log of a channel. The caller holds mu.
func (s *Session) ref(c *channel) entity.Ref {
	if c.id == 0 {
		return s.caller.Ref()
	}
	return c.id.of(s.caller.Tenant)
}

// add adds a channel that the client does not have yet. From then on, the session also
// receives events that only go to watchers. The caller holds mu.
func (s *Session) add(ref entity.Ref, pos uint64) *channel {
	id := idOf(ref)
	i, _ := s.search(id)
	s.channels = slices.Insert(s.channels, i, channel{id: id, pos: pos, head: pos, used: s.nextActivity(), stage: stageUnannounced})
	s.hub.subscribers.add(ref, s)
	return &s.channels[i]
}

// request adds a channel whose position is about to be read. The caller holds mu.
func (s *Session) request(ref entity.Ref) *channel {
	c := s.add(ref, noPosition)
	c.head, c.stage = 0, stageRequested
	return c
}

// makeRoom removes the least recently active conversations until there is room for n more,
// and reports whether there is. Watched channels have a limit of their own, so that opening
// one removes none of the others. Channels whose position is being read are not removed.
// The caller holds mu.
func (s *Session) makeRoom(n int, watched bool) bool {
	for {
		held, idle := 0, -1
		for i := range s.channels {
			if s.channels[i].watched != watched {
				continue
			}
			held++
			// The difference is correct even if the clock has wrapped around.
			if s.channels[i].stage != stageRequested && (idle < 0 || s.clock-s.channels[i].used > s.clock-s.channels[idle].used) {
				idle = i
			}
		}
		if !watched {
			held += len(s.compact)
		}
		switch {
		case held+n <= entity.MaxChannels.Of(s.policy):
			return true
		case !watched && len(s.compact) > 0:
			s.remove(s.expandChannel(0), unsubscribedIdle)
		case idle < 0:
			return false
		default:
			s.remove(&s.channels[idle], unsubscribedIdle)
		}
		s.hub.metrics.channelsDropped.Inc()
	}
}

// nextActivity advances the session's activity clock and returns it.
func (s *Session) nextActivity() uint32 {
	s.clock++
	return s.clock
}

// remove ends a channel, and tells the client if it has the channel. The caller holds mu.
// c is invalid afterwards.
func (s *Session) remove(c *channel, code uint32) {
	if c.stage == stageKnown {
		s.pushUnsubscribe(s.hub.Registry.Channel(s.ref(c), s.caller.User), code)
	}
	s.forget(c)
}

// forget ends a channel without telling the client. The caller holds mu. c is invalid
// afterwards.
func (s *Session) forget(c *channel) {
	s.release(c)
	i, _ := s.search(c.id)
	s.channels = slices.Delete(s.channels, i, i+1)
	if len(s.channels) == 0 {
		s.channels = nil
	}
}

// forgetAll ends every channel without telling the client. The caller holds mu.
func (s *Session) forgetAll() {
	for i := range s.channels {
		s.release(&s.channels[i])
	}
	for _, cc := range s.compact {
		s.hub.subscribers.remove(cc.id().of(s.caller.Tenant), s)
	}
	s.channels, s.compact = nil, nil
}

// release takes the session out of the hub's indexes of a channel. The caller holds mu.
func (s *Session) release(c *channel) {
	s.hub.subscribers.remove(s.ref(c), s)
	if c.watched {
		s.hub.rooms.leave(s.ref(c), s)
	}
}

// pushUnsubscribe tells the client that a channel has ended. The caller holds mu.
func (s *Session) pushUnsubscribe(name string, code uint32) {
	s.push(&protocol.Push{Channel: name, Unsubscribe: &protocol.Unsubscribe{Code: code, Reason: unsubscribedReason[code]}})
}

// announce tells the client about a channel and its position. The caller holds mu.
func (s *Session) announce(c *channel, epoch string) {
	c.stage = stageKnown
	s.push(&protocol.Push{
		Channel:   s.hub.Registry.Channel(s.ref(c), s.caller.User),
		Subscribe: &protocol.Subscribe{Recoverable: true, Positioned: true, Epoch: epoch, Offset: c.pos},
	})
}

// maxConnectingChannels bounds the channels of a session that is connecting. This takes a few
// milliseconds, in which no channel is removed. For a connected session the limit is
// max_channels of the policy, which is lower.
const maxConnectingChannels = 1000

// deliver handles an event or signal that was just published. named means that it names
// this user, and does not only go to sessions that have the channel. f is its frame,
// shared with all other sessions. deliver reports whether f was queued. With crowded it may wait there: see coalesce.go.
func (s *Session) deliver(e *entity.Event, f *wire.Frame, named, crowded bool) bool {
	defer s.recoverPanic()
	s.mu.Lock()
	defer s.unlockAfterDelivery(crowded, s.out.buf == nil)
	switch {
	case s.state != connecting && s.state != connected:
		return false
	case e.Seq == 0:
		return s.deliverSignal(e, f, named)
	default:
		return s.deliverEvent(e, f, named)
	}
}

// deliverSignal queues a signal if there is room; a dropped signal is not sent later. A
// signal that does not name the user is only queued if the client has the channel. The
// caller holds mu.
func (s *Session) deliverSignal(e *entity.Event, f *wire.Frame, named bool) bool {
	if s.state != connected {
		return false
	}
	defer s.onSignal(e, named)
	if changed, ok := e.Body.(*pb.RoomStatusChanged); ok && !s.onRoomStatus(e.Ref, changed) {
		return false
	}
	if c := s.find(e.Ref); !named && s.compactIndex(e.Ref) < 0 && (c == nil || c.stage != stageKnown || c.ending || c.needsRecheck) {
		return false
	}
	frame := f.For(s.dialect)
	if !s.out.acceptsByPriority(e, len(frame)) {
		s.hub.metrics.signalsDropped.Inc()
		return false
	}
	s.out.append(frame, 1)
	return true
}

// deliverEvent queues an event if it is the next one of its channel. If it is not, or if
// there is no room, the channel lags. The caller holds mu.
func (s *Session) deliverEvent(e *entity.Event, f *wire.Frame, named bool) bool {
	c := s.find(e.Ref)
	if i := s.compactIndex(e.Ref); i >= 0 {
		if s.deliverCompact(i, e, f) {
			return true
		}
		c = s.expandChannel(i)
	}
	if c != nil {
		c.restorePositionBefore(e.Seq)
	}
	switch {
	case c != nil && e.Seq <= c.head:
		return false
	case c != nil && c.ending && !named:
		return false // The user has left. Only an event that names them means that they are back.
	case c == nil:
		if !named || e.Ref.Kind == pb.Kind_USER {
			return false // The session has no channels for the logs of other users.
		}
		if c = s.addForEvent(e); c == nil {
			return false
		}
	}
	if c.stage == stageRequested && named && c.pos == noPosition {
		c.pos = e.Seq - 1
	}
	next := c.stage != stageRequested && !c.needsRecheck && !c.lags() && e.Seq == c.pos+1 && s.state == connected
	c.head, c.ending = e.Seq, e.IsLastFor(s.caller.Number)
	sent := next && s.send(c, e, f)
	s.behind = s.behind || !sent || c.ending
	return sent
}

// addForEvent adds the channel of an event that names the user. It ends the session if there are
// too many channels. The caller holds mu.
func (s *Session) addForEvent(e *entity.Event) *channel {
	if len(s.channels) >= maxConnectingChannels {
		s.end(ServerError, "")
		return nil
	}
	if s.state == connected {
		s.makeRoom(1, false) // If there is no room, the limit is exceeded until some positions are read.
	}
	return s.add(e.Ref, e.Seq-1)
}

// send queues the next event of a channel if there is room, and if the client has the
// channel or can be told about it now. The caller holds mu.
func (s *Session) send(c *channel, e *entity.Event, f *wire.Frame) bool {
	if c.stage == stageUnannounced {
		epoch, known := s.hub.epochs.get(e.Ref)
		if !known {
			return false
		}
		s.announce(c, epoch)
	}
	frame := f.For(s.dialect)
	if !s.out.acceptsEvent(len(frame)) {
		if s.out.stalled() {
			s.end(Slow, "")
		}
		return false
	}
	s.out.append(frame, 1)
	c.pos, c.used = e.Seq, s.nextActivity()
	if c.id == 0 {
		s.onUserEvent(e)
	}
	return true
}

// onUserEvent reacts to an event of the user's own log. Usually an event of the conversation
// itself has already said that the user joined or left. The caller holds mu.
func (s *Session) onUserEvent(e *entity.Event) {
	switch body := e.Body.(type) {
	case *pb.DialogJoined:
		s.onJoined(entity.Conversation(s.caller.Tenant, body.ConversationId))
	case *pb.DialogLeft:
		s.onLeft(entity.Conversation(s.caller.Tenant, body.ConversationId))
		s.recheckWatched()
	case *pb.PersonBlocked, *pb.PersonUnblocked, *pb.FriendChanged, *pb.AgeChanged:
		s.recheckWatched()
	}
}

// onJoined adds the channel of a conversation that has had no event since the user
// joined. Without the channel, the client would miss the events that come while it is
// disconnected. If the conversation is large, the channel is removed again when its
// position is read. The caller holds mu.
func (s *Session) onJoined(ref entity.Ref) {
	if s.find(ref) != nil || s.compactIndex(ref) >= 0 || len(s.channels) >= maxConnectingChannels {
		return
	}
	s.makeRoom(1, false)
	c := s.request(ref)
	c.stage, c.needsRecheck, s.behind = stageUnannounced, true, true
}

// onLeft handles an event that says that the user has left a conversation. The session
// may still have the channel, if it read the position before the position showed that the
// user left. The user may also be back already, so the position has to be read again. The
// caller holds mu.
func (s *Session) onLeft(ref entity.Ref) {
	c := s.find(ref)
	if i := s.compactIndex(ref); i >= 0 {
		c = s.expandChannel(i)
	}
	if c != nil && !c.ending {
		c.needsRecheck, s.behind = true, true
	}
}
