// Package tenancy holds the tenants that a node serves, from the configuration file and from the store.
//
// Tenants change while the server runs, so components look them up in the Registry on each use, and must
// handle a tenant that no longer exists. A component keeps its own per-tenant state in a Slot instead of a
// map, so that an idle tenant costs it nothing and a removed tenant leaves nothing behind.
package tenancy

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/policy"
)

const (
	// MaxLabels limits the configured tenants that have their own metric label.
	MaxLabels = 100
	// OtherLabel is the metric label of stored tenants, and of configured tenants beyond MaxLabels. It is
	// not a valid tenant name.
	OtherLabel = "(other)"
)

// A Tenant is one version of a tenant. It is immutable once it is in a Registry; to change it, pass a
// modified copy to Registry.Update.
type Tenant struct {
	Name      string
	Number    entity.Tenant // never reused, unlike the name
	Policy    *policy.Policy
	Stored    bool   // defined in the store rather than in the configuration file
	Suspended bool   // clients are rejected, but timers and operator commands still run
	Developer uint64 // identifies the developer who created it in the portal, or 0
	Host      string // the tenant's own host name in lower case, or "" if it uses the server's
	Settings  any    // the remaining settings; only package server knows the type

	Org, App, ClientID string // identify a stored tenant in the REST API; empty for a configured tenant

	label         string
	version       uint64
	policyChanges uint64
	slots         *sync.Map // from *Slot[T] to *cell[T]; shared by all versions
	meter         *Meter    // shared by all versions
}

// Meter returns the tenant's usage counters on this node.
func (t *Tenant) Meter() *Meter { return t.meter }

// Label returns the value of the "tenant" label in metrics: the name or OtherLabel.
func (t *Tenant) Label() string { return t.label }

// CanBeDefault reports whether t can serve requests that name no tenant. Stored tenants and the developer
// portal's tenant cannot, so adding them does not break existing clients.
func (t *Tenant) CanBeDefault() bool {
	return !t.Stored && (t.Policy == nil || !entity.DeveloperPortal.Of(t.Policy))
}

// PolicyChanges returns how often Policy has been replaced since the tenant was added to the Registry.
func (t *Tenant) PolicyChanges() uint64 { return t.policyChanges }

// A Registry holds an immutable snapshot of all tenants. Lookups take no lock. The zero value is an empty
// Registry. A change copies the snapshot's pointers. A tenant's state is not freed when it becomes idle again.
type Registry struct {
	mu      sync.Mutex // serializes Update; guards labels
	labels  int        // number of tenants that were given their own label
	current atomic.Pointer[snapshot]
	limiter atomic.Pointer[limiter.Limiter] // created on first use
}

type snapshot struct {
	version  uint64
	byNumber map[entity.Tenant]*Tenant
	byName   map[string]*Tenant
	byAppKey map[appKey]*Tenant
	all      []*Tenant // in the order of compare
}

type appKey struct{ org, app string }

// compare orders configured tenants before stored tenants, and then by name.
func compare(a, b *Tenant) int {
	switch {
	case a.Stored == b.Stored:
		return strings.Compare(a.Name, b.Name)
	case a.Stored:
		return 1
	}
	return -1
}

var empty = &snapshot{byNumber: map[entity.Tenant]*Tenant{}, byName: map[string]*Tenant{}, byAppKey: map[appKey]*Tenant{}}

func (r *Registry) load() *snapshot {
	if s := r.current.Load(); s != nil {
		return s
	}
	return empty
}

// Get returns the tenant with a number, or nil.
func (r *Registry) Get(number entity.Tenant) *Tenant { return r.load().byNumber[number] }

// Named returns the tenant with a name, or nil. An empty name selects the only tenant that
// CanBeDefault.
func (r *Registry) Named(name string) *Tenant {
	if name != "" {
		return r.load().byName[name]
	}
	var only *Tenant
	for _, t := range r.Configured() {
		if !t.CanBeDefault() {
			continue
		}
		if only != nil {
			return nil
		}
		only = t
	}
	return only
}

