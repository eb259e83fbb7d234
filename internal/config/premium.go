package config

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"kith.example/actors/conversation"
	"kith.example/actors/policy"
	"kith.example/internal/payment"
)

// PremiumAccount returns the provider account that bills a tenant's premium and ads, or the portal's plans. It is
// zero if there is none, and in a rehearsal, which must not change real subscriptions.
func (c Config) PremiumAccount(tenant string) payment.Account {
	switch p := c.Tenants[tenant].Premium; {
	case c.Rehearsal:
	case c.IsPortalTenant(tenant) && c.Platform.StripeSecret != "":
		return payment.Account{Key: c.Platform.StripeSecret, WebhookSecret: c.Platform.WebhookSecret}
	case strings.HasPrefix(p.StripeSecret, "sk_test_fake") && c.Payments.FakeURL != "": // As for bots. A stored tenant needs a key.
		return payment.FakeAccount(c.Payments.FakeURL, strings.TrimPrefix(p.StripeSecret, "sk_test_"))
	case p.StripeSecret != "":
		return payment.Account{Key: p.StripeSecret, WebhookSecret: p.WebhookSecret}
	case (p.Price > 0 || c.Tenants[tenant].sellsAds() || c.IsPortalTenant(tenant)) && c.Payments.FakeURL != "":
		return payment.FakeAccount(c.Payments.FakeURL, "premium")
	}
	return payment.Account{}
}

func (t Tenant) sellsAds() bool { return conversation.SponsoredSelfService.Of(&t.Policy) }

// premiumLimits decodes [tenants.NAME.premium.limits]. PremiumLimits.Validate checks the names.
func (d *decoder) premiumLimits(dst reflect.Value, value any, key string) {
	tree, ok := value.(map[string]any)
	if !ok {
		d.refuse(key, "is a section, not a setting; it contains limits such as max_file_bytes")
		return
	}
	limits := policy.PremiumLimits{}
	for _, name := range slices.Sorted(maps.Keys(tree)) {
		if n := new(int); d.value(reflect.ValueOf(n).Elem(), tree[name], join(key, name)) {
			limits[name] = *n
		}
	}
	if len(limits) > 0 {
		dst.Set(reflect.ValueOf(limits))
	}
}
