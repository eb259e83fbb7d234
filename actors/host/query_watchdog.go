package host

import (
	"time"

	"kith.example/actors/entity"
)

const (
	// slowAfter is the duration after which a query is considered slow. Only searches of very long texts
	// approach it.
	slowAfter = 500 * time.Millisecond
	// maxQueryTime is the timeout for any query. It also limits how long a client's query can be queued.
	maxQueryTime = 10 * time.Second
)

// watchdog limits the running time of one query, because row limits do not bound the cost per row.
// All slow queries together get one user's share of the pool.
type watchdog struct {
	replica  *Replica
	began    time.Duration
	canceled func() bool // may be nil
	slow     bool        // counted in Replica.slow
}

// Check returns an error if the query must be aborted.
func (w *watchdog) Check() *entity.Error {
	took := w.replica.Clock.Elapsed() - w.began
	switch {
	case took < slowAfter:
		return nil
	case w.canceled != nil && w.canceled():
		return errQueryCanceled
	case took < maxQueryTime && (w.slow || w.acquireSlowSlot()):
		return nil
	}
	w.replica.metrics.overloaded.Inc()
	return entity.ErrServerOverloaded
}

func (w *watchdog) acquireSlowSlot() bool {
	w.slow = true
	return int(w.replica.slow.Add(1)) <= w.replica.queue.maxRunning || w.replica.queue.maxRunning == 0
}

func (w *watchdog) end() {
	if w.slow {
		w.replica.slow.Add(-1)
	}
}
