package host

import (
	"fmt"
	"maps"
	"sync"
	"time"

	"kith/actors/entity"
)

// throttle limits how often a caller can use methods with a pace, like Typing.Type. It is not
// durable: after a restart everybody may call at once.
type throttle struct {
	mu       sync.Mutex // guards what is below
	since    time.Duration
	current  map[throttleKey]time.Duration // the last accepted calls, since then
	previous map[throttleKey]time.Duration // those of the period before
}

type throttleKey struct {
	method *entity.Method
	to     entity.Ref
	caller uint64
	ends   bool // calls that end a state are counted apart from those that begin one
}

const (
	// maxThrottleKeys bounds the calls of one period; about 8 MB. After that many callers a new
	// period begins, so some are accepted too early.
	maxThrottleKeys = 64 << 10
	// throttlePeriod is the length of a period. No pace may be longer.
	throttlePeriod = 10 * time.Second
)

// checkPaces refuses methods whose pace is longer than a period.
func checkPaces(r *entity.Registry) error {
	for _, m := range r.Methods() {
		if m.Pace > throttlePeriod {
			return fmt.Errorf("%s: a pace is at most %v", m.Name, throttlePeriod)
		}
	}
	return nil
}

// take reports whether a call is accepted at a time by Clock.Elapsed. One that ends a state
// is accepted once after each call that began one, however soon it comes.
func (p *throttle) take(c *entity.Call, now time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current == nil || now-p.since >= throttlePeriod || len(p.current) >= maxThrottleKeys {
		p.previous, p.current, p.since = p.current, map[throttleKey]time.Duration{}, now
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

// refund forgets a call that was refused. Otherwise the corrected call would be answered and dropped.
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

// maxQuotaKeys is the number of keys from which those are dropped that owe nothing. Only uses that were granted add keys, so
// few of them are left then.
const maxQuotaKeys = 4096

// spend refuses an outcome unless all its quotas have room. A refusal uses up none of them.
func (a *Activation) spend(out *entity.Outcome) {
	now := a.core.Clock.Elapsed()
	for _, q := range out.Quotas {
		if a.quotas[q.Key]-now > time.Duration(q.Burst-1)*q.Every {
			out.Reply, out.Signals, out.Asks, out.Err = nil, nil, nil, q.Err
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
