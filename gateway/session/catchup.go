package session

import (
	"sync"
	"time"

	"kith/actors/entity"
	"kith/gateway/ratelimit"
	"kith/gateway/wire"
)

const (
	// maxPage is the maximum number of events that one read requests. 64 short messages are
	// about 20 KB. If messages are long, pages become shorter.
	maxPage = 64
	// retryAfter is how long a session waits before it reads again after an overload of the
	// backend.
	retryAfter = time.Second
)

// logRead is a backend read of channel positions or of a page of events. A session has at most one
// in flight.
type logRead struct {
	recheck []entity.Ref // read the positions of these channels; nil: read a page of events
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
	unconfirmed, ending := 0, false
	for i := len(s.channels) - 1; i >= 0; i-- {
		switch c := &s.channels[i]; {
		case c.needsPosition():
			unconfirmed++
		case !c.ending || c.stage != stageKnown || c.lags():
		case s.ended > s.hub.backend.Published():
			ending = true // The event that ends the channel is not published yet, and would add it again.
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
		return logRead{}, false // Flush tries again.
	}
	if wait := s.hub.Requests.ChargeHidden(ratelimit.UserOf(s.caller), 0, s.hub.Now()); wait > 0 {
		s.pause(wait)
		return logRead{}, false
	}
	s.reading, s.last = true, c.id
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

// nextLagging returns the next lagging channel, or nil. Each channel gets one page before
// any gets a second. The caller holds mu.
func (s *Session) nextLagging() *channel {
	from, known := s.search(s.last)
	if known {
		from++
	}
	for i := from; i < len(s.channels); i++ {
		if s.channels[i].lags() {
			return &s.channels[i]
		}
	}
	if s.own.lags() {
		return &s.own
	}
	for i := range min(from, len(s.channels)) {
		if s.channels[i].lags() {
			return &s.channels[i]
		}
	}
	return nil
}

// read starts a read. The caller does not hold mu.
func (s *Session) read(r logRead) {
	if r.recheck != nil {
		s.hub.backend.Positions(s.caller, s.gone, r.recheck, s.onPositions)
		return
	}
	s.hub.backend.Replay(s.caller, s.gone, r.ref, r.after, r.limit, func(p entity.Page) { s.onReplay(r, p) })
}

// onPositions handles the positions of unconfirmed channels. It announces new channels, and
// removes those that have ended.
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
		case p.Err != nil && p.Err.Code.Temporary():
			s.pause(retryAfter)
		case c == nil || !c.needsPosition(): // The channel has ended meanwhile.
		case p.Err == nil:
			s.applyPosition(c, p)
		default:
			s.remove(c, unsubscribeCode(p))
		}
	}
}

// applyPosition applies the position of a unconfirmed channel. The caller holds mu.
func (s *Session) applyPosition(c *channel, p entity.Position) {
	s.hub.epochs.put(p.Ref, p.Epoch)
	c.restorePosition(p.Head)
	if p.RoomAccess != nil && c.watched {
		s.hub.rooms.enter(p.Ref, s, p.RoomAccess) // They have their seat.
	}
	if c.needsRecheck {
		if c.stage == stageUnannounced && c.head == 0 && (!p.PushToMembers || p.Ended) {
			s.forget(c) // The conversation is large, so clients subscribe to it themselves, or the user has left again.
			return
		}
		if c.pos == noPosition {
			c.pos = p.Since
		}
		s.noteEnd(p)
		c.needsRecheck, c.ending, c.head = false, c.ending || p.Ended, max(c.head, p.Head)
	}
	if c.stage == stageUnannounced {
		c.pos = max(c.pos, p.Floor-1)
		s.announce(c, p.Epoch)
	}
}

// noteEnd records that a channel ends. The event that ends it may not be published yet,
// because commits are readable before their events are published. The caller holds mu.
func (s *Session) noteEnd(p entity.Position) {
	if p.Ended {
		s.ended = max(s.ended, p.Revision)
	}
}

// pause makes the session wait before its next read. The caller holds mu.
func (s *Session) pause(wait time.Duration) {
	s.retryAt = s.hub.Now().Add(wait).UnixMilli()
	s.schedule()
}

// frames are used to encode pages. The hub has its own frame for events that are published
// live.
var frames = sync.Pool{New: func() any { return new(wire.Frame) }}

// onReplay queues the events of a page for which there is room.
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

	// Only reads move the position of a lagging channel. So the page can be encoded
	// without the lock, and events that are published meanwhile do not have to wait.
	f, b := frames.Get().(*wire.Frame), getBuffer()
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

// queuePage queues the first events of a page. They are encoded in b.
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

// readFor returns the channel for which a page was read, or nil if it does not need the
// page any more. The caller holds mu.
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
		c.pos, c.used = page.Events[taken-1].Seq, s.nextActivity()
	}
	if taken < len(page.Events) {
		s.page = uint8(taken)
	} else {
		c.pos = max(c.pos, page.Through)
		s.page = uint8(min(2*int(s.page), maxPage))
	}
	if c.pos == r.after && c.head == r.head {
		// There is an event, but not for this user. The next event shows the gap and
		// causes another read.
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

// onReadError handles an error of a read.
func (s *Session) onReadError(r logRead, err *entity.Error) {
	s.mu.Lock()
	defer s.unlock()
	s.reading = false
	c := s.readFor(r)
	switch {
	case c == nil:
	case c.id == 0 && err.Code == entity.Expired:
		s.end(ServerError, "the events that you missed are no longer stored; connect again") // The new session begins at the head.
	case err.Code == entity.Overloaded, err.Code == entity.Exhausted, c.id == 0:
		// A session cannot continue without the user's own log.
		s.pause(retryAfter)
	case err.Code == entity.Expired:
		s.remove(c, unsubscribedExpired)
	default:
		s.hub.metrics.channelsBroken.Inc()
		s.remove(c, unsubscribedBroken)
	}
}
