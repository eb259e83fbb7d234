package config

import (
	"strings"
	"testing"
)

func TestPlans_OverrideProfileButNotTenant(t *testing.T) {
	c, err := Load(Flags{Set: []string{
		"plans.free.policy.tenant_users=100", "plans.free.policy.tenant_file_bytes=1GiB", "plans.free.policy.key_requests_per_minute=5",
		"tenants.a.profile=bench", "tenants.a.plan=free", "tenants.a.policy.tenant_users=7",
	}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	got := Flat(c)
	for key, want := range map[string]string{
		"plans.free.policy.tenant_users": "100", "tenants.a.policy.tenant_users": "7", "tenants.a.policy.tenant_file_bytes": `"1GiB"`,
		"tenants.a.policy.key_requests_per_minute": "5", "tenants.a.policy.requests_per_minute": "0",
	} {
		if got[key] != want {
			t.Errorf("%s = %s, want %s", key, got[key], want)
		}
	}
}

func TestPlans_RejectInvalidSettings(t *testing.T) {
	for setting, want := range map[string]string{
		"plans.free.policy.tenant_user=1":   "plans.free.policy.tenant_users",
		"plans.free.policy.tenant_users=-1": "it must be from 0",
		"plans.free.policy=1":               "is a section",
		"plans.free.currency=dollars":       "ISO 4217",
		"plans.No_Good.price=1":             "not a valid plan name",
		"tenants.demo.plan=gold":            "it must be one of free",
	} {
		if _, err := Load(Flags{Set: []string{"plans.free.title=Free", setting}}, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", setting, err, want)
		}
	}
}
