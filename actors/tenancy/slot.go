package tenancy

import (
	"sync"
	"time"
)

// A Slot holds one component's state for each tenant. The state is built on first use, and is garbage
// collected after the tenant is removed, so it must not own a goroutine or an open file. A Slot is safe
// for concurrent use.
type Slot[T any] struct {
	build func(t *Tenant, old *T) *T
}

type cell[T any] struct {
	mu      sync.Mutex // guards the fields below
	version uint64     // of the Tenant that value was built for
	value   *T
}

// NewSlot returns a Slot that calls build on a tenant's first use, and on the first use after each change
// to the tenant. old is the previous result, or nil. build can return old to keep the state.
func NewSlot[T any](build func(t *Tenant, old *T) *T) *Slot[T] { return &Slot[T]{build} }

// Of returns the state for t or a later version of it. It returns nil if t is nil.
func (s *Slot[T]) Of(t *Tenant) *T {
	if t == nil {
		return nil
	}
	found, ok := t.slots.Load(s)
	if !ok {
		found, _ = t.slots.LoadOrStore(s, new(cell[T]))
	}
	c := found.(*cell[T])
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.version < t.version {
		c.value = s.build(t, c.value)
		c.version = t.version
	}
	return c.value
}

// IfUsed is like Of, but returns nil if Of has never been called for the tenant. Use it in loops over all
// tenants.
func (s *Slot[T]) IfUsed(t *Tenant) *T {
	if _, ok := t.slots.Load(s); !ok {
		return nil
	}
	return s.Of(t)
}

const (
	// maxUncached is the number of tenants up to which a Summary is always current.
	maxUncached = 100
	// summaryTTLPerTenant keeps the CPU share of a Summary constant. 10,000 tenants are read every 5 minutes.
	summaryTTLPerTenant = 30 * time.Millisecond
)

// A Summary caches a value that is computed by reading every tenant's rows, such as a metric. The zero
// value is ready for use.
type Summary[T any] struct {
	mu    sync.Mutex // guards the fields below
	until time.Time
	value T
}

// Get returns compute(r.All()). With more than 100 tenants, it reuses the result for 30 ms per tenant.
func (s *Summary[T]) Get(r *Registry, now time.Time, compute func([]*Tenant) T) T {
	all := r.All()
	if len(all) <= maxUncached {
		return compute(all)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !now.Before(s.until) {
		s.value = compute(all)
		s.until = now.Add(time.Duration(len(all)) * summaryTTLPerTenant)
	}
	return s.value
}
