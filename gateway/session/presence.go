package session

import (
	"errors"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// presenceMethod records whether a user is online.
const (
	presenceMethod = "Presence.Changed"
	presenceField  = "online"
)

// maxPresenceCalls limits the presence reports per Tick. A network outage can disconnect 100,000 users at
// once, and reporting them is not urgent.
const maxPresenceCalls = 250

// presenceReporter reports online status to user entities. It holds only users with a scheduled or
// in-flight report, so its size is bounded by the users who had a session within PresenceDelay.
// Each user has at most one call in flight, which keeps reports in order.
type presenceReporter struct {
	method *entity.Method               // nil if the presence feature is not registered
	online protoreflect.FieldDescriptor // the request's online field
	due    atomic.Int64                 // earliest scheduled report in Unix milliseconds, or 0 if none

	mu      sync.Mutex // guards the fields below
	updates map[userKey]*presenceUpdate
}

// presenceUpdate is a pending report of one user's online status.
type presenceUpdate struct {
	caller   entity.Caller
	reported bool  // whether the user was last reported as online
	online   bool  // whether the user currently has a session
	sent     bool  // the status in the in-flight report
	inFlight bool  // a call is in progress
	retry    bool  // the last report failed because of overload
	at       int64 // when the next report is due, in Unix milliseconds
}

func (p *presenceReporter) init(r *entity.Registry) error {
	p.updates = map[userKey]*presenceUpdate{}
	p.method = r.ByName(presenceMethod)
	if p.method == nil {
		return nil
	}
	p.online = p.method.New().ProtoReflect().Descriptor().Fields().ByName(presenceField)
	if p.online == nil || p.online.Kind() != protoreflect.BoolKind || p.method.On != pb.Kind_USER {
		return errors.New(presenceMethod + " must be a user method with a bool field named " + presenceField)
	}
	return nil
}

// Online reports whether a user has a session on any node, or had one and was not reported
// as offline yet. In a cluster, it knows only the users of the node's replica set.
func (h *Hub) Online(ref entity.Ref) bool {
	k := userKey{ref.Tenant, ref.ID}
	return ref.Kind == pb.Kind_USER && (h.onlineLocally(k) || h.remote.has(k))
}

func (h *Hub) onlineLocally(k userKey) bool { return len(h.sessions(k)) > 0 || h.presence.lingers(k) }

func (p *presenceReporter) lingers(k userKey) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	u := p.updates[k]
	return u != nil && u.reported
}

// markOnline records that a user's first session has opened. If it returns true, the caller must call
// reportPresence.
func (p *presenceReporter) markOnline(caller entity.Caller) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	k := keyOf(caller)
	u := p.updates[k]
	switch {
	case u == nil:
		p.updates[k] = &presenceUpdate{caller: caller, online: true, sent: true, inFlight: true}
		return true
	case u.reported && !u.inFlight:
		delete(p.updates, k) // Cancel the pending offline report.
	default:
		u.online = true
	}
	return false
}

// markOffline records that a user's last session has closed, and schedules the report for the given time.
func (p *presenceReporter) markOffline(caller entity.Caller, at time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	k := keyOf(caller)
	u := p.updates[k]
	switch {
	case u == nil:
		u = &presenceUpdate{caller: caller, reported: true}
		p.updates[k] = u
		p.schedule(u, at)
	case !u.reported && !u.inFlight:
		delete(p.updates, k) // Cancel the pending online report.
	default:
		u.online = false
	}
}

// schedule sets the time at which u is reported. The caller holds mu.
func (p *presenceReporter) schedule(u *presenceUpdate, at time.Time) {
	u.at = at.UnixMilli()
	if due := p.due.Load(); due == 0 || u.at < due {
		p.due.Store(u.at)
	}
}

// Tick runs the hub's periodic work: room occupancy signals, card refreshes and presence reports. Call it
// regularly, even without connections. It is cheap if nothing is due, and returns true if work remains.
func (h *Hub) Tick(now time.Time) (more bool) {
	h.tickRooms(now)
	if h.cards.round(now) {
		h.tickPeople()
	}
	if due := h.presence.due.Load(); due == 0 || now.UnixMilli() < due {
		return false
	}
	due := h.presence.begin(now)
	for _, k := range due {
		h.reportPresence(k)
	}
	return len(due) == maxPresenceCalls
}

// begin returns the users whose reports are due, at most maxPresenceCalls.
func (p *presenceReporter) begin(now time.Time) (due []userKey) {
	p.mu.Lock()
	defer p.mu.Unlock()
	next := int64(math.MaxInt64)
	for k, u := range p.updates {
		switch {
		case u.inFlight:
		case u.at <= now.UnixMilli() && len(due) < maxPresenceCalls:
			u.sent = u.online
			u.inFlight = true
			due = append(due, k)
		default:
			next = min(next, u.at)
		}
	}
	if next == math.MaxInt64 {
		next = 0
	}
	p.due.Store(next)
	return due
}

// reportPresence submits a user's presence report, which must already be marked as in flight.
func (h *Hub) reportPresence(k userKey) {
	call, ok := h.presence.call(k)
	if !ok {
		h.onPresenceResult(k, entity.Result{})
		return
	}
	h.metrics.presenceReports.Inc()
	h.backend.Submit(call, func(r entity.Result) {
		h.onPresenceResult(k, r)
		h.broadcastPresence(call.Caller)
	})
}

// call builds the Presence.Changed call for a user. ok is false if that method is not registered.
func (p *presenceReporter) call(k userKey) (c *entity.Call, ok bool) {
	if p.method == nil {
		return nil, false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	u := p.updates[k]
	req := p.method.New()
	if u.sent {
		req.ProtoReflect().Set(p.online, protoreflect.ValueOfBool(true))
	}
	return &entity.Call{Method: p.method, To: u.caller.Ref(), Caller: u.caller, Req: req}, true
}

func (h *Hub) onPresenceResult(k userKey, r entity.Result) {
	if r.Err != nil {
		h.metrics.presenceFailed.Inc()
	}
	refused := r.Err != nil && r.Err.Code == entity.Overloaded
	if h.presence.end(k, refused, h.Now().Add(h.PresenceDelay)) {
		h.reportPresence(k)
	}
	h.cards.markChanged(k)
}

// end completes a user's report, and returns true if another must be sent immediately. A report rejected
// because of overload is retried once. Other errors are permanent and not retried.
func (p *presenceReporter) end(k userKey, refused bool, later time.Time) (next bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	u := p.updates[k]
	u.inFlight = false
	u.retry = refused && !u.retry
	if !u.retry {
		u.reported = u.sent
	}
	switch {
	case u.reported == u.online:
		delete(p.updates, k)
	case u.online && !u.retry: // The user reconnected while the offline report was in flight.
		u.sent, u.inFlight = true, true
		return true
	default:
		p.schedule(u, later)
	}
	return false
}
