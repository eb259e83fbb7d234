package host

import (
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
)

// This file charges the duration of each slow Step to its caller as soon as the Step ends. The other
// limits are not enough: features limit rows rather than time, and the gateway charges a request only on
// completion and cannot see its tells.
//
// Tells are never delayed, because other users' tells are queued behind them. Short Steps and timers without a caller
// are not charged, so they must be cheap. The time is wall-clock time, so a CPU-starved server rejects calls sooner.

var slowTimePerMinute = policy.NewDuration("slow_request_time_per_minute", 6*time.Second, policy.Setting[time.Duration]{Min: time.Second, Max: policy.Unlimited,
	Profiles: map[string]time.Duration{"dev": policy.Unlimited, "bench": policy.Unlimited},
	About:    "limits the processing time of the slow commands of one user and their bots per minute. Half of it can be used in a burst. Background work caused by the user has a separate budget of the same size. 6 seconds is a tenth of a core."})

const (
	// slowStep is the duration above which a Step is charged. Sending a message takes about a thousandth
	// of it.
	slowStep = 10 * time.Millisecond
	// maxCharge caps the charge for one Step, in case the machine stalled.
	maxCharge = time.Second
	// maxPenalty caps how long a caller can be blocked.
	maxPenalty = 5 * time.Minute
	// budgetBurst sets the burst size: a caller can spend this period's budget at once.
	budgetBurst = 30 * time.Second
)

// timeBudgets tracks the time that each caller's slow Steps have used. Every entry costs a slow
// Step, which bounds their number.
type timeBudgets struct {
	allClearAt atomic.Int64 // Clock.Elapsed after which no caller is over budget

	mu      sync.Mutex
	clearAt map[budgetKey]time.Duration // when each budget is fully replenished
}

// budgetKey identifies the budget of a caller's commands, or of their tells.
type budgetKey struct {
	caller entity.Ref
	tells  bool
	in     entity.Ref // marks an entity where tells were slow; zero for the caller's total
}

// charge bills a slow Step or slow asks to the job's caller. Timers and server keys are not charged.
func (e *timeBudgets) charge(j *Job, p *policy.Policy, took, now time.Duration) {
	call := j.call
	if j.IsTell() {
		call = &j.tell.Call
	}
	if call == nil || call.Caller.Number == 0 || call.Caller.Key() != "" || slowTimePerMinute.Of(p) == policy.Unlimited {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.clearAt == nil {
		e.clearAt = map[budgetKey]time.Duration{}
	}
	key := budgetKey{caller: call.Caller.AccountRef(), tells: j.call == nil}
	rest := time.Duration(float64(min(took, maxCharge)) / slowTimePerMinute.Of(p).Minutes())
	e.clearAt[key] = min(max(now, e.clearAt[key])+rest, now+budgetBurst+maxPenalty)
	if key.tells {
		e.clearAt[budgetKey{key.caller, true, j.tell.From}] = e.clearAt[key]
		e.clearAt[budgetKey{key.caller, true, call.To}] = e.clearAt[key]
	}
	e.allClearAt.Store(max(e.allClearAt.Load(), int64(e.clearAt[key]-budgetBurst)))
}

// exhausted reports whether the caller is over budget for commands (own) and for tells (told). Other users
// can make a caller's tells slow, so the tell budget applies only on the entities involved. Calls that
// protect the caller's account, such as blocking a user, are exempt.
func (e *timeBudgets) exhausted(c *entity.Call, now time.Duration) (own, told bool) {
	if int64(now) >= e.allClearAt.Load() || c.Method.Urgent || isServerWork(c) || c.Caller.Key() != "" || c.Method.Frees && c.To == c.Caller.Ref() {
		return false, false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	over := func(told bool) bool {
		return e.clearAt[budgetKey{caller: c.Caller.AccountRef(), tells: told}] > now+budgetBurst
	}
	return over(false), over(true) && e.clearAt[budgetKey{c.Caller.AccountRef(), true, c.To}] > now
}

func (e *timeBudgets) tick(now time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	maps.DeleteFunc(e.clearAt, func(_ budgetKey, paid time.Duration) bool { return paid <= now })
}
