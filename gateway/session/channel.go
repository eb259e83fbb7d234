package session

import (
	"math"
	"slices"

	"github.com/centrifugal/protocol"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// A channel is a session's subscription to a log. It lags if pos < head.
type channel struct {
	id    logID
	pos   uint64 // the last seq that was queued, or that the client reports as received
	head  uint64 // the last seq known to exist for the user
	ended uint64 // the revision at which the channel was found to have ended, or 0
	used  uint32 // Session.clock at the last delivery, or on entering stageRequested

	stage stage
	// watched is true if the client subscribed explicitly. Clients can unsubscribe only from watched
	// channels.
	watched bool
	// ending is true if the user has left, so head is their final event. The client gets an unsubscribe
	// push once it has caught up.
	ending bool
	// needsRecheck is true if the user may have lost access. Rereading the position decides whether the
	// channel stays.
	needsRecheck bool
	// suspended is true if the last read found the log's replica set unavailable.
	suspended bool
}

// A stage is a channel's subscription state. Events are sent only in stageKnown. In other stages they just
// advance the head.
type stage uint8

const (
	stageKnown       stage = iota // the client knows about the subscription
	stageUnannounced              // the subscribe push is waiting for the log's epoch
	stageRequested                // the initial position is being read
)

// noPosition is a requested channel's position until an event addressed to the user arrives. Such an event
// proves that the user can read the log from that point.
const noPosition = math.MaxUint64

func (c *channel) lags() bool { return c.stage != stageRequested && c.pos < c.head }

// needsPosition reports whether the position of the channel has to be read.
func (c *channel) needsPosition() bool {
	return !c.suspended && (c.stage == stageUnannounced || c.stage == stageKnown && c.needsRecheck)
}

// needsReplay reports whether the channel's missed events have to be read.
func (c *channel) needsReplay() bool { return !c.suspended && c.lags() }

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

// add adds an unannounced channel and registers the session as its subscriber. The caller holds mu.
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
	c.head = 0
	c.stage = stageRequested
	return c
}

