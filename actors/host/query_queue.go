package host

import (
	"sync"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
)

// readTask is a query or a log read that waits for the pool.
type readTask struct {
	run      func(refusal *entity.Error) // called once, with an error if the task was rejected
	canceled func() bool                 // whether the caller has disconnected; may be nil
	slot     limiter.Lease               // in fairQueue.slots, while the task waits
}

// fairQueue schedules read tasks round-robin by tenant, then by lane. Each user has one lane per
// readClass, so a heavy user delays only their own reads.
//
// A lane may occupy only part of the pool at a time.
type fairQueue struct {
	slots      *limiter.Pool // divides maxWaiting among the callers
	maxRunning int           // concurrent tasks per lane; 0 means no limit

	mu      sync.Mutex // guards the fields below
	waiting int        // number of queued tasks
	turns   int        // runNextRead calls queued in the pool; less than waiting only if a lane is at maxRunning
	tenants map[entity.Tenant]*tenantQueue
	round   fifo[*tenantQueue] // tenants with runnable lanes, in round-robin order
}

type tenantQueue struct {
	number entity.Tenant
	lanes  map[laneKey]*lane
	round  fifo[*lane] // runnable lanes, in round-robin order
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
	forSteps             // asks from commands, tells and timers
)

type lane struct {
	laneKey
	tenant  *tenantQueue
	tasks   fifo[readTask]
	running int
	listed  bool // the lane is in tenant.round
}

const (
	// maxWaiting limits the queue to about a second of work, after which most clients retry anyway.
	maxWaiting = 4096
	// maxLaneLength limits the tasks per lane. A starting client sends a burst of requests, and the
	// profiles allow up to 120.
	maxLaneLength = 128
)

// queryConfig describes fairQueue.slots.
var queryConfig = limiter.Config{Name: "queries", Capacity: maxWaiting}

// add queues a task, or returns an error if there is no room. turn must schedule runNextRead in the pool,
// and report whether it succeeded.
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
	if ln.tasks.len() >= maxLaneLength && who.Number != 0 {
		return errTooManyPendingQueries.With(maxLaneLength)
	}
	q.slot = l.slots.EmptyLease(limiter.PartyOf(who))
	if err := q.slot.Resize(1); err != nil {
		return limitError(entity.Public(err), why == forQueries)
	}
	if l.turns <= l.waiting {
		if !turn() {
			q.slot.Release()
			return errQueriesUnavailable
		}
		l.turns++
	}
	if l.tenants == nil {
		l.tenants = map[entity.Tenant]*tenantQueue{}
	}
	l.tenants[t.number] = t
	t.lanes[ln.laneKey] = ln
	ln.tasks.push(q)
	l.waiting++
	l.schedule(ln)
	return nil
}

// next dequeues the next runnable task, and returns it with its lane and any canceled tasks that it
// skipped. The lane is nil if no task can run.
func (l *fairQueue) next() (q readTask, of *lane, gone []readTask) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.turns--
	for of == nil && l.round.len() > 0 {
		t := l.round.pop()
		ln := t.round.pop()
		ln.listed = false
		if t.round.len() > 0 {
			l.round.push(t)
		}
		for of == nil && ln.tasks.len() > 0 {
			q = ln.tasks.pop()
			q.slot.Release()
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

// finish marks one of a lane's tasks as done. It reports whether the caller must call next again, to make
// up for a worker that found nothing runnable.
func (l *fairQueue) finish(of *lane) (again bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	of.running--
	l.schedule(of)
	again = l.turns < l.waiting && l.round.len() > 0
	if again {
		l.turns++
	}
	return again
}

// schedule adds a runnable lane to the rotation, or deletes an idle one. l.mu must be held.
func (l *fairQueue) schedule(ln *lane) {
	switch t := ln.tenant; {
	case ln.listed:
	case ln.tasks.len() == 0 && ln.running == 0:
		delete(t.lanes, ln.laneKey)
		if len(t.lanes) == 0 {
			delete(l.tenants, t.number)
		}
	case ln.tasks.len() > 0 && (l.maxRunning == 0 || ln.running < l.maxRunning || ln.number == 0):
		if t.round.len() == 0 {
			l.round.push(t)
		}
		t.round.push(ln)
		ln.listed = true
	}
}

// A fifo is a queue that reuses its memory. The zero fifo is empty.
type fifo[T any] struct {
	items []T // the queue is items[next:]
	next  int
}

func (q *fifo[T]) len() int { return len(q.items) - q.next }

func (q *fifo[T]) push(item T) {
	if q.next > len(q.items)/2 && len(q.items) == cap(q.items) {
		left := copy(q.items, q.items[q.next:]) // Compact instead of growing.
		clear(q.items[left:])
		q.items = q.items[:left]
		q.next = 0
	}
	q.items = append(q.items, item)
}

// pop removes and returns the oldest item. The queue must not be empty.
func (q *fifo[T]) pop() (item T) {
	q.items[q.next], item = item, q.items[q.next]
	q.next++
	if q.next == len(q.items) {
		q.items = q.items[:0]
		q.next = 0
	}
	return item
}
