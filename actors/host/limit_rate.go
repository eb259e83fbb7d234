package host

import (
	"cmp"
	"fmt"
	"maps"
	"sync"
	"time"

	"kith.example/actors/entity"
)

// throttle enforces the minimum interval (Method.Pace) of methods such as Typing.Type. Its state is in
// memory, so a restart resets it.
type throttle struct {
	mu       sync.Mutex // guards the fields below
	since    time.Duration
	current  map[throttleKey]time.Duration // time of each key's last accepted call in this period
	previous map[throttleKey]time.Duration // the same for the previous period
}

type throttleKey struct {
	method *entity.Method
	to     entity.Ref
	caller uint64
	ends   bool // calls that end a state are tracked separately
}

const (
	// maxThrottleKeys limits a period's map to about 8 MB. A full map starts a new period, which can let
	// some calls through early.
	maxThrottleKeys = 64 << 10
	// throttlePeriod is how often the throttle rotates its maps. No method's pace may exceed it.
	throttlePeriod = 10 * time.Second
)

// checkPaces returns an error if a method's pace exceeds throttlePeriod.
func checkPaces(r *entity.Registry) error {
	for _, m := range r.Methods() {
		if m.Pace > throttlePeriod {
			return fmt.Errorf("%s: pace must be at most %v", m.Name, throttlePeriod)
		}
	}
	return nil
}

// take reports whether to accept a call at now, in Clock.Elapsed time. After a call that starts a state,
// one call that ends it is always accepted.
func (p *throttle) take(c *entity.Call, now time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current == nil || now-p.since >= throttlePeriod || len(p.current) >= maxThrottleKeys {
		p.previous = p.current
		p.current = map[throttleKey]time.Duration{}
		p.since = now
	}
	k := throttleKeyOf(c)
	last, ok := p.current[k]
	if !ok {
		last, ok = p.previous[k]
	}
	if ok && now-last < c.Method.Pace {
		return false
	}
	p.current[k] = now
	if !k.ends {
		k.ends = true
		delete(p.current, k)
		delete(p.previous, k)
	}
	return true
}

// refund undoes take for a failed call. Otherwise, a corrected retry would be silently dropped.
func (p *throttle) refund(c *entity.Call) {
	if c.Method.Pace == 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.current, throttleKeyOf(c))
	delete(p.previous, throttleKeyOf(c))
}

func throttleKeyOf(c *entity.Call) throttleKey {
	return throttleKey{c.Method, c.To, c.Caller.Number, c.Method.Ends(c.Req)}
}

// quotaState maps each quota key of an entity to the time, by Clock.Elapsed, when its full burst is
// available again. A restart resets it.
type quotaState map[uint64]time.Duration

// maxQuotaKeys is the size at which fully replenished keys are pruned from a quotaState. Only accepted
// calls add keys, so few remain after pruning.
const maxQuotaKeys = 4096

// spend charges an outcome's quotas. If any is exhausted, it charges none and turns the outcome into an
// error.
func (a *Activation) spend(out *entity.Outcome) {
	now := a.core.Clock.Elapsed()
	for _, q := range out.Quotas {
		if a.quotas[q.Key]-now > time.Duration(q.Burst-1)*q.Every {
			out.Reply = nil
			out.Signals = nil
			out.Asks = nil
			out.Err = cmp.Or(q.Err, entity.ErrRateLimited)
			return
		}
	}
	if a.quotas == nil {
		a.quotas = quotaState{}
	}
	if len(a.quotas) >= maxQuotaKeys {
		maps.DeleteFunc(a.quotas, func(_ uint64, paid time.Duration) bool { return paid <= now })
	}
	for _, q := range out.Quotas {
		a.quotas[q.Key] = max(a.quotas[q.Key], now) + q.Every
	}
}
