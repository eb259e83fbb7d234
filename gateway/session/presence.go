package session

import (
	"math"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// presenceMethod records that a user has gone offline. Devices.Connect records the opposite.
const presenceMethod = "Presence.Changed"

// maxPresenceCalls limits the presence reports per Tick. A network outage can disconnect 100,000 users at
// once, and reporting them is not urgent.
const maxPresenceCalls = 250

// presenceReporter reports to user entities that their last session has closed. It holds only users with a scheduled
// or in-flight report, so its size is bounded by the users who had a session within PresenceDelay.
type presenceReporter struct {
	method *entity.Method // nil if the presence feature is not registered
	due    atomic.Int64   // earliest scheduled report in Unix milliseconds, or 0 if none

	mu      sync.Mutex // guards updates and their fields
	updates map[userKey]*presenceUpdate
}

// presenceUpdate is a pending report that a user is offline.
type presenceUpdate struct {
	caller   entity.Caller
	inFlight bool  // a call is in progress
	retry    bool  // the last report failed because of overload
	at       int64 // when the report is due, in Unix milliseconds
}

func (p *presenceReporter) init(r *entity.Registry) {
	p.updates = map[userKey]*presenceUpdate{}
	p.method = r.ByName(presenceMethod)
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
	return p.updates[k] != nil
}

// markOnline records that a user's first session has opened, which cancels a pending report.
func (p *presenceReporter) markOnline(caller entity.Caller) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.updates, keyOf(caller))
}

// markOffline records that a user's last session has closed, and schedules the report for the given time.
func (p *presenceReporter) markOffline(caller entity.Caller, at time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	u := &presenceUpdate{caller: caller}
	p.updates[keyOf(caller)] = u
	p.schedule(u, at)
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
	return h.reportDue(now)
}

// reportDue submits the presence reports that are due at a time, and returns true if more remain.
func (h *Hub) reportDue(now time.Time) (more bool) {
	if due := h.presence.due.Load(); due == 0 || now.UnixMilli() < due {
		return false
	}
	due := h.presence.begin(now)
	for _, u := range due {
		h.reportOffline(u)
	}
	return len(due) == maxPresenceCalls
}

// ReportOffline submits some of the scheduled presence reports early, and returns true if more remain. Call it before the
// process stops, or last-seen times would stay at the start of the sessions.
func (h *Hub) ReportOffline() (more bool) { return h.reportDue(h.Now().Add(h.PresenceDelay)) }

// begin returns the reports that are due, at most maxPresenceCalls.
func (p *presenceReporter) begin(now time.Time) (due []*presenceUpdate) {
	p.mu.Lock()
	defer p.mu.Unlock()
	next := int64(math.MaxInt64)
	for _, u := range p.updates {
		switch {
		case u.inFlight:
		case u.at <= now.UnixMilli() && len(due) < maxPresenceCalls:
			u.inFlight = true
			due = append(due, u)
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

// reportOffline submits a report that begin has returned.
func (h *Hub) reportOffline(u *presenceUpdate) {
	done := func(r entity.Result) {
		if r.Err != nil {
			h.metrics.presenceFailed.Inc()
		}
		h.presence.end(u, r.Err != nil && r.Err.Code == entity.Overloaded, h.Now().Add(h.PresenceDelay))
		h.presenceChanged(u.caller)
	}
	method := h.presence.method
	if method == nil {
		done(entity.Result{})
		return
	}
	h.metrics.presenceReports.Inc()
	h.backend.Submit(&entity.Call{Method: method, To: u.caller.Ref(), Caller: u.caller, Req: method.New()}, done)
}

// presenceChanged tells the other nodes and the subscribers of a user's card that the user may have come or gone.
func (h *Hub) presenceChanged(user entity.Caller) {
	h.broadcastPresence(user)
	h.cards.markChanged(keyOf(user))
}

// end completes a report. One that was rejected because of overload is retried once, at the given time. Other errors
// are permanent.
func (p *presenceReporter) end(u *presenceUpdate, overloaded bool, later time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch k := keyOf(u.caller); {
	case p.updates[k] != u: // The user has reconnected.
	case overloaded && !u.retry:
		u.inFlight = false
		u.retry = true
		p.schedule(u, later)
	default:
		delete(p.updates, k)
	}
}
