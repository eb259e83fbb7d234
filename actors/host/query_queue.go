package host

import (
	"sync"

	"kith/actors/entity"
)

// readTask is a query or a log read that waits for the pool.
type readTask struct {
	run      func(refusal *entity.Error) // called once; nil: run it
	canceled func() bool                 // whether the caller has disconnected; may be nil
}

// fairQueue schedules read tasks round-robin by tenant, then by lane. Each user has one lane per
// readClass, so a heavy user delays only their own reads.
//
// The limit per lane shrinks as the queue fills, so a user with no waiting task is always admitted.
// A lane may occupy only part of the pool at a time.
type fairQueue struct {
	maxRunning int // tasks of a lane that may run; 0: any number

	mu      sync.Mutex // guards what is below
	waiting int        // tasks
	turns   int        // calls of runNextRead that the pool has not started; fewer than tasks only while a lane is at maxRunning
	tenants map[entity.Tenant]*tenantQueue
	round   fifo[*tenantQueue] // in the order of their turns, each tenant once if its round is not empty
}

type tenantQueue struct {
	number  entity.Tenant
	waiting int // tasks
	lanes   map[laneKey]*lane
	round   fifo[*lane] // each lane once, if it may begin a task
}

// laneKey identifies a lane within a tenant. User number 0 is the server itself.
type laneKey struct {
	number uint64
	class  readClass
}

// readClass is the purpose of a read task.
type readClass int8

const (
	forQueries readClass = iota
	forLogs              // logins and recovery
	forSteps             // what commands, tells and timers ask
)

type lane struct {
	laneKey
	tenant    *tenantQueue
	questions fifo[readTask]
	running   int
	listed    bool // in the round of its tenant
}

const (
	// maxWaiting bounds all waiting tasks. 4,096: about a second of work, after which
	// most clients retry anyway.
	maxWaiting = 4096
	// maxLaneLength bounds one lane. 128: a client that starts requests everything that it shows
	// at once, and the profiles allow 120 requests.
	maxLaneLength = 128
	// userShare and tenantShare lower the bounds when few places are free: a lane may have
	// a 16th of the free places, and a tenant four times the free places.
	userShare, tenantShare = 16, 4
)

// add puts a task into its lane, or returns an error. turn schedules runNextRead in the
// pool, and returns false if the pool refuses.
func (l *fairQueue) add(who entity.Caller, why readClass, q readTask, turn func() bool) *entity.Error {
	l.mu.Lock()
	defer l.mu.Unlock()
	t := l.tenants[who.Tenant]
	if t == nil {
		t = &tenantQueue{number: who.Tenant, lanes: map[laneKey]*lane{}}
	}
	ln := t.lanes[laneKey{who.Number, why}]
	if ln == nil {
		ln = &lane{laneKey: laneKey{who.Number, why}, tenant: t}
	}
	free := maxWaiting - l.waiting
	switch {
	case ln.questions.len() >= maxLaneLength && who.Number != 0:
		return errTooManyPendingQueries.With(maxLaneLength)
	case ln.questions.len()*userShare >= free, t.waiting >= free*tenantShare:
		return entity.ErrServerOverloaded
	case l.turns <= l.waiting && !turn():
		return errQueriesUnavailable
	case l.turns <= l.waiting:
		l.turns++
	}
	if l.tenants == nil {
		l.tenants = map[entity.Tenant]*tenantQueue{}
	}
	l.tenants[t.number], t.lanes[ln.laneKey] = t, ln
	ln.questions.push(q)
	t.waiting++
	l.waiting++
	l.schedule(ln)
	return nil
}

// next removes the next task, and those before it in its lane whose callers have
// disconnected. of is its lane, for finish; nil: there is none that may run.
func (l *fairQueue) next() (q readTask, of *lane, gone []readTask) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.turns--
	for of == nil && l.round.len() > 0 {
		t := l.round.pop()
		ln := t.round.pop()
		if ln.listed = false; t.round.len() > 0 {
			l.round.push(t)
		}
		for of == nil && ln.questions.len() > 0 {
			q = ln.questions.pop()
			t.waiting--
			l.waiting--
			if q.canceled != nil && q.canceled() {
				gone = append(gone, q)
			} else {
				of = ln
				ln.running++
			}
		}
		l.schedule(ln)
	}
	return q, of, gone
}

// finish ends a task of a lane. It reports whether the caller has to call next, in place of a turn that has found nothing to run.
func (l *fairQueue) finish(of *lane) (again bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	of.running--
	l.schedule(of)
	if again = l.turns < l.waiting && l.round.len() > 0; again {
		l.turns++
	}
	return again
}

// schedule puts a lane into the round if it may begin a task, and forgets it if it has none. l.mu is held.
func (l *fairQueue) schedule(ln *lane) {
	switch t := ln.tenant; {
	case ln.listed:
	case ln.questions.len() == 0 && ln.running == 0:
		if delete(t.lanes, ln.laneKey); len(t.lanes) == 0 {
			delete(l.tenants, t.number)
		}
	case ln.questions.len() > 0 && (l.maxRunning == 0 || ln.running < l.maxRunning || ln.number == 0):
		if t.round.len() == 0 {
			l.round.push(t)
		}
		t.round.push(ln)
		ln.listed = true
	}
}

// A fifo is a queue that reuses its memory. The zero fifo is empty.
type fifo[T any] struct {
	items []T // from next on
	next  int
}

func (q *fifo[T]) len() int { return len(q.items) - q.next }

func (q *fifo[T]) push(item T) {
	if q.next > len(q.items)/2 && len(q.items) == cap(q.items) {
		left := copy(q.items, q.items[q.next:]) // Instead of growing.
		clear(q.items[left:])
		q.items, q.next = q.items[:left], 0
	}
	q.items = append(q.items, item)
}

// pop takes out the item that has waited longest. There must be one.
func (q *fifo[T]) pop() (item T) {
	q.items[q.next], item = item, q.items[q.next]
	if q.next++; q.next == len(q.items) {
		q.items, q.next = q.items[:0], 0
	}
	return item
}
