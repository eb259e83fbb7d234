package session

import (
	"errors"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"kith/actors/entity"
	"kith/actors/pb"
)

// presenceMethod records whether a user is online.
const (
	presenceMethod = "Presence.Changed"
	presenceField  = "online"
)

// maxPresenceCalls bounds the users whom one Tick reports as offline. When a network
// fails, 100,000 users may go offline at once, and it does no harm to report them slowly.
const maxPresenceCalls = 250

// presence reports to users' entities whether they are online. It contains only users with
// a pending report: a call is in progress, or its time has not come yet. So it never has
// more users than have a session now or had one within PresenceDelay. A user has at most
// one call in progress, so the last report is always the latest state.
type presence struct {
	method *entity.Method               // nil: no feature uses presence
	online protoreflect.FieldDescriptor // the field of its request
	due    atomic.Int64                 // the next turn is not earlier than this, in Unix milliseconds; 0: there is none

	mu    sync.Mutex // guards the fields below
	turns map[userKey]*turn
}

// A turn is a pending change of one user's presence.
type turn struct {
	caller entity.Caller
	was    bool  // the last reported state; by default offline
	is     bool  // the current state: whether the user has a session
	sent   bool  // the state that the call in progress reports
	under  bool  // a call is in progress
	again  bool  // the last call was refused because of an overload
	at     int64 // when the next call is due if none is in progress, in Unix milliseconds
}

func (p *presence) init(r *entity.Registry) error {
	p.turns = map[userKey]*turn{}
	if p.method = r.ByName(presenceMethod); p.method == nil {
		return nil
	}
	p.online = p.method.New().ProtoReflect().Descriptor().Fields().ByName(presenceField)
	if p.online == nil || p.online.Kind() != protoreflect.BoolKind || p.method.On != pb.Kind_USER {
		return errors.New(presenceMethod + " is not a method on users with a bool " + presenceField)
	}
	return nil
}

// Online reports whether a user has a session on any node, or had one and was not reported
// as offline yet.
func (h *Hub) Online(ref entity.Ref) bool {
	k := userKey{ref.Tenant, ref.ID}
	return ref.Kind == pb.Kind_USER && (h.here(k) || h.elsewhere.has(k))
}

func (h *Hub) here(k userKey) bool { return len(h.sessions(k)) > 0 || h.presence.lingers(k) }

func (p *presence) lingers(k userKey) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	t := p.turns[k]
	return t != nil && t.was
}

// came records a user's first session, and reports whether a call has to be made.
func (p *presence) came(caller entity.Caller) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	k := keyOf(caller)
	t := p.turns[k]
	switch {
	case t == nil:
		p.turns[k] = &turn{caller: caller, is: true, sent: true, under: true}
		return true
	case t.was && !t.under:
		delete(p.turns, k) // The user was not reported as offline yet.
	default:
		t.is = true
	}
	return false
}

// left records that a user's last session has ended. This is not reported before the time
// at.
func (p *presence) left(caller entity.Caller, at time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	k := keyOf(caller)
	t := p.turns[k]
	switch {
	case t == nil:
		t = &turn{caller: caller, was: true}
		p.turns[k] = t
		p.wait(t, at)
	case !t.was && !t.under:
		delete(p.turns, k) // The user was not reported as online yet.
	default:
		t.is = false
	}
}

// wait sets the time of a turn. The caller holds mu.
func (p *presence) wait(t *turn, at time.Time) {
	t.at = at.UnixMilli()
	if due := p.due.Load(); due == 0 || t.at < due {
		p.due.Store(t.at)
	}
}

// Tick does the periodic work that belongs to no session. It is cheap if nothing is due.
// The owner of the connections calls it, even if there are no connections. It reports whether it has left work for the next call.
func (h *Hub) Tick(now time.Time) (more bool) {
	h.tickRooms(now)
	if h.people.round(now) {
		h.tickPeople()
	}
	if due := h.presence.due.Load(); due == 0 || now.UnixMilli() < due {
		return false
	}
	due := h.presence.begin(now)
	for _, k := range due {
		h.tellPresence(k)
	}
	return len(due) == maxPresenceCalls
}

// begin returns the users whose reports are due, at most maxPresenceCalls.
func (p *presence) begin(now time.Time) (due []userKey) {
	p.mu.Lock()
	defer p.mu.Unlock()
	next := int64(math.MaxInt64)
	for k, t := range p.turns {
		switch {
		case t.under:
		case t.at <= now.UnixMilli() && len(due) < maxPresenceCalls:
			t.sent, t.under = t.is, true
			due = append(due, k)
		default:
			next = min(next, t.at)
		}
	}
	if next == math.MaxInt64 {
		next = 0
	}
	p.due.Store(next)
	return due
}

// tellPresence makes the call for a user whose turn has begun.
func (h *Hub) tellPresence(k userKey) {
	call, ok := h.presence.call(k)
	if !ok {
		h.told(k, entity.Result{})
		return
	}
	h.metrics.presenceTold.Inc()
	h.backend.Submit(call, func(r entity.Result) {
		h.told(k, r)
		h.tellOthers(call.Caller)
	})
}

// call returns the call for a user. There is none if no feature uses presence.
func (p *presence) call(k userKey) (c *entity.Call, ok bool) {
	if p.method == nil {
		return nil, false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	t := p.turns[k]
	req := p.method.New()
	if t.sent {
		req.ProtoReflect().Set(p.online, protoreflect.ValueOfBool(true))
	}
	return &entity.Call{Method: p.method, To: t.caller.Ref(), Caller: t.caller, Req: req}, true
}

// told handles the result of a call.
func (h *Hub) told(k userKey, r entity.Result) {
	if r.Err != nil {
		h.metrics.presenceFailed.Inc()
	}
	refused := r.Err != nil && r.Err.Code == entity.Overloaded
	if h.presence.end(k, refused, h.Now().Add(h.PresenceDelay)) {
		h.tellPresence(k)
	}
	h.people.note(k)
}

// end ends the call of a user, and reports whether the next one has to be made at once. A
// call that was refused because of an overload is repeated once, later. Other errors are
// not retried, because the call would fail again.
func (p *presence) end(k userKey, refused bool, later time.Time) (next bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	t := p.turns[k]
	t.under = false
	if t.again = refused && !t.again; !t.again {
		t.was = t.sent
	}
	switch {
	case t.was == t.is:
		delete(p.turns, k)
	case t.is && !t.again: // The user came back during the report that they are offline.
		t.sent, t.under = true, true
		return true
	default:
		p.wait(t, later)
	}
	return false
}
