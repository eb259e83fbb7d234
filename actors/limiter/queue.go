package limiter

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"kith/actors/entity"
)

// A Queue shares a few workers, such as CPU cores, among all parties. A Pool limits the calls that wait or run, and a
// free worker serves them round-robin at each level. A party with a long backlog therefore delays another party by
// only one call per worker. A Queue is safe for concurrent use.
type Queue struct {
	pool *Pool

	mu      sync.Mutex // guards the fields below
	idle    int        // workers; positive only if no call waits
	waiting []*waiter
	turns   map[key]*turn // of the parties with a call that waits or runs
	clock   uint64        // the latest turn.order
}

type waiter struct {
	path  path
	order uint64        // of arrival
	ready chan struct{} // closed when the waiter has a worker
}

// A turn is a party's position in the round-robin order.
type turn struct {
	order uint64 // the lowest is served first
	calls int    // that wait or run
}

// NewQueue returns a Queue with the given number of workers. cfg.Capacity limits the calls that wait or run.
func (l *Limiter) NewQueue(cfg Config, workers int) *Queue {
	return &Queue{pool: l.NewPool(cfg), idle: workers, turns: map[key]*turn{}}
}

// Do waits for a worker and calls f. If the call is not admitted, it returns an error like Acquire.
func (q *Queue) Do(ctx context.Context, party Party, f func() error) error {
	release, err := q.Acquire(ctx, party)
	if err != nil {
		return err
	}
	defer release()
	return f()
}

// Acquire waits for a worker. It fails at once like Pool.Take if the party has too many calls, and returns
// Config.ErrFull if ctx ends first. Call release to free the worker; further calls do nothing.
func (q *Queue) Acquire(ctx context.Context, party Party) (release func(), err error) {
	lease, err := q.pool.Take(party, 1)
	if err != nil {
		return nil, err
	}
	w := &waiter{path: lease.path, ready: make(chan struct{})}
	release = sync.OnceFunc(func() {
		q.leave(w)
		lease.Release()
	})
	if q.enter(w) {
		return release, nil
	}
	select {
	case <-w.ready:
		return release, nil
	case <-ctx.Done():
		release()
		return nil, cmp.Or(q.pool.cfg.ErrFull, entity.ErrServerOverloaded)
	}
}

// enter adds w to the queue, and reports whether it got a worker at once.
func (q *Queue) enter(w *waiter) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.clock++
	w.order = q.clock
	for _, k := range w.path.all() {
		if q.turns[k] == nil {
			q.turns[k] = &turn{order: q.clock}
		}
		q.turns[k].calls++
	}
	if q.idle > 0 {
		q.idle--
		return true
	}
	q.waiting = append(q.waiting, w)
	return false
}

// leave removes w. If w had a worker, its party moves to the end of the round, and the next waiter gets the worker.
func (q *Queue) leave(w *waiter) {
	q.mu.Lock()
	defer q.mu.Unlock()
	index := slices.Index(q.waiting, w)
	if index >= 0 {
		q.waiting = slices.Delete(q.waiting, index, index+1)
	} else {
		q.moveToEnd(w)
		q.serveNext()
	}
	for _, k := range w.path.all() {
		q.turns[k].calls--
		if q.turns[k].calls == 0 {
			delete(q.turns, k)
		}
	}
}

// serveNext gives a free worker to the waiter whose turn it is. q.mu must be held.
func (q *Queue) serveNext() {
	if len(q.waiting) == 0 {
		q.idle++
		return
	}
	next := slices.MinFunc(q.waiting, q.compare)
	q.waiting = slices.DeleteFunc(q.waiting, func(w *waiter) bool { return w == next })
	q.moveToEnd(next)
	close(next.ready)
}

// moveToEnd makes w's party the last in the round at every level. q.mu must be held.
func (q *Queue) moveToEnd(w *waiter) {
	q.clock++
	for _, k := range w.path.all() {
		q.turns[k].order = q.clock
	}
}

// compare orders two waiters by the turns at the first level where their parties differ, and otherwise by arrival.
func (q *Queue) compare(a, b *waiter) int {
	for i := range min(a.path.len, b.path.len) {
		if keyA, keyB := a.path.keys[i], b.path.keys[i]; keyA != keyB {
			return cmp.Compare(q.turns[keyA].order, q.turns[keyB].order)
		}
	}
	return cmp.Compare(a.order, b.order)
}
