package host

import "kith/actors/entity"

// One call can cause any number of tells, and no rate limit applies to them. So only some of one
// caller's run at a time, and the calls of others do not wait behind all the rest.

// A flood has the tells of one caller that are running, and the pairs whose first tell waits for these.
type flood struct {
	running int
	waiting []*pairQueue // the oldest first; some may have been let through since
}

// defaultMaxTellsOfOne is 256: if their entities have to be loaded, they take a tenth of a second.
const defaultMaxTellsOfOne = 256

// run posts the first tell of a pair, when it is its turn.
func (o *outbox) run(t *entity.Tell) {
	o.mu.Lock()
	q := o.pairs[pairOf(t)]
	now := q != nil && q.tells[0].Number == t.Number && q.heldBy == nil && (q.running || o.start(q))
	o.mu.Unlock()
	if now {
		o.post(t)
	}
}

func (o *outbox) post(t *entity.Tell) { o.core.post(t.Call.To, &Job{tell: t}, 0) }

// start reports whether the first tell of a pair may run. If not, it waits for its turn. o.mu is held.
func (o *outbox) start(q *pairQueue) bool {
	by := q.tells[0].Call.Caller.Ref()
	f := o.floods[by]
	if f == nil {
		f = &flood{}
		o.floods[by] = f
	}
	if f.running >= o.core.MaxTellsOfOne && !q.shared {
		q.heldBy, f.waiting = f, append(f.waiting, q)
		return false
	}
	q.heldBy, q.running = nil, true
	f.running++
	return true
}

// share notes whether the tells of a pair are of several callers, with one that has just come. Nobody's tell waits for the
// flood of somebody else, so it returns the first one if that has to be posted now. o.mu is held.
func (o *outbox) share(q *pairQueue, t *entity.Tell) *entity.Tell {
	if len(q.tells) == 0 || q.tells[0].Call.Caller.Number == t.Call.Caller.Number {
		return nil
	}
	if q.shared = true; q.heldBy != nil && o.start(q) {
		return q.tells[0]
	}
	return nil
}

// ran ends the turn of a tell, and begins the next one of its caller.
func (o *outbox) ran(t *entity.Tell) {
	if next := o.nextOfFlood(t); next != nil {
		o.post(next)
	}
}

func (o *outbox) nextOfFlood(t *entity.Tell) *entity.Tell {
	o.mu.Lock()
	defer o.mu.Unlock()
	q, f := o.pairs[pairOf(t)], o.floods[t.Call.Caller.Ref()]
	if q == nil || !q.running || q.tells[0].Number != t.Number {
		return nil // A copy that came late.
	}
	q.running = false
	for f.running--; len(f.waiting) > 0 && f.running < o.core.MaxTellsOfOne; {
		next := f.waiting[0]
		if f.waiting[0], f.waiting = nil, f.waiting[1:]; next.heldBy == f && o.start(next) {
			return next.tells[0]
		}
	}
	if f.running == 0 {
		delete(o.floods, t.Call.Caller.Ref())
	}
	return nil
}

// countLong notes a change of whether a pair has more tells in the store than in memory. o.mu is held.
func (o *outbox) countLong(of pair, was, is bool) {
	switch {
	case was == is || of.to.Outside():
	case is:
		o.long[of.from]++
	case o.long[of.from] == 1:
		delete(o.long, of.from)
	default:
		o.long[of.from]--
	}
}

// behind reports whether many tells of an entity wait for one receiver.
func (o *outbox) behind(from entity.Ref) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.long[from] > 0
}