// makeRoom evicts the least recently active channels until n more fit, and reports whether it succeeded.
// The order is approximate: compact channels go first, even one that has just caught up.
// Watched and unwatched channels are limited separately, so opening a chat never evicts an automatic
// subscription. Channels in stageRequested are never evicted. The caller holds mu.
func (s *Session) makeRoom(n int, watched bool) bool {
	for {
		held := 0
		idle := -1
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

// remove deletes a channel, and sends an unsubscribe push if the client knows about it. It invalidates c.
// The caller holds mu.
func (s *Session) remove(c *channel, code uint32) {
	if c.stage == stageKnown {
		s.pushUnsubscribe(s.hub.Registry.Channel(s.ref(c), s.caller.User), code)
	}
	s.forget(c)
}

// forget deletes a channel without notifying the client. It invalidates c. The caller holds mu.
func (s *Session) forget(c *channel) {
	s.release(c)
	i, _ := s.search(c.id)
	s.channels = slices.Delete(s.channels, i, i+1)
	if len(s.channels) == 0 {
		s.channels = nil
	}
}

// forgetAll deletes all channels without notifying the client. The caller holds mu.
func (s *Session) forgetAll() {
	for i := range s.channels {
		s.release(&s.channels[i])
	}
	for _, cc := range s.compact {
		s.hub.subscribers.remove(cc.id().of(s.caller.Tenant), s)
	}
	s.channels = nil
	s.compact = nil
}

// release removes the session from the hub's subscriber and room indexes for c. The caller holds mu.
func (s *Session) release(c *channel) {
	if s.suspensions != nil {
		delete(s.suspensions.epochs, s.ref(c))
	}
	s.hub.subscribers.remove(s.ref(c), s)
	if c.watched {
		s.hub.rooms.leave(s.ref(c), s)
	}
}

// pushUnsubscribe queues an unsubscribe push. The caller holds mu.
func (s *Session) pushUnsubscribe(name string, code uint32) {
	s.push(&protocol.Push{Channel: name, Unsubscribe: &protocol.Unsubscribe{Code: code, Reason: unsubscribedReason[code]}})
}

// announce queues a subscribe push with the channel's position. The caller holds mu.
func (s *Session) announce(c *channel, epoch string) {
	c.stage = stageKnown
	subscribe := &protocol.Subscribe{Recoverable: true, Positioned: true, Epoch: epoch, Offset: c.pos}
	if s.lazy {
		subscribe = &protocol.Subscribe{Offset: c.pos} // A client would send a recoverable position when it reconnects.
	}
	s.push(&protocol.Push{Channel: s.hub.Registry.Channel(s.ref(c), s.caller.User), Subscribe: subscribe})
}

// maxConnectingChannels limits a session's channels during the few milliseconds of connecting, when
// eviction is disabled. After that, the lower max_channels policy limit applies.
const maxConnectingChannels = 1000

// deliver offers a live event or signal to the session, and reports whether it was queued. f is the
// event's frame, shared by all sessions. named is true if the audience lists this user explicitly.
func (s *Session) deliver(e *entity.Event, f *wire.Frame, named bool, u urgency) bool {
	defer s.recoverPanic()
	s.mu.Lock()
	defer s.unlockAfterDelivery(u)
	switch {
	case s.state != connecting && s.state != connected:
		return false
	case e.Seq == 0:
		return s.deliverSignal(e, f, named)
	default:
		return s.deliverEvent(e, f, named)
	}
}

// deliverSignal queues a signal, or drops it if the send queue is too full. A signal that is not addressed
// to the user requires an active subscription. The caller holds mu.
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
	if said, ok := e.Body.(*pb.RoomMessage); ok && !named && !s.hub.rooms.accepts(e.Ref, s.caller.Number, said.UserId) {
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

// deliverEvent queues an event if it is next in its channel and fits in the send queue. Otherwise the
// channel starts to lag, and the event is read from the log later. The caller holds mu.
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
		return false // The user has left. Only an event addressed to them shows that they rejoined.
	case c == nil:
		if !named || e.Ref.Kind == pb.Kind_USER {
			return false // Never subscribe to another user's log.
		}
		c = s.addForEvent(e)
		if c == nil {
			return false
		}
	}
	if c.stage == stageRequested && named && c.pos == noPosition {
		c.pos = e.Seq - 1
	}
	next := c.stage != stageRequested && !c.needsRecheck && !c.lags() && e.Seq == c.pos+1 && s.state == connected
	c.head = e.Seq
	c.ending = e.IsLastFor(s.caller.Number)
	sent := next && s.send(c, e, f)
	s.behind = s.behind || !sent || c.ending
	if sent && s.lazy {
		s.tryCompact(c, 0) // All earlier events have been published, because this one is live.
	}
	return sent
}

// addForEvent adds the channel for an event addressed to the user. If there are too many channels, it
// closes the session and returns nil. The caller holds mu.
func (s *Session) addForEvent(e *entity.Event) *channel {
	if len(s.channels) >= maxConnectingChannels {
		s.end(ServerError, "")
		return nil
	}
	if s.state == connected {
		s.makeRoom(1, false) // On failure, exceed the limit until pending position reads finish.
	}
	return s.add(e.Ref, e.Seq-1)
}

// send queues a channel's next event, announcing the channel first if necessary. It returns false if the
// queue is full or the announcement must wait for the epoch. The caller holds mu.
func (s *Session) send(c *channel, e *entity.Event, f *wire.Frame) bool {
	if c.stage == stageUnannounced {
		epoch, known := s.hub.epochs.get(e.Ref)
		if !known && !s.lazy {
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
	c.pos = e.Seq
	c.used = s.nextActivity()
	if c.id == 0 {
		s.onUserEvent(e)
	}
	return true
}

// onUserEvent updates subscriptions in response to an event in the user's own log. Joins and leaves have
// usually been handled already, through the conversation's own events. The caller holds mu.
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

// onJoined subscribes to a newly joined conversation, unless one of its events already did. Without a
// position in the channel, the client could not recover events after a disconnect. If the conversation
// turns out to be large, applyPosition removes the channel. The caller holds mu.
func (s *Session) onJoined(ref entity.Ref) {
	if s.lazy || s.find(ref) != nil || s.compactIndex(ref) >= 0 || len(s.channels) >= maxConnectingChannels {
		return
	}
	s.makeRoom(1, false)
	c := s.request(ref)
	c.stage = stageUnannounced
	c.needsRecheck = true
	s.behind = true
}

// onLeft schedules a recheck of a conversation that the user has left. The channel may still exist if its
// position was read before the leave was visible. It cannot simply be removed, because the user may have
// rejoined. The caller holds mu.
func (s *Session) onLeft(ref entity.Ref) {
	c := s.find(ref)
	if i := s.compactIndex(ref); i >= 0 {
		c = s.expandChannel(i)
	}
	if c != nil && !c.ending {
		c.needsRecheck, s.behind = true, true
	}
}
