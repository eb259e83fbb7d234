package config

import (
	"maps"
	"slices"

	"kith.example/actors/user"
)

// DevelopersTenant holds the accounts of the developer portal. It is an ordinary configured tenant, so that
// sign-in, support, export and erasure need no special code. Every rule for the default tenant must skip it.
const DevelopersTenant = "developers"

// freePlan is the default of Platform.Plan.
const freePlan = "free"

// Platform configures the developer portal.
type Platform struct {
	// SignUp serves the portal at /developers, where anyone can sign up and create apps. It adds the tenant
	// "developers", which you can adjust in [tenants.developers]. Default false.
	SignUp bool `toml:"sign_up"`
	// Plan is the plan of apps without a subscription. Default "free", which has small built-in quotas
	// unless you define it.
	Plan string `toml:"plan"`
	// StripeSecret is the secret API key of your Stripe account. Default: none, so plans are not for sale.
	StripeSecret string `toml:"stripe_secret"`
	// WebhookSecret is the signing secret of your Stripe webhook for /v1/premium-events/developers. Default:
	// none, so changes at Stripe take up to a day to apply.
	WebhookSecret string `toml:"webhook_secret"`
}

// HasPlatform reports whether the server has a developer portal.
func (c Config) HasPlatform() bool { return c.Platform.SignUp }

// IsPortalTenant reports whether a tenant holds the accounts of the developer portal.
func (c Config) IsPortalTenant(name string) bool { return c.HasPlatform() && name == DevelopersTenant }

// ChatTenants returns the sorted names of the configured tenants, except the developer portal's.
func (c Config) ChatTenants() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.Tenants)), c.IsPortalTenant)
}

func (c Config) checkPlatform(k *checker) {
	if !c.HasPlatform() {
		return
	}
	if plan, ok := c.Plans[c.Platform.Plan]; !ok || plan.Price != 0 {
		k.refuse("platform.plan is %s; it must name a plan without a price", quote(c.Platform.Plan))
	}
	if c.Tenants[DevelopersTenant].Accounts != kithAccounts {
		k.refuse("tenants.%s.accounts must be %q, because the developer portal uses this tenant", DevelopersTenant, kithAccounts)
	}
}

// addBuiltIns adds the demo tenant, and the portal's tenant and plans. Existing values take precedence.
func addBuiltIns(values map[string]any, profile string) {
	given := Default()
	decode(&given, map[string]any{"platform": sectionAt(values, "platform")}) // The layers were checked.
	if !given.HasPlatform() {
		addDemo(values, profile)
		return
	}
	developers := map[string]any{"profile": profile, "accounts": kithAccounts, "policy": map[string]any{
		"sign_up": user.SignUpOpen, "password_sign_up": "true", "accept_terms": "true", "end_to_end_encryption": "false",
		"calls": "false", "bots": "false", "link_previews": "false", "public_pages": "false", "diagnostics": "false",
	}}
	merge(developers, sectionAt(sectionAt(values, "tenants"), DevelopersTenant))
	delete(sectionAt(values, "tenants"), DevelopersTenant)
	addDemo(values, profile)
	sectionAt(values, "tenants")[DevelopersTenant] = developers

	plans := sectionAt(values, "plans")
	if len(plans) == 0 && profile == DevProfile {
		plans["pro"] = map[string]any{"title": "Pro", "price": "4900", "policy": map[string]any{
			"tenant_users": "100000", "tenant_groups": "10000", "tenant_file_bytes": "100GiB",
			"tenant_messages_per_day": "1000000", "tenant_requests_per_minute": "60000", "tenant_connections": "5000",
		}}
	}
	if plans[freePlan] == nil {
		plans[freePlan] = map[string]any{"title": "Free", "policy": map[string]any{
			"tenant_users": "100", "tenant_groups": "100", "tenant_file_bytes": "1GiB",
			"tenant_messages_per_day": "10000", "tenant_requests_per_minute": "6000", "tenant_connections": "100",
		}}
	}
}

// sectionAt returns a section of tree, which it creates if necessary.
func sectionAt(tree map[string]any, name string) map[string]any {
	section, ok := tree[name].(map[string]any)
	if !ok {
		section = map[string]any{}
		tree[name] = section
	}
	return section
}
