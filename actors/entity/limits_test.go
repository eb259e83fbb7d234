package entity

import (
	"slices"
	"testing"
	"time"

	"kith.example/actors/policy"
)

func TestLimits_ValidInEveryProfile(t *testing.T) {
	names := policy.ProfileNames()
	if want := []string{"standard", "kaliu", "baba", "easemob", "chatters", "embedded", "dev", "bench"}; !slices.Equal(names, want) {
		t.Errorf("ProfileNames = %q, want %q", names, want)
	}
	for _, name := range names {
		p, ok := policy.Profile(name)
		if !ok || p.Name != name {
			t.Errorf("Profile(%q) = %q, %v", name, p.Name, ok)
		}
		if err := p.Validate(); err != nil {
			t.Errorf("profile %s: %v", name, err)
		}
	}
	if _, ok := policy.Profile("Kaliu"); ok {
		t.Error("there is a profile that is not in the list")
	}
}

func TestLimits_DefaultToProfileValue(t *testing.T) {
	p, _ := policy.Profile("kaliu")
	if got := TokenMaxTTL.Of(&p); got != 30*day {
		t.Errorf("token_max_ttl is %v in kaliu, want 30 days", got)
	}
	dev, _ := policy.Profile("dev")
	if got := TokenMaxTTL.Of(&dev); got != 3660*day {
		t.Errorf("token_max_ttl is %v in dev, want 3,660 days", got)
	}
	k := policy.KeyOf("token_max_ttl")
	if k.Owner != "actors/entity" || k.In("dev") != any(3660*day) || k.Value(&p) != any(30*day) {
		t.Errorf("%+v is not what is known of it", k)
	}
	k.Set(&p, time.Hour)
	if got := TokenMaxTTL.Of(&p); got != time.Hour || TokenLeeway.Of(&p) != 30*time.Second {
		t.Errorf("token_max_ttl is %v once it was set to an hour, and token_leeway %v", got, TokenLeeway.Of(&p))
	}
}

func TestLimits_ReadDoesNotAllocate(t *testing.T) {
	p, _ := policy.Profile("dev")
	v := &View{policy: &p}
	sum := 0
	if n := testing.AllocsPerRun(100, func() { sum += StepReads.Of(v) }); n != 0 || sum == 0 {
		t.Errorf("it makes %v allocations", n)
	}
}
