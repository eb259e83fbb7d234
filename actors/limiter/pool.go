package limiter

import (
	"cmp"
	"sync"

	"kith.example/actors/entity"
)

// Config describes a pool.
type Config struct {
	// Name labels the pool in metrics, such as "file_transfers".
	Name string
	// Capacity is the size of the pool, in the units that callers pass to Take.
	Capacity int64
	// PerAccount, if positive, limits each account or visitor even if the pool is otherwise empty.
	PerAccount int64
	// WorkersPerAccount, if positive, limits the workers of a Queue that each account or visitor occupies.
	WorkersPerAccount int64
	// ErrFull is returned if the whole pool is in use. The default is entity.ErrServerOverloaded.
	ErrFull *entity.Error
	// ErrShare is returned if the party has used up its share. The default is ErrShareExceeded.
	ErrShare *entity.Error
}

// A Pool is a resource of fixed size that all parties share. It is safe for concurrent use.
type Pool struct {
	cfg     Config
	tenants Tenants // may be nil
	private bool    // see NewTenantPool

	mu       sync.Mutex // guards the fields below
	used     int64
	held     map[key]int64 // only keys that hold something
	rejected int64
}

// A level is a kind of party below the node.
type level uint32

const (
	levelDeveloper level = iota
	levelTenant
	levelVisitors
	levelAccount
	levelCount
)

// fractions gives each level's part of the level above it. A developer usually has one busy tenant.
var fractions = [levelCount]Fraction{levelDeveloper: Half, levelTenant: ThreeQuarters, levelVisitors: Half, levelAccount: Half}

// A key identifies a party at one level.
type key struct {
	id     uint64
	tenant entity.Tenant
	level  level
}

// A resolvedParty is a Party with its place in the hierarchy. A Lease keeps it, so that it releases the same keys even if
// the tenants have changed.
type resolvedParty struct {
	account, developer    uint64
	tenant                entity.Tenant
	anonymous, onlyTenant bool
}

// A keyBuffer lets keys return a slice without allocating.
type keyBuffer [levelCount]key

// keys returns the party's keys from the top level down, without the levels that do not apply to it.
func (r resolvedParty) keys(buffer *keyBuffer) []key {
	keys := buffer[:0]
	if r.developer != 0 {
		keys = append(keys, key{level: levelDeveloper, id: r.developer})
	}
	if !r.onlyTenant {
		keys = append(keys, key{level: levelTenant, tenant: r.tenant})
	}
	if r.anonymous && r.tenant != 0 {
		keys = append(keys, key{level: levelVisitors, tenant: r.tenant})
	}
	if r.account != 0 {
		keys = append(keys, key{level: levelAccount, tenant: r.tenant, id: r.account})
	}
	return keys
}

// A Lease is a number of units that a party has taken from a Pool. The zero Lease holds nothing. A Lease is not safe
// for concurrent use, and only one copy of it may be used.
type Lease struct {
	pool  *Pool
	party resolvedParty
	units int64
}

// Take charges units to a party, or returns Config.ErrFull or Config.ErrShare. It never waits. Release the lease when
// the units are no longer in use.
func (p *Pool) Take(party Party, units int64) (Lease, error) {
	lease := p.EmptyLease(party)
	err := lease.Resize(units)
	return lease, err
}

// EmptyLease returns a lease of no units, which Resize can enlarge.
func (p *Pool) EmptyLease(party Party) Lease {
	r := resolvedParty{account: party.Account, tenant: party.Tenant, anonymous: party.Anonymous, onlyTenant: p.private}
	if p.tenants != nil && party.Tenant != 0 {
		r.developer = p.tenants.Developer(party.Tenant)
		r.onlyTenant = p.tenants.Len() <= 1
	}
	return Lease{pool: p, party: r}
}

// Units returns the size of the lease.
func (l *Lease) Units() int64 { return l.units }

// Resize changes the size of the lease. If it cannot grow, it keeps its size, and Resize fails like Pool.Take.
func (l *Lease) Resize(units int64) error {
	change := units - l.units
	if change == 0 {
		return nil
	}
	var buffer keyBuffer
	p := l.pool
	keys := l.party.keys(&buffer)
	p.mu.Lock()
	defer p.mu.Unlock()
	if change > 0 {
		if err := p.check(keys, change); err != nil {
			p.rejected++
			return err
		}
	}
	p.add(keys, change)
	l.units = units
	return nil
}

// Release returns all of the lease's units to its pool. It is idempotent.
func (l *Lease) Release() {
	_ = l.Resize(0) // Shrinking cannot fail.
}

// Stats describes the state of a pool.
type Stats struct {
	Config
	Used     int64 // units in use
	Rejected int64 // requests for units that failed since the pool was created
}

// Stats returns the pool's current state.
func (p *Pool) Stats() Stats {
	p.mu.Lock()
	defer p.mu.Unlock()
	return Stats{Config: p.cfg, Used: p.used, Rejected: p.rejected}
}

// SetCapacity changes Config.Capacity. Existing leases stay valid.
func (p *Pool) SetCapacity(units int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cfg.Capacity = units
}

// check returns an error if a party may not take more units. p.mu must be held.
func (p *Pool) check(keys []key, units int64) error {
	share := Share{Held: p.used, Room: max(0, p.cfg.Capacity-p.used)}
	isFull := units > share.Room
	for _, k := range keys {
		share = share.Divide(p.held[k], fractions[k.level])
		if k.level == levelAccount && p.cfg.PerAccount > 0 {
			share.Room = min(share.Room, p.cfg.PerAccount-share.Held)
		}
	}
	switch {
	case units <= share.Room:
		return nil
	case isFull && (share.Held == 0 || len(keys) == 0):
		return cmp.Or(p.cfg.ErrFull, entity.ErrServerOverloaded)
	}
	return cmp.Or(p.cfg.ErrShare, ErrShareExceeded)
}

// add changes what a party holds at every level. p.mu must be held.
func (p *Pool) add(keys []key, units int64) {
	p.used += units
	for _, k := range keys {
		held := p.held[k] + units
		if held == 0 {
			delete(p.held, k)
		} else {
			p.held[k] = held
		}
	}
}
