package host

import (
	"fmt"
	"sync"
	"time"

	"kith/actors/entity"
)

// paces limits how often a caller can use methods with a pace, like Typing.Type. It is not
// durable: after a restart everybody may call at once.
type paces struct {
	mu    sync.Mutex // guards what is below
	since time.Duration
	heard map[pace]time.Duration // the last accepted calls, since then
	older map[pace]time.Duration // those of the period before
}

type pace struct {
	method *entity.Method
	to     entity.Ref
	caller uint64
	ends   bool // calls that end a state are counted apart from those that begin one
}

const (
	// maxPaces bounds the calls of one period; about 8 MB. After that many callers a new
	// period begins, so some are accepted too early.
	maxPaces = 64 << 10
	// paceTurn is the length of a period. No pace may be longer.
	paceTurn = 10 * time.Second
)

// checkPaces refuses methods whose pace is longer than a period.
func checkPaces(r *entity.Registry) error {
	for _, m := range r.Methods() {
		if m.Pace > paceTurn {
			return fmt.Errorf("%s: a pace is at most %v", m.Name, paceTurn)
		}
	}
	return nil
}

// take reports whether a call is accepted at a time by Clock.Elapsed. One that ends a state
// is accepted once after each call that began one, however soon it comes.
func (p *paces) take(c *entity.Call, now time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.heard == nil || now-p.since >= paceTurn || len(p.heard) >= maxPaces {
		p.older, p.heard, p.since = p.heard, map[pace]time.Duration{}, now
	}
	k := paceOf(c)
	last, ok := p.heard[k]
	if !ok {
		last, ok = p.older[k]
	}
	if ok && now-last < c.Method.Pace {
		return false
	}
	p.heard[k] = now
	if !k.ends {
		k.ends = true
		delete(p.heard, k)
		delete(p.older, k)
	}
	return true
}

// giveBack forgets a call that was refused. Otherwise the corrected call would be answered and dropped.
func (p *paces) giveBack(c *entity.Call) {
	if c.Method.Pace == 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.heard, paceOf(c))
	delete(p.older, paceOf(c))
}

func paceOf(c *entity.Call) pace { return pace{c.Method, c.To, c.Caller.Number, c.Method.Ends(c.Req)} }
