package host

import (
	"time"

	"kith/actors/entity"
)

const (
	// slowAfter is when a query counts as slow. Only a search through very long texts comes near it.
	slowAfter = 500 * time.Millisecond
	// maxQueryTime ends every query. That of a client waits no longer for its turn, either.
	maxQueryTime = 10 * time.Second
)

var errTooSlow = entity.Errorf(entity.Overloaded, "too many queries wait; try again")

// A warden watches the time of one query, because features bound their work in rows, and may be wrong about what a row costs.
// All slow queries together get only the part of the pool that one user may have.
type warden struct {
	of    *Replica
	began time.Duration
	gone  func() bool // may be nil
	slow  bool        // it counts in of.slow
}

// Check returns why the query must end, or nil.
func (w *warden) Check() *entity.Error {
	took := w.of.Clock.Elapsed() - w.began
	switch {
	case took < slowAfter:
		return nil
	case w.gone != nil && w.gone():
		return errGone
	case took < maxQueryTime && (w.slow || w.findsPlace()):
		return nil
	}
	w.of.metrics.overloaded.Inc()
	return errTooSlow
}

func (w *warden) findsPlace() bool {
	w.slow = true
	return int(w.of.slow.Add(1)) <= w.of.lines.atOnce || w.of.lines.atOnce == 0
}

func (w *warden) end() {
	if w.slow {
		w.of.slow.Add(-1)
	}
}
