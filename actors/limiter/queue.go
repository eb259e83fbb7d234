package limiter

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"kith.example/actors/entity"
)

// A Queue shares workers, such as CPU cores, among all parties. The workers are a Pool, for which calls wait instead
// of failing. Waiting calls are served round-robin at each level, so a party with a long backlog delays another party
// by only one call. A Queue is safe for concurrent use.
type Queue struct {
	calls *Pool // the calls that wait or run

	mu        sync.Mutex // guards the fields below
	workers   *Pool      // guarded by mu instead of its own mutex
	waiting   []*call
	positions map[key]*position // of the parties with a call that waits or runs
	clock     uint64            // the latest position.order
}

type call struct {
	keys      []key
	positions []*position   // one for each key
	arrival   uint64        // Queue.clock when the call arrived
	started   chan struct{} // closed when the call has a worker
}

// A position is a party's place in the round-robin order.
type position struct {
	order uint64 // the lowest is served first
	calls int    // that wait or run
}

// NewQueue returns a Queue with the given number of workers. cfg.Capacity limits the calls that wait or run.
func (l *Limiter) NewQueue(cfg Config, workers int) *Queue { return newQueue(l.NewPool(cfg), workers) }

// NewTenantQueue is like NewQueue, for workers that one tenant has to itself. See NewTenantPool.
func NewTenantQueue(cfg Config, workers int) *Queue { return newQueue(NewTenantPool(cfg), workers) }

func newQueue(calls *Pool, workers int) *Queue {
	return &Queue{
		calls:     calls,
		workers:   NewTenantPool(Config{Capacity: int64(workers), PerAccount: calls.cfg.WorkersPerAccount}),
		positions: map[key]*position{},
	}
}

// Do waits for a worker and calls f. If the call gets no worker, Do returns an error like Acquire.
func (q *Queue) Do(ctx context.Context, party Party, f func() error) error {
	release, err := q.Acquire(ctx, party)
	if err != nil {
		return err
	}
	defer release()
	return f()
}

// Acquire waits for a worker. It fails at once like Pool.Take if the party has too many calls. If ctx ends first,
// it returns Config.ErrShare if the party or its developer has other calls in the queue, and else Config.ErrFull.
// Call release to free the worker; further calls do nothing.
func (q *Queue) Acquire(ctx context.Context, party Party) (release func(), err error) {
	lease, err := q.calls.Take(party, 1)
	if err != nil {
		return nil, err
	}
	c := &call{keys: lease.party.keys(new(keyBuffer)), started: make(chan struct{})}
	release = sync.OnceFunc(func() {
		q.leave(c)
		lease.Release()
	})
	if q.enter(c) {
		return release, nil
	}
	select {
	case <-c.started:
		return release, nil
	case <-ctx.Done():
		release()
		return nil, q.timeoutError(c)
	}
}

// timeoutError returns the error for a call that has left the queue without getting a worker.
func (q *Queue) timeoutError(c *call) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	for i, k := range c.keys {
		isResponsible := k.level == levelDeveloper || i == len(c.keys)-1
		if isResponsible && q.positions[k] != nil {
			return cmp.Or(q.calls.cfg.ErrShare, ErrShareExceeded)
		}
	}
	return cmp.Or(q.calls.cfg.ErrFull, entity.ErrServerOverloaded)
}

// enter adds c to the queue, and reports whether it got a worker at once.
func (q *Queue) enter(c *call) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.clock++
	c.arrival = q.clock
	for _, k := range c.keys {
		if q.positions[k] == nil {
			q.positions[k] = &position{order: q.clock}
		}
		q.positions[k].calls++
		c.positions = append(c.positions, q.positions[k])
	}
	if !q.canStart(c) {
		q.waiting = append(q.waiting, c)
		return false
	}
	q.workers.add(c.keys, 1)
	return true
}

// leave removes c. If c had a worker, its party moves to the end of the round, and waiting calls can start.
func (q *Queue) leave(c *call) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for i, t := range c.positions {
		t.calls--
		if t.calls == 0 {
			delete(q.positions, c.keys[i])
		}
	}
	if i := slices.Index(q.waiting, c); i >= 0 {
		q.waiting = slices.Delete(q.waiting, i, i+1)
		return
	}
	q.workers.add(c.keys, -1)
	q.moveToEnd(c)
	for i := q.findNext(); i >= 0; i = q.findNext() {
		next := q.waiting[i]
		q.waiting = slices.Delete(q.waiting, i, i+1)
		q.workers.add(next.keys, 1)
		q.moveToEnd(next)
		close(next.started)
	}
}

func (q *Queue) canStart(c *call) bool { return q.workers.check(c.keys, 1) == nil }

// findNext returns the index of the first waiting call in round-robin order that can start, or -1.
func (q *Queue) findNext() int {
	next := -1
	if q.workers.used == q.workers.cfg.Capacity {
		return next
	}
	for i, c := range q.waiting {
		if (next < 0 || c.isBefore(q.waiting[next])) && q.canStart(c) {
			next = i
		}
	}
	return next
}

// moveToEnd makes c's party the last in the round at every level.
func (q *Queue) moveToEnd(c *call) {
	q.clock++
	for _, t := range c.positions {
		t.order = q.clock
	}
}

// isBefore orders two calls by the positions at the first level where their parties differ, and otherwise by arrival.
func (c *call) isBefore(other *call) bool {
	for i := range min(len(c.positions), len(other.positions)) {
		if c.positions[i] != other.positions[i] {
			return c.positions[i].order < other.positions[i].order
		}
	}
	return c.arrival < other.arrival
}
