package tenancy

import (
	"fmt"
	"testing"
	"time"

	"kith.example/actors/entity"
)

func TestRegistry_DefaultIsTheOnlyConfiguredTenant(t *testing.T) {
	var r Registry
	r.Update([]*Tenant{{Name: "acme", Number: 9, Stored: true}}, nil)
	if got := r.Named(""); got != nil {
		t.Errorf("the stored tenant %s is the default", got.Name)
	}
	r.Update([]*Tenant{{Name: "main", Number: 1}}, nil)
	if got := r.Named(""); got == nil || got.Name != "main" {
		t.Errorf("the default is %v, want main", got)
	}
	r.Update([]*Tenant{{Name: "second", Number: 2}}, nil)
	if got := r.Named(""); got != nil {
		t.Errorf("%s is the default of two configured tenants", got.Name)
	}
}

func TestSlot_RebuildsOnlyChangedTenants(t *testing.T) {
	var r Registry
	builds := NewSlot(func(_ *Tenant, old *int) *int {
		if old == nil {
			return new(1)
		}
		return new(*old + 1)
	})
	want := func(what string, of *Tenant, n int) {
		t.Helper()
		if got := *builds.Of(of); got != n {
			t.Errorf("%s: built %d times, want %d", what, got, n)
		}
	}
	r.Update([]*Tenant{{Name: "a", Number: 1}, {Name: "b", Number: 2}}, nil)
	first := r.Named("a")
	if builds.IfUsed(first) != nil {
		t.Error("the state was built before its first use")
	}
	want("first use", first, 1)
	want("first use", r.Named("b"), 1)
	r.Update([]*Tenant{{Name: "a", Number: 1, Suspended: true}, {Name: "c", Number: 3}}, nil)
	want("changed", r.Named("a"), 2)
	want("outdated version", first, 2)
	want("unchanged", r.Named("b"), 1)
	r.Update([]*Tenant{{Name: "a", Number: 4}}, []entity.Tenant{1})
	want("reused name", r.Named("a"), 1)
	if builds.Of(r.Get(1)) != nil || len(r.All()) != 3 {
		t.Error("the removed tenant still exists")
	}
}

func TestSummary_CachesOnlyForManyTenants(t *testing.T) {
	var r Registry
	var s Summary[int]
	now := time.Now()
	count := func(all []*Tenant) int { return len(all) }
	for n := 1; n <= maxUncached+2; n++ {
		r.Update([]*Tenant{{Name: fmt.Sprint("t", n), Number: entity.Tenant(n)}}, nil)
		if got, want := s.Get(&r, now, count), min(n, maxUncached+1); got != want {
			t.Fatalf("with %d tenants, got %d, want %d", n, got, want)
		}
	}
	if got := s.Get(&r, now.Add(time.Minute), count); got != maxUncached+2 {
		t.Errorf("after a minute, got the outdated %d", got)
	}
}
