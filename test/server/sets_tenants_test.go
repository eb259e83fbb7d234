package server_test

import (
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/server/servertest"
)

// hasRowsOf reports whether the node's own store has a row of a tenant.
func (s *testServer) hasRowsOf(t *testing.T, tenant entity.Tenant) (found bool) {
	t.Helper()
	must(t, s.DB.Scan([]byte{0}, nil, false, func(key, _ []byte) bool {
		found = entity.TenantOfKey(key) == tenant
		return !found
	}))
	return found
}

func TestSetsTenants_Lifecycle(t *testing.T) {
	t.Parallel()
	a, b := startTwoSets(t)
	testTenantLifecycle(t, a, b, a)
}

func TestSetsTenants_DeletionWaitsForStoppedSet(t *testing.T) {
	t.Parallel()
	owner, other := startTwoSets(t)
	if other.Host.Owns(entity.TenantRegistry) {
		owner, other = other, owner
	}
	backend := httpClient{t, other.HTTPURL(), bearer(other.clientSecret(t, "create acme --profile bench"))}
	acme, _ := other.Host.Tenant("acme")
	for i := 0; !owner.hasRowsOf(t, acme) || !other.hasRowsOf(t, acme); i++ {
		backend.call("Users.Create", `{"user_id":"user%d"}`, i)
	}
	other.Close(t)
	_, err := owner.CallOn(entity.TenantRegistry, entity.Caller{}, "Tenants.Delete", &pb.DeleteTenantRequest{Number: uint32(acme)})
	must(t, err)
	servertest.Eventually(t, "the running set has deleted its rows", func() bool { return !owner.hasRowsOf(t, acme) })
	other = other.restart(t)
	servertest.Eventually(t, "the deletion is finished", func() bool { return owner.Host.Deletions().Finished(acme) })
	if other.hasRowsOf(t, acme) {
		t.Error("the deletion finished before the restarted set deleted its rows")
	}
	servertest.Eventually(t, "both sets know it", func() bool { return other.Host.Deletions().Finished(acme) })
}

func TestSetsTenants_ConfiguredTenantHasOneNumber(t *testing.T) {
	t.Parallel()
	a, b := startTwoSets(t)
	b.Close(t)
	b = b.restart(t, "tenants.zeta.profile=bench")
	a.Close(t)
	a = a.restart(t, "tenants.alpha.profile=bench", "tenants.zeta.profile=bench")
	if got, want := b.Tenants.Named("zeta").Number, a.Tenants.Named("zeta").Number; got != want {
		t.Errorf("number in set 32 = %d, want %d as in set 0", got, want)
	}
}
