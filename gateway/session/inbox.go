package session

import (
	"sync"
	"sync/atomic"

	"kith.example/actors/entity"
	"kith.example/gateway/wire"
)

// An Inbox passes events and the replies to commands from the publishing goroutine to one event loop, in order. The
// loop encodes them and fills its sessions' send queues, so that fan-out uses all cores (kith load day).
// It is safe for concurrent use.
//
// The publishing goroutine still finds the sessions. With an index in each loop, every commit would wake every loop,
// and every loop would look up every member.
type Inbox struct {
	length atomic.Int32 // of queued.deliveries

	mu             sync.Mutex // guards the fields below
	queued         deliveryBatch
	oldestDraining uint64 // deliveryBatch.oldest of the batch that Drain is delivering

	draining sync.Mutex // held by Drain; guards the fields below
	spare    []delivery
	encoder  eventEncoder
}

// An InboxConn is a Conn whose event loop has an Inbox. The publishing goroutine serves all other connections itself.
type InboxConn interface {
	// Inbox returns the loop's inbox. The loop must drain it after Flusher.Flush and after Session.Receive.
	Inbox() *Inbox
}

// maxInboxLength limits an inbox to 2 MB, plus its events. If a loop falls further behind, the publisher drains its inbox.
const maxInboxLength = 64 << 10

type deliveryBatch struct {
	deliveries []delivery
	oldest     uint64 // the lowest revision of its events, or 0 if there are none
}

// A delivery is an event for one session, or a function that queues a reply.
type delivery struct {
	session *Session
	event   *publication
	reply   func()
	named   bool // the event's audience lists the session's user
	urgency urgency
}

// NewInbox returns the inbox for a new event loop.
func (h *Hub) NewInbox() *Inbox {
	h.inboxesMu.Lock()
	defer h.inboxesMu.Unlock()
	in := new(Inbox)
	h.inboxes = append(h.inboxes, in)
	return in
}

// drainInboxes returns when the sessions have received everything that was published so far.
func (h *Hub) drainInboxes() {
	h.inboxesMu.Lock()
	all := h.inboxes
	h.inboxesMu.Unlock()
	for _, in := range all {
		in.Drain()
	}
}

// Len returns the number of deliveries that wait for Drain.
func (in *Inbox) Len() int { return int(in.length.Load()) }

// add queues a delivery. revision is 0 for a signal or a reply.
func (in *Inbox) add(d delivery, revision uint64) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.queued.deliveries = append(in.queued.deliveries, d)
	if revision != 0 && (in.queued.oldest == 0 || revision < in.queued.oldest) {
		in.queued.oldest = revision
	}
	in.length.Add(1)
}

// Drain moves all waiting deliveries to their sessions' send queues.
func (in *Inbox) Drain() {
	in.draining.Lock()
	defer in.draining.Unlock()
	if in.Len() == 0 {
		return
	}
	in.mu.Lock()
	batch := in.queued
	in.queued = deliveryBatch{deliveries: in.spare}
	in.oldestDraining = batch.oldest
	in.length.Store(0)
	in.mu.Unlock()

	for _, d := range batch.deliveries {
		if d.reply != nil {
			d.reply()
		} else {
			in.encoder.deliver(d)
		}
	}
	in.encoder.finish()
	clear(batch.deliveries)
	in.spare = batch.deliveries[:0]

	in.mu.Lock()
	in.oldestDraining = 0
	in.mu.Unlock()
}

// deliveredRevision is like Backend.Published, but excludes commits whose events may still be in the session's inbox.
func (s *Session) deliveredRevision(ref entity.Ref) uint64 {
	revision := s.hub.backend.Published(ref)
	if s.inbox == nil {
		return revision
	}
	s.inbox.mu.Lock()
	defer s.inbox.mu.Unlock()
	for _, oldest := range [...]uint64{s.inbox.queued.oldest, s.inbox.oldestDraining} {
		if oldest != 0 {
			revision = min(revision, oldest-1)
		}
	}
	return revision
}

// An eventEncoder encodes an event once for consecutive deliveries, and counts them.
type eventEncoder struct {
	current *publication
	frame   wire.Frame
	queued  int // sessions that have queued the current event
}

func (e *eventEncoder) deliver(d delivery) {
	if d.event != e.current {
		e.finish()
		e.current = d.event
		e.frame.Reset(d.event.channel, d.event.Event)
	}
	queued := d.session.deliver(d.event.Event, &e.frame, d.named, d.urgency)
	if queued {
		e.queued++
	}
}

// finish adds the current event's deliveries to the metrics.
func (e *eventEncoder) finish() {
	if e.current != nil {
		e.current.countDeliveries(e.queued, e.frame.Unreadable())
	}
	e.current = nil
	e.queued = 0
}

// countDeliveries contains its panics, as each delivery does, so that Drain always finishes its batch.
func (p *publication) countDeliveries(queued int, unreadable bool) {
	defer func() {
		if r := recover(); r != nil {
			p.hub.logPanic(r)
		}
	}()
	metrics := p.hub.metrics
	if unreadable {
		metrics.unreadable.Inc()
	}
	if p.Seq == 0 {
		metrics.signals.Add(float64(queued))
	} else {
		metrics.publications.Add(float64(queued))
	}
}
