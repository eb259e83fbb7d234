// Package limiter divides a node's shared resources fairly. Every pool and queue that clients can fill uses it:
// connections, memory, password hashing, file transfers, outgoing requests and so on.
//
// Accounts and apps cost an attacker nothing, so a limit per account is not enough. A [Pool] counts use at four
// levels: the node, a developer, one of their tenants, and one of its accounts. At each level, [Share.Divide]
// applies the same rule:
//
//   - A party can hold a fixed fraction of what the others leave, so its share shrinks as the pool fills.
//   - The last quarter is reserved for parties that hold little or nothing.
//
// This is the dynamic threshold of Choudhury and Hahne, "Dynamic Queue Length Thresholds for Shared-Memory Packet
// Switches" (1998), applied to a hierarchy. Equal fixed shares would waste most of a pool when tenants are many and
// idle. Preemption is not possible, because a request that has been sent cannot be taken back.
package limiter

import (
	"maps"
	"slices"
	"sync"

	"kith.example/actors/entity"
)

// A Party is who a unit of a resource is charged to.
type Party struct {
	// Tenant is 0 if the tenant is not known yet. All such parties together count as one tenant.
	Tenant entity.Tenant
	// Account is a user's number, or any other ID within the tenant. It is 0 for the tenant's own work, such as
	// its webhooks, which can use the tenant's whole share.
	Account uint64
	// Anonymous means that Account identifies a visitor's network. All visitors of a tenant together count as one
	// account, which they divide among them.
	Anonymous bool
}

// PartyOf returns the party that pays for a caller's requests. A bot counts as its owner.
func PartyOf(c entity.Caller) Party {
	return Party{Tenant: c.Tenant, Account: c.Account(), Anonymous: c.IsAnonymous()}
}

// Tenants tells a Limiter where a tenant is in the hierarchy.
type Tenants interface {
	// Developer returns the ID of the developer who owns a tenant, or 0 if the operator owns it.
	Developer(entity.Tenant) uint64
	// Len returns the number of tenants. A node's only tenant can use the whole of each pool.
	Len() int
}

// A Limiter holds the pools of one node. It is safe for concurrent use. A nil Limiter creates pools for which every
// tenant belongs to the operator.
type Limiter struct {
	tenants Tenants

	mu    sync.Mutex       // guards pools
	pools map[string]*Pool // by name
}

// New returns a Limiter without pools.
func New(tenants Tenants) *Limiter {
	return &Limiter{tenants: tenants, pools: map[string]*Pool{}}
}

// NewPool returns an empty pool. It replaces any earlier pool of the same name in Pools.
func (l *Limiter) NewPool(cfg Config) *Pool {
	p := &Pool{cfg: cfg, held: map[key]int64{}}
	if l == nil {
		return p
	}
	p.tenants = l.tenants
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pools[cfg.Name] = p
	return p
}

// NewTenantPool returns a pool that one tenant has to itself, such as the connections to its mail server. It divides
// only among accounts, and no Limiter lists it.
func NewTenantPool(cfg Config) *Pool {
	return &Pool{cfg: cfg, private: true, held: map[key]int64{}}
}

// Pools returns all pools, sorted by name.
func (l *Limiter) Pools() []*Pool {
	l.mu.Lock()
	defer l.mu.Unlock()
	var all []*Pool
	for _, name := range slices.Sorted(maps.Keys(l.pools)) {
		all = append(all, l.pools[name])
	}
	return all
}
