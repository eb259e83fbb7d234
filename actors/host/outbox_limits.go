package host

import (
	"slices"
	"time"

	"kith/actors/entity"
)

// One call can cause any number of tells, and no rate limit applies to them. So only some of one
// caller's run at a time, and the calls of others do not wait behind all the rest. The tells of a pair go one at a time, so the
// first one runs in the turn of anybody who waits behind it.

// callerTells counts one caller's running tells, and lists the pairs that wait for a free slot.
type callerTells struct {
	caller  entity.Ref
	running int
	waiting []*pairQueue // the oldest first; some may have been let through since
}

// defaultMaxTellsPerCaller is 256: if their entities have to be loaded, they take a tenth of a second.
const defaultMaxTellsPerCaller = 256

// maxCallers bounds the callers that a pair remembers. Beyond it, it forgets the one with the largest flood.
const maxCallers = 8

// run posts the first tell of a pair, when it is its turn.
func (o *outbox) run(t *entity.Tell) {
	o.mu.Lock()
	q := o.pairs[pairOf(t)]
	now := q != nil && q.tells[0].Number == t.Number && !q.held && (q.runsIn != nil || o.start(q))
	o.mu.Unlock()
	if now {
		o.post(t)
	}
}

func (o *outbox) post(t *entity.Tell) { o.core.post(t.Call.To, &Job{tell: t}, 0) }

// start reports whether the first tell of a pair may run. If not, it waits for its turn. o.mu is held.
func (o *outbox) start(q *pairQueue) bool {
	first := q.tells[0].Call.Caller.Ref()
	return o.startAs(q, first) || slices.ContainsFunc(q.callers, func(by entity.Ref) bool { return by != first && o.startAs(q, by) })
}

// startAs is start for the turns of one caller.
func (o *outbox) startAs(q *pairQueue, by entity.Ref) bool {
	f := o.callers[by]
	if f == nil {
		f = &callerTells{caller: by}
		o.callers[by] = f
	}
	if q.held = f.running >= o.core.MaxTellsPerCaller; q.held {
		f.waiting = append(f.waiting, q)
		return false
	}
	q.runsIn = f
	f.running++
	return true
}

// join notes the caller of a tell that has just come. It returns the first tell of the pair if that can be posted now. o.mu is held.
func (o *outbox) join(q *pairQueue, t *entity.Tell) *entity.Tell {
	by := t.Call.Caller.Ref()
	if len(q.tells) == 0 || slices.Contains(q.callers, by) {
		return nil
	}
	if len(q.callers) == maxCallers {
		most := slices.MaxFunc(q.callers, func(a, b entity.Ref) int { return o.callers[a].size() - o.callers[b].size() })
		q.callers = slices.DeleteFunc(q.callers, func(c entity.Ref) bool { return c == most })
	}
	if q.callers = append(q.callers, by); q.held && o.startAs(q, by) {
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

// finishTurn ends the turn of a tell, and begins the next one of its caller.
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
		return nil // A copy that came late.
	}
	f := q.runsIn
	q.runsIn = nil
	for f.running--; len(f.waiting) > 0 && f.running < o.core.MaxTellsPerCaller; {
		next := f.waiting[0]
		if f.waiting[0], f.waiting = nil, f.waiting[1:]; next.held && o.startAs(next, f.caller) {
			return next.tells[0]
		}
	}
	if f.running == 0 {
		delete(o.callers, f.caller)
	}
	return nil
}

// countSpilled notes a change of whether a pair has more tells in the store than in memory. o.mu is held.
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

// behind reports whether many tells of an entity wait for one receiver.
func (o *outbox) behind(from entity.Ref) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.spilled[from] > 0
}

// A request is paid for when it is made, but the tells that follow from it may take far longer. So nobody can add
// to them while many of theirs are waiting: whatever a feature does, its work cannot be queued faster than it is done.

// backlog counts one caller's undelivered tells, in memory and in the store.
type backlog struct {
	tells         int
	continuations int // those of an entity to itself, each of which may be followed by any number more
}

const (
	// maxBacklogTells is 8,192: about a second of work, and eight times what a Step can send by default.
	maxBacklogTells = 8 << 10
	// maxBacklogContinuations is 64. The walks of one entity take turns, so each slows the others, such as that of an erasure.
	maxBacklogContinuations = 64
)

func (w backlog) overLimit() bool {
	return w.tells >= maxBacklogTells || w.continuations >= maxBacklogContinuations
}

// countBacklog counts a tell that has come (1) or gone (-1). o.mu is held.
func (o *outbox) countBacklog(t *entity.Tell, n int) {
	if t.Call.To.IsExternal() || t.Unknown {
		return
	}
	if o.sent[t.From] += n; o.sent[t.From] == 0 {
		delete(o.sent, t.From)
	}
	if t.Call.Caller.Number == 0 {
		return
	}
	by := t.Call.Caller.Ref()
	was := o.backlogs[by]
	is := backlog{was.tells + n, was.continuations}
	if t.From == t.Call.To {
		is.continuations += n
	}
	if o.backlogs[by] = is; is.tells == 0 {
		delete(o.backlogs, by)
	}
	if was.overLimit() != is.overLimit() {
		o.overLimit.Add(int64(n))
	}
}

// backlogged is entity.Env.Backlogged. Urgent methods pass, so that a stolen device cannot prevent its own signing out.
func (o *outbox) backlogged(c *entity.Call) bool {
	if o.overLimit.Load() == 0 || c.Method.Urgent || c.Method.Internal {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.backlogs[c.Caller.Ref()].overLimit()
}

// Work that goes on by timers may be nobody's. So timers that yield keep pace with the tells of their entity.
const (
	// maxYielding is how many of one entity run in a tick, the oldest first. 4: each may send a page of tells.
	maxYielding = 4
	// yieldFrom is the number of undelivered tells of an entity from which none runs. 100: about one such page.
	yieldFrom = 100
	// maxYield is after how long the oldest runs all the same. Otherwise whoever keeps the entity busy could stop it.
	maxYield = 10 * time.Second
)

// defersTimer reports whether a timer that is due has to stay in the store. passed counts those of this tick that yield.
func (o *outbox) defersTimer(d *entity.DueTimer, passed map[entity.Ref]int) bool {
	if m := o.core.Registry.ByName(d.Method()); m == nil || !m.Yields {
		return false
	}
	if passed[d.Ref]++; passed[d.Ref] == 1 && o.core.Now().Sub(time.UnixMilli(d.At)) >= maxYield {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return passed[d.Ref] > maxYielding || o.sent[d.Ref] >= yieldFrom
}
