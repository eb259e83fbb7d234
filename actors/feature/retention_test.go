package feature_test

import (
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/feature"
	"kith/actors/sim"
)

// TestAYear simulates a year of a town in each product. The simulation checks every day that
// nothing is older than the product promises, and that nothing is gone too early.
func TestAYear(t *testing.T) {
	const days, perDay = 365, 12
	for _, profile := range []string{"kaliu", "baba", "easemob", "chatters"} {
		t.Run(profile, func(t *testing.T) {
			t.Parallel()
			policy, _ := entity.Profile(profile)
			soak := sim.Soak{Seed: *seed, Policy: policy, PerDay: perDay, Census: []int{days}}
			if _, _, err := soak.Run(feature.All...); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// The host sweeps all entities of a tenant when this number changes. accounts/changed.txt shows what the sweep does.
func TestANewLimitForIdleAccountsCausesASweep(t *testing.T) {
	reg := newServer(t).reg
	policy, _ := entity.Profile("dev")
	before := reg.Lives(&policy)
	if entity.PolicyKeyOf("account_idle_kept").Set(&policy, 1000*time.Hour); reg.Lives(&policy) == before {
		t.Error("people who never connect again would keep their accounts")
	}
}
