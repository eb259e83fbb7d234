package host

import (
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// A frozenClock never advances.
type frozenClock struct{ Clock }

func (frozenClock) Elapsed() time.Duration { return 0 }

func TestWatchdog_LimitsSlowQueries(t *testing.T) {
	r := &Replica{
		Config:  Config{Clock: frozenClock{}},
		queue:   fairQueue{maxRunning: 2},
		metrics: &metrics{overloaded: prometheus.NewCounter(prometheus.CounterOpts{Name: "overloaded"})},
	}
	after := func(took time.Duration) *watchdog { return &watchdog{replica: r, began: -took} }
	want := func(what string, w *watchdog, goesOn bool) {
		t.Helper()
		if why := w.Check(); (why == nil) != goesOn {
			t.Errorf("%s gets %v", what, why)
		} else if why != nil {
			w.end()
		}
	}
	first := after(slowAfter)
	want("the first slow one", first, true)
	want("the second", after(slowAfter), true)
	want("the third", after(slowAfter), false)
	want("a quick one", after(slowAfter-1), true)
	want("the first again", first, true)
	first.canceled = func() bool { return true }
	want("the first without its caller", first, false)
	want("one in its place", after(slowAfter), true)
}
