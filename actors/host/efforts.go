package host

import (
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"kith/actors/entity"
	"kith/actors/policy"
)

// Features bound their work in rows, and may be wrong about what a row costs. A door charges a request only when it
// is answered, and knows nothing of its tells. So the time of each slow Step counts against its caller here, at once.

var effortPerMinute = policy.NewDuration("effort_per_minute", 6*time.Second, policy.Setting[time.Duration]{Min: time.Second, Max: policy.Unlimited,
	Profiles: map[string]time.Duration{"dev": policy.Unlimited, "bench": policy.Unlimited},
	About:    "is how long one person's slow commands may run, half of it at once, and as much again for the work that follows from them. 6 s: a tenth of a core."})

const (
	// slowStep is from when a Step counts. That of a message takes a thousandth of it.
	slowStep = 10 * time.Millisecond
	// maxCounted is the most that one Step counts: the machine may have stalled.
	maxCounted = time.Second
	// maxRest is the longest time that somebody waits.
	maxRest = 5 * time.Minute
	// effortAtOnce is the time whose share can be used at once.
	effortAtOnce = 30 * time.Second
)

// efforts has the callers who have had slow Steps lately. Each entry has cost such a Step, which bounds their number.
type efforts struct {
	allRested atomic.Int64 // from when nobody has to wait, by Clock.Elapsed

	mu   sync.Mutex
	paid map[effort]time.Duration // from when nothing of it counts
}

// An effort is that of a caller's own commands, or of their tells.
type effort struct {
	of   entity.Ref
	told bool
	in   entity.Ref // It only marks an entity whose tells were slow; zero: it is the sum.
}

// count notes a slow Step, or slow answers to its questions. Those of timers and of server keys are nobody's.
func (e *efforts) count(j *Job, p *policy.Policy, took, now time.Duration) {
	call := j.call
	if j.IsTell() {
		call = &j.tell.Call
	}
	if call == nil || call.Caller.Number == 0 || call.Caller.Key() != "" || effortPerMinute.Of(p) == policy.Unlimited {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.paid == nil {
		e.paid = map[effort]time.Duration{}
	}
	key := effort{of: call.Caller.Ref(), told: j.call == nil}
	rest := time.Duration(float64(min(took, maxCounted)) / effortPerMinute.Of(p).Minutes())
	e.paid[key] = min(max(now, e.paid[key])+rest, now+effortAtOnce+maxRest)
	if key.told {
		e.paid[effort{key.of, true, j.tell.From}], e.paid[effort{key.of, true, call.To}] = e.paid[key], e.paid[key]
	}
	e.allRested.Store(max(e.allRested.Load(), int64(e.paid[key]-effortAtOnce)))
}

// spent reports whether the caller has used up the time of their commands, and that of their tells. Others can make
// those slow, so they hold the caller back only where they ran. What protects one's own account, such as a block, always passes.
func (e *efforts) spent(c *entity.Call, now time.Duration) (own, told bool) {
	if int64(now) >= e.allRested.Load() || c.Method.Urgent || c.Method.Internal || c.Caller.Key() != "" || c.Method.Frees && c.To == c.Caller.Ref() {
		return false, false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	over := func(told bool) bool { return e.paid[effort{of: c.Caller.Ref(), told: told}] > now+effortAtOnce }
	return over(false), over(true) && e.paid[effort{c.Caller.Ref(), true, c.To}] > now
}

func (e *efforts) tick(now time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	maps.DeleteFunc(e.paid, func(_ effort, paid time.Duration) bool { return paid <= now })
}
