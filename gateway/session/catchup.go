package session

import (
	"sync"
	"time"

	"kith.example/actors/entity"
	"kith.example/gateway/ratelimit"
	"kith.example/gateway/wire"
)

const (
	// maxPage is the maximum number of events per log read, about 20 KB of short messages. The page size
	// shrinks when a page does not fit in the send queue.
	maxPage = 64
	// retryAfter is the delay before retrying a read when the backend is overloaded.
	retryAfter = time.Second
)

// logRead is a backend read of channel positions or of a page of events. A session has at most one
// in flight.
type logRead struct {
	recheck []entity.Ref // channels whose positions to read; if nil, read a page of events
	ref     entity.Ref
	after   uint64
	head    uint64 // the channel's head when the read began
	limit   int
}

// nextRead returns the next read, if one is needed and possible now. The caller holds mu.
func (s *Session) nextRead() (r logRead, wanted bool) {
	if !s.behind || s.reading || s.state != connected || s.retryAt != 0 {
		return logRead{}, false
	}
	unconfirmed := 0
	ending := false
	for i := len(s.channels) - 1; i >= 0; i-- {
		switch c := &s.channels[i]; {
		case c.needsPosition():
			unconfirmed++
		case c.suspended || !c.ending || c.stage != stageKnown || c.lags():
		case c.ended > s.deliveredRevision(c.id.of(s.caller.Tenant)):
			ending = true // Keep the channel until its final event is published, or that event would re-add it.
		default:
			s.remove(c, unsubscribedLeft)
		}
	}
	if unconfirmed > 0 {
		s.reading = true
		return s.readPositions(unconfirmed), true
	}
	c := s.nextLagging()
	if c == nil {
		s.behind = ending
		return logRead{}, false
	}
	if s.out.room() <= 0 {
		return logRead{}, false // Retried after the next Flush.
	}
	if wait := s.hub.Requests.ChargeHidden(ratelimit.UserOf(s.caller), 0, s.hub.Now()); wait > 0 {
		s.pause(wait)
		return logRead{}, false
	}
	s.reading = true
	s.last = c.id
	return logRead{ref: s.ref(c), after: c.pos, head: c.head, limit: int(min(uint64(s.page), c.head-c.pos))}, true
}

func (s *Session) readPositions(unconfirmed int) logRead {
	refs := make([]entity.Ref, 0, unconfirmed)
	for i := range s.channels {
		if s.channels[i].needsPosition() {
			refs = append(refs, s.ref(&s.channels[i]))
		}
	}
	return logRead{recheck: refs}
}

// nextLagging returns the next lagging channel in round-robin order, or nil. The caller holds mu.
func (s *Session) nextLagging() *channel {
	from, known := s.search(s.last)
	if known {
		from++
	}
	for i := from; i < len(s.channels); i++ {
		if s.channels[i].needsReplay() {
			return &s.channels[i]
		}
	}
	if s.own.lags() {
		return &s.own
	}
	for i := range min(from, len(s.channels)) {
		if s.channels[i].needsReplay() {
			return &s.channels[i]
		}
	}
	return nil
}

// read submits r to the backend. The caller must not hold mu.
func (s *Session) read(r logRead) {
	if r.recheck != nil {
		s.hub.backend.Positions(s.caller, s.gone, r.recheck, s.onPositions)
		return
	}
	s.hub.backend.Replay(s.caller, s.gone, r.ref, r.after, r.limit, func(p entity.Page) { s.onReplay(r, p) })
}

// onPositions handles the result of a position read. It announces new channels and removes unreadable
// ones.
func (s *Session) onPositions(all []entity.Position) {
	defer s.hub.flush()
	defer s.recoverPanic()
	s.mu.Lock()
	defer s.unlock()
	stale := s.stale
	s.reading, s.stale = false, false
	if s.state != connected {
		return
	}
	if stale {
		defer s.recheckWatched()
	}
	for _, p := range all {
		c := s.find(p.Ref)
		switch {
		case isUnavailable(p.Err) && c != nil:
			s.suspend(c)
		case p.Err != nil && p.Err.Code.Temporary():
			s.pause(retryAfter)
		case c == nil || !c.needsPosition(): // The channel was removed during the read.
		case p.Err != nil:
			s.remove(c, unsubscribeCode(p))
		case s.checkAssumedPosition(c, p):
			s.applyPosition(c, p)
		default:
			s.remove(c, unsubscribedExpired)
		}
	}
}

// applyPosition updates a channel with a newly read position. The caller holds mu.
func (s *Session) applyPosition(c *channel, p entity.Position) {
	s.hub.epochs.put(p.Ref, p.Epoch)
	c.restorePosition(p.Head)
	if p.RoomAccess != nil && c.watched {
		s.hub.rooms.enter(p.Ref, s, p.RoomAccess) // Already in the room, so this only updates the block list.
	}
	if c.needsRecheck {
		if c.stage == stageUnannounced && c.head == 0 && (!p.PushToMembers || p.Ended) {
			s.forget(c) // The conversation is large and needs an explicit subscription, or the user has left.
			return
		}
		if c.pos == noPosition {
			c.pos = p.Since
		}
		c.noteEnd(p)
		c.needsRecheck = false
		c.ending = c.ending || p.Ended
		c.head = max(c.head, p.Head)
	}
	if c.stage == stageUnannounced {
		c.pos = max(c.pos, p.Floor-1)
		s.announce(c, p.Epoch)
	}
}

