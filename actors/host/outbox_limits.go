package host

import (
	"slices"
	"time"

	"kith.example/actors/entity"
)

// One call can cause any number of tells, and rate limits do not apply to them. To keep one caller from
// starving the rest, each caller has a fixed number of slots for running tells. A pair's tells run in
// order, so its first tell may borrow a slot from any caller queued behind it.

// callerTells counts one caller's running tells, and lists the pairs that wait for a free slot.
type callerTells struct {
	caller  entity.Ref
	running int
	waiting []*pairQueue // oldest first; may contain stale entries
}

// defaultMaxTellsPerCaller is about 100 ms of work if every receiver has to be loaded.
const defaultMaxTellsPerCaller = 256

// maxCallers limits the callers tracked per pair. At the limit, the caller with the most pending tells is
// evicted.
const maxCallers = 8

// run posts a pair's first tell if a slot is free, and otherwise queues it for one.
func (o *outbox) run(t *entity.Tell) {
	o.mu.Lock()
	q := o.pairs[pairOf(t)]
	now := q != nil && q.tells[0].Number == t.Number && !q.held && (q.runsIn != nil || o.start(q))
	o.mu.Unlock()
	if now {
		o.post(t)
	}
}

func (o *outbox) post(t *entity.Tell) { o.route(DeliverTell, t) }

// start tries to acquire a slot for a pair's first tell. On failure, the pair waits for a slot. o.mu must
// be held.
func (o *outbox) start(q *pairQueue) bool {
	first := q.tells[0].Call.Caller.AccountRef()
	return o.startAs(q, first) || slices.ContainsFunc(q.callers, func(by entity.Ref) bool { return by != first && o.startAs(q, by) })
}

// startAs is like start, but tries only one caller's slots.
func (o *outbox) startAs(q *pairQueue, by entity.Ref) bool {
	f := o.callers[by]
	if f == nil {
		f = &callerTells{caller: by}
		o.callers[by] = f
	}
	q.held = f.running >= o.core.MaxTellsPerCaller
	if q.held {
		f.waiting = append(f.waiting, q)
		return false
	}
	q.runsIn = f
	f.running++
	return true
}

// join adds a new tell's caller to the pair. It returns the pair's first tell if that can now run in the
// caller's slot. o.mu must be held.
func (o *outbox) join(q *pairQueue, t *entity.Tell) *entity.Tell {
	by := t.Call.Caller.AccountRef()
	if len(q.tells) == 0 || slices.Contains(q.callers, by) {
		return nil
	}
	if len(q.callers) == maxCallers {
		most := slices.MaxFunc(q.callers, func(a, b entity.Ref) int { return o.callers[a].size() - o.callers[b].size() })
		q.callers = slices.DeleteFunc(q.callers, func(c entity.Ref) bool { return c == most })
	}
	q.callers = append(q.callers, by)
	if q.held && o.startAs(q, by) {
		return q.tells[0]
	}
	return nil
}

func (f *callerTells) size() int {
	if f == nil {
		return 0
	}
	return f.running + len(f.waiting)
}

// finishTurn releases a tell's slot, and starts the next tell waiting for it.
func (o *outbox) finishTurn(t *entity.Tell) {
	if next := o.nextOfCaller(t); next != nil {
		o.post(next)
	}
}

func (o *outbox) nextOfCaller(t *entity.Tell) *entity.Tell {
	o.mu.Lock()
	defer o.mu.Unlock()
	q := o.pairs[pairOf(t)]
	if q == nil || q.runsIn == nil || q.tells[0].Number != t.Number {
		return nil // Late duplicate.
	}
	f := q.runsIn
	q.runsIn = nil
	for f.running--; len(f.waiting) > 0 && f.running < o.core.MaxTellsPerCaller; {
		next := f.waiting[0]
		f.waiting[0] = nil
		f.waiting = f.waiting[1:]
		if next.held && o.startAs(next, f.caller) {
			return next.tells[0]
		}
	}
	if f.running == 0 {
		delete(o.callers, f.caller)
	}
	return nil
}

// countSpilled updates o.spilled when a pair starts or stops overflowing its in-memory queue. o.mu must be
// held.
func (o *outbox) countSpilled(of pair, was, is bool) {
	switch {
	case was == is || of.to.IsExternal():
	case is:
		o.spilled[of.from]++
	case o.spilled[of.from] == 1:
		delete(o.spilled, of.from)
	default:
		o.spilled[of.from]--
	}
}

// behind reports whether any of an entity's outgoing queues has overflowed maxQueued.
func (o *outbox) behind(from entity.Ref) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.spilled[from] > 0
}

// Rate limits charge for a request, but not for its tells, which can take far longer. As backpressure, a
// caller with a large backlog cannot cause more tells. No feature can therefore queue work faster than the
// server completes it.

// backlog counts one caller's undelivered tells, in memory and in the store.
type backlog struct {
	tells         int
	continuations int // tells from an entity to itself, each of which can spawn more
}

const (
	// maxBacklogTells is about a second of work, or eight times the default step_tells.
	maxBacklogTells = 8 << 10
	// maxBacklogContinuations is low because an entity's long jobs take turns, so each one slows the rest,
	// including erasures.
	maxBacklogContinuations = 64
)

func (w backlog) overLimit() bool {
	return w.tells >= maxBacklogTells || w.continuations >= maxBacklogContinuations
}

// countBacklog records that a tell was added (n = 1) or removed (n = -1). o.mu must be held.
func (o *outbox) countBacklog(t *entity.Tell, n int) {
	if t.Call.To.IsExternal() || t.Unknown {
		return
	}
	o.sent[t.From] += n
	if o.sent[t.From] == 0 {
		delete(o.sent, t.From)
	}
	if t.Call.Caller.Number == 0 {
		return
	}
	by := t.Call.Caller.AccountRef()
	was := o.backlogs[by]
	is := backlog{was.tells + n, was.continuations}
	if t.From == t.Call.To {
		is.continuations += n
	}
	o.backlogs[by] = is
	if is.tells == 0 {
		delete(o.backlogs, by)
	}
	if was.overLimit() != is.overLimit() {
		o.overLimit.Add(int64(n))
	}
}

// backlogged computes entity.Env.Backlogged. Urgent methods are exempt, so that a stolen device cannot
// prevent its own sign-out.
func (o *outbox) backlogged(c *entity.Call) bool {
	if o.overLimit.Load() == 0 || c.Method.Urgent || isServerWork(c) {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.backlogs[c.Caller.AccountRef()].overLimit()
}

// Timers may have no caller to apply backpressure to. Timers of methods marked yields are throttled by
// their entity's undelivered tells instead.
const (
	// maxYielding limits the yielding timers per entity and tick, since each can send a batch of tells.
	// The oldest run first.
	maxYielding = 4
	// yieldFrom is the number of undelivered tells, about one batch, at which an entity's yielding timers
	// are deferred.
	yieldFrom = 100
	// maxYield is how long the oldest timer can be deferred. It prevents starvation on a busy entity.
	maxYield = 10 * time.Second
)

// defersTimer reports whether to postpone a due timer. passed counts each entity's yielding timers in this
// tick.
func (o *outbox) defersTimer(d *entity.DueTimer, passed map[entity.Ref]int) bool {
	if m := o.core.Registry.ByName(d.Method()); m == nil || !m.Yields {
		return false
	}
	passed[d.Ref]++
	if passed[d.Ref] == 1 && o.core.Now().Sub(time.UnixMilli(d.At)) >= maxYield {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return passed[d.Ref] > maxYielding || o.sent[d.Ref] >= yieldFrom
}
