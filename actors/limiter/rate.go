package limiter

import "time"

// A Rate divides a number of units per second, such as bandwidth. It is a Pool that empties every second, and is safe
// for concurrent use.
type Rate struct {
	pool   *Pool
	second int64 // the Unix time of the units in pool; guarded by pool.mu
}

// NewRate returns a Rate of cfg.Capacity units per second.
func (l *Limiter) NewRate(cfg Config) *Rate { return &Rate{pool: l.NewPool(cfg)} }

// Allow charges units to a party, and reports whether they fit its share of the current second.
func (r *Rate) Allow(party Party, units int64, now time.Time) bool {
	p := r.pool
	p.mu.Lock()
	if now.Unix() != r.second {
		r.second = now.Unix()
		p.used = 0
		clear(p.held)
	}
	p.mu.Unlock()
	_, err := p.Take(party, units)
	return err == nil
}