// noteEnd records that a channel ends. The event that ends it may not be published yet,
// because commits are readable before their events are published. The caller holds mu.
func (c *channel) noteEnd(p entity.Position) {
	if p.Ended {
		c.ended = max(c.ended, p.Revision)
	}
}

// pause makes the session wait before its next read. The caller holds mu.
func (s *Session) pause(wait time.Duration) {
	s.retryAt = s.hub.Now().Add(wait).UnixMilli()
	s.schedule()
}

// frames pools the Frames that encode replayed events. Live events use an eventEncoder.
var frames = sync.Pool{New: func() any { return new(wire.Frame) }}

// onReplay queues as many events from page as fit in the send queue.
func (s *Session) onReplay(r logRead, page entity.Page) {
	defer s.hub.flush()
	defer s.recoverPanic()
	if page.Err != nil {
		s.onReadError(r, page.Err)
		return
	}
	s.hub.metrics.pages.Inc()
	s.mu.Lock()
	room := s.out.room()
	s.mu.Unlock()

	// Encode without the lock, so that live delivery is not blocked. This is safe because only reads
	// advance a lagging channel's position.
	f := frames.Get().(*wire.Frame)
	b := getBuffer()
	name := s.hub.Registry.Channel(r.ref, s.caller.User)
	taken := 0
	for _, e := range page.Events {
		f.Reset(name, e)
		frame := f.For(s.dialect)
		if f.Unreadable() {
			s.hub.metrics.unreadable.Inc()
		}
		if taken > 0 && len(b.b)+len(frame) > room {
			break
		}
		b.b = append(b.b, frame...)
		taken++
	}
	s.queuePage(r, page, b.b, taken)
	frames.Put(f)
	b.release()
	s.hub.metrics.publications.Add(float64(taken))
}

// queuePage queues b, which contains the encoded page.Events[:taken].
func (s *Session) queuePage(r logRead, page entity.Page, b []byte, taken int) {
	s.mu.Lock()
	defer s.unlock()
	s.reading = false
	if c := s.readFor(r); c != nil {
		s.out.append(b, taken)
		s.advance(c, r, page, taken)
	}
	if page.Hidden > 0 {
		s.hub.Requests.ChargeHidden(ratelimit.UserOf(s.caller), page.Hidden, s.hub.Now())
	}
}

// readFor returns the channel that r was issued for, or nil if the result is obsolete. The caller holds
// mu.
func (s *Session) readFor(r logRead) *channel {
	c := s.find(r.ref)
	if s.state != connected || c == nil || c.pos != r.after {
		return nil
	}
	return c
}

// advance moves a channel past the queued events of a page. The caller holds mu.
func (s *Session) advance(c *channel, r logRead, page entity.Page, taken int) {
	if taken > 0 {
		c.pos = page.Events[taken-1].Seq
		c.used = s.nextActivity()
	}
	if taken < len(page.Events) {
		s.page = uint8(taken)
	} else {
		c.pos = max(c.pos, page.Through)
		s.page = uint8(min(2*int(s.page), maxPage))
	}
	if c.pos == r.after && c.head == r.head {
		// The remaining events are not visible to this user. Stop reading until the next event reveals the
		// gap again.
		c.head = c.pos
		s.hub.metrics.nothingToRead.Inc()
	}
	c.head = max(c.head, c.pos)
	switch {
	case c.id == 0:
		for _, e := range page.Events[:taken] {
			s.onUserEvent(e)
		}
	case taken > 0 && page.Events[taken-1].Revision != 0: // A Hole has no revision.
		s.tryCompact(c, page.Events[taken-1].Revision)
	}
}

// onReadError handles a failed page read by retrying, unsubscribing or disconnecting.
func (s *Session) onReadError(r logRead, err *entity.Error) {
	s.mu.Lock()
	defer s.unlock()
	s.reading = false
	c := s.readFor(r)
	switch {
	case c == nil:
	case c.id == 0 && err.Code == entity.Expired:
		s.end(ServerError, "missed events have expired; reconnect") // The new session starts at the head.
	case isUnavailable(err) && c.id != 0:
		s.suspend(c)
	case err.Code == entity.Overloaded, err.Code == entity.Exhausted, c.id == 0:
		// Always retry the user's own log, which a session cannot do without.
		s.pause(retryAfter)
	case err.Code == entity.Expired:
		s.remove(c, unsubscribedExpired)
	default:
		s.hub.metrics.channelsBroken.Inc()
		s.remove(c, unsubscribedBroken)
	}
}