// WithAppKey returns the stored tenant with the app key org#app, or nil.
func (r *Registry) WithAppKey(org, app string) *Tenant { return r.load().byAppKey[appKey{org, app}] }

// Policy returns a tenant's policy, or nil if there is no such tenant.
func (r *Registry) Policy(number entity.Tenant) *policy.Policy {
	if t := r.Get(number); t != nil {
		return t.Policy
	}
	return nil
}

// Limiter returns the limiter that divides the node's shared resources among these tenants. It returns nil, which is a
// valid Limiter, if r is nil.
func (r *Registry) Limiter() *limiter.Limiter {
	if r == nil {
		return nil
	}
	if r.limiter.Load() == nil {
		r.limiter.CompareAndSwap(nil, limiter.New(r))
	}
	return r.limiter.Load()
}

// Developer returns a tenant's Developer, or 0 if there is no such tenant.
func (r *Registry) Developer(number entity.Tenant) uint64 {
	if t := r.Get(number); t != nil {
		return t.Developer
	}
	return 0
}

// Len returns the number of tenants.
func (r *Registry) Len() int { return len(r.load().all) }

// All returns the configured tenants and then the stored tenants, each sorted by name. The caller must not
// modify the slice.
func (r *Registry) All() []*Tenant { return r.load().all }

// Configured is like All, without the stored tenants.
func (r *Registry) Configured() []*Tenant {
	all := r.All()
	n, _ := slices.BinarySearchFunc(all, &Tenant{Stored: true}, compare)
	return all[:n:n]
}

// Version returns the number of updates so far.
func (r *Registry) Version() uint64 { return r.load().version }

// Update removes tenants, and then adds or replaces others by number, in one atomic step. It takes
// ownership of changed. The caller must ensure that the resulting names are unique. Other tenants keep
// their state; only pointers to them are copied.
func (r *Registry) Update(changed []*Tenant, removed []entity.Tenant) {
	r.mu.Lock()
	defer r.mu.Unlock()
	old := r.load()
	s := &snapshot{
		version:  old.version + 1,
		byNumber: maps.Clone(old.byNumber),
		byName:   maps.Clone(old.byName),
		byAppKey: maps.Clone(old.byAppKey),
		all:      slices.Clone(old.all),
	}
	for _, number := range removed {
		s.remove(number)
	}
	for _, t := range slices.SortedStableFunc(slices.Values(changed), compare) {
		r.inherit(t, s.remove(t.Number))
		at, _ := slices.BinarySearchFunc(s.all, t, compare)
		t.version = s.version
		s.byNumber[t.Number] = t
		s.byName[t.Name] = t
		s.all = slices.Insert(s.all, at, t)
		if t.Org != "" {
			s.byAppKey[appKey{t.Org, t.App}] = t
		}
	}
	r.current.Store(s)
}

// remove deletes a tenant from an unpublished snapshot. It returns the tenant, or nil if there is none.
func (s *snapshot) remove(number entity.Tenant) *Tenant {
	t := s.byNumber[number]
	if t != nil {
		at, _ := slices.BinarySearchFunc(s.all, t, compare)
		s.all = slices.Delete(s.all, at, at+1)
		delete(s.byNumber, number)
		delete(s.byName, t.Name)
		delete(s.byAppKey, appKey{t.Org, t.App})
	}
	return t
}

// inherit gives t the state of its previous version, which is nil for a new tenant. r.mu must be held.
func (r *Registry) inherit(t, old *Tenant) {
	if old != nil {
		t.label = old.label
		t.slots = old.slots
		t.meter = old.meter
		t.policyChanges = old.policyChanges
		if t.Policy != old.Policy {
			t.policyChanges++
		}
		return
	}
	t.label = OtherLabel
	t.slots = new(sync.Map)
	t.meter = new(Meter)
	t.policyChanges = 0
	if !t.Stored && r.labels < MaxLabels {
		t.label = t.Name
		r.labels++
	}
}
