package host

import (
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"kith/actors/entity"
	"kith/actors/policy"
)

// Features bound their work in rows, and may be wrong about what a row costs. A transport charges a request only when it
// is answered, and knows nothing of its tells. So the time of each slow Step counts against its caller here, at once.

var effortPerMinute = policy.NewDuration("slow_request_time_per_minute", 6*time.Second, policy.Setting[time.Duration]{Min: time.Second, Max: policy.Unlimited,
	Profiles: map[string]time.Duration{"dev": policy.Unlimited, "bench": policy.Unlimited},
	About:    "is how long one person's slow commands may run, half of it at once, and as much again for the work that follows from them. 6 s: a tenth of a core."})

const (
	// slowStep is from when a Step counts. That of a message takes a thousandth of it.
	slowStep = 10 * time.Millisecond
	// maxCharge is the most that one Step counts: the machine may have stalled.
	maxCharge = time.Second
	// maxPenalty is the longest time that somebody waits.
	maxPenalty = 5 * time.Minute
	// budgetBurst is the time whose share can be used at once.
	budgetBurst = 30 * time.Second
)

// timeBudgets tracks the time that each caller's slow Steps have used. Every entry costs a slow
// Step, which bounds their number.
type timeBudgets struct {
	allClearAt atomic.Int64 // from when nobody has to wait, by Clock.Elapsed

	mu      sync.Mutex
	clearAt map[budgetKey]time.Duration // from when nothing of it counts
}

// budgetKey identifies the budget of a caller's commands, or of their tells.
type budgetKey struct {
	caller entity.Ref
	tells  bool
	in     entity.Ref // It only marks an entity whose tells were slow; zero: it is the sum.
}

// charge notes a slow Step, or slow answers to its questions. Those of timers and of server keys are nobody's.
func (e *timeBudgets) charge(j *Job, p *policy.Policy, took, now time.Duration) {
	call := j.call
	if j.IsTell() {
		call = &j.tell.Call
	}
	if call == nil || call.Caller.Number == 0 || call.Caller.Key() != "" || effortPerMinute.Of(p) == policy.Unlimited {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.clearAt == nil {
		e.clearAt = map[budgetKey]time.Duration{}
	}
	key := budgetKey{caller: call.Caller.Ref(), tells: j.call == nil}
	rest := time.Duration(float64(min(took, maxCharge)) / effortPerMinute.Of(p).Minutes())
	e.clearAt[key] = min(max(now, e.clearAt[key])+rest, now+budgetBurst+maxPenalty)
	if key.tells {
		e.clearAt[budgetKey{key.caller, true, j.tell.From}], e.clearAt[budgetKey{key.caller, true, call.To}] = e.clearAt[key], e.clearAt[key]
	}
	e.allClearAt.Store(max(e.allClearAt.Load(), int64(e.clearAt[key]-budgetBurst)))
}

// exhausted reports whether the caller has used up the time of their commands, and that of their tells. Others can make
// those slow, so they hold the caller back only where they ran. What protects one's own account, such as a block, always passes.
func (e *timeBudgets) exhausted(c *entity.Call, now time.Duration) (own, told bool) {
	if int64(now) >= e.allClearAt.Load() || c.Method.Urgent || c.Method.Internal || c.Caller.Key() != "" || c.Method.Frees && c.To == c.Caller.Ref() {
		return false, false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	over := func(told bool) bool {
		return e.clearAt[budgetKey{caller: c.Caller.Ref(), tells: told}] > now+budgetBurst
	}
	return over(false), over(true) && e.clearAt[budgetKey{c.Caller.Ref(), true, c.To}] > now
}

func (e *timeBudgets) tick(now time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	maps.DeleteFunc(e.clearAt, func(_ budgetKey, paid time.Duration) bool { return paid <= now })
}
