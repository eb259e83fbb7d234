package config

import (
	"slices"
	"strings"
	"testing"
)

func TestPlatform_KeepsTheDefaultTenant(t *testing.T) {
	for setting, want := range map[string]string{"tenants.developers.policy.max_apps=1": "demo", "tenants.shop.profile=standard": "shop"} {
		c, err := Load(Flags{Set: []string{"platform.sign_up=true", setting}}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := c.ChatTenants(); !slices.Equal(got, []string{want}) || !c.HasAccounts(DevelopersTenant) {
			t.Errorf("with %s, the chat tenants are %v, want %s beside the portal's", setting, got, want)
		}
	}
}

func TestPlatform_RejectsUnusableSettings(t *testing.T) {
	for setting, want := range map[string]string{
		"platform.plan=gold": "platform.plan", "plans.free.price=100": "platform.plan", "tenants.developers.accounts=own": "developer portal",
	} {
		if _, err := Load(Flags{Portal: true, Set: []string{setting}}, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("with %s, the error is %v, want one about %s", setting, err, want)
		}
	}
}
