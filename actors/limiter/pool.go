package limiter

import (
	"cmp"
	"sync"

	"kith/actors/entity"
)

// Config describes a pool.
type Config struct {
	// Name labels the pool in metrics, such as "file_transfers".
	Name string
	// Capacity is the size of the pool, in the units that callers pass to Take.
	Capacity int64
	// PerAccount, if positive, limits each account or visitor even if the pool is otherwise empty.
	PerAccount int64
	// ErrFull is returned if the whole pool is in use. The default is entity.ErrServerOverloaded.
	ErrFull *entity.Error
	// ErrShare is returned if the party has used up its share. The default is ErrShareExceeded.
	ErrShare *entity.Error
}

// A Pool is a resource of fixed size that all parties share. It is safe for concurrent use.
type Pool struct {
	cfg     Config
	tenants Tenants // may be nil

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

// A path lists a party's keys from the top level down, without the levels that do not apply to it.
type path struct {
	keys [levelCount]key
	len  int
}

func (p *path) add(k key) {
	p.keys[p.len] = k
	p.len++
}

func (p *path) all() []key { return p.keys[:p.len] }

// A Lease is a number of units that a party has taken from a Pool. The zero Lease holds nothing.
type Lease struct {
	pool  *Pool
	path  path
	units int64
}

// Take charges units to a party, or returns Config.ErrFull or Config.ErrShare. It never waits. Release the lease when
// the units are no longer in use.
func (p *Pool) Take(party Party, units int64) (Lease, error) {
	lease := Lease{pool: p, path: p.pathOf(party), units: units}
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.check(&lease.path, units); err != nil {
		p.rejected++
		return Lease{}, err
	}
	p.add(&lease.path, units)
	return lease, nil
}

// Release returns the lease's units to its pool. Further calls on the same Lease do nothing, but a copy must not be
// released too. It is not safe for concurrent use.
func (l *Lease) Release() {
	p := l.pool
	if p == nil {
		return
	}
	l.pool = nil
	p.mu.Lock()
	defer p.mu.Unlock()
	p.add(&l.path, -l.units)
}

// Stats describes the state of a pool.
type Stats struct {
	Config
	Used     int64 // units in use
	Rejected int64 // calls of Take that failed since the pool was created
}

// Stats returns the pool's current state.
func (p *Pool) Stats() Stats {
	p.mu.Lock()
	defer p.mu.Unlock()
	return Stats{Config: p.cfg, Used: p.used, Rejected: p.rejected}
}

func (p *Pool) pathOf(party Party) (to path) {
	onlyTenant := false
	if p.tenants != nil && party.Tenant != 0 {
		onlyTenant = p.tenants.Len() == 1
		if developer := p.tenants.Developer(party.Tenant); developer != 0 {
			to.add(key{level: levelDeveloper, id: developer})
		}
	}
	if !onlyTenant {
		to.add(key{level: levelTenant, tenant: party.Tenant})
	}
	if party.Anonymous && party.Tenant != 0 {
		to.add(key{level: levelVisitors, tenant: party.Tenant})
	}
	if party.Account != 0 {
		to.add(key{level: levelAccount, tenant: party.Tenant, id: party.Account})
	}
	return to
}

// check returns an error if a party may not take more units. p.mu must be held.
func (p *Pool) check(to *path, units int64) error {
	share := Share{Held: p.used, Room: max(0, p.cfg.Capacity-p.used)}
	isFull := units > share.Room
	for _, k := range to.all() {
		share = share.Divide(p.held[k], fractions[k.level])
		if k.level == levelAccount && p.cfg.PerAccount > 0 {
			share.Room = min(share.Room, p.cfg.PerAccount-share.Held)
		}
	}
	switch {
	case units <= share.Room:
		return nil
	case isFull && (share.Held == 0 || to.len == 0):
		return cmp.Or(p.cfg.ErrFull, entity.ErrServerOverloaded)
	}
	return cmp.Or(p.cfg.ErrShare, ErrShareExceeded)
}

// add changes what a party holds at every level. p.mu must be held.
func (p *Pool) add(to *path, units int64) {
	p.used += units
	for _, k := range to.all() {
		held := p.held[k] + units
		if held == 0 {
			delete(p.held, k)
		} else {
			p.held[k] = held
		}
	}
}
