package config

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"kith/actors/feature/translations"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/gateway/session"
	"kith/geo"
	"kith/internal/legal"
	"kith/internal/outbound"
	"kith/internal/service/translate"
)

// The values of Tenant.Accounts.
const (
	ownAccounts  = "own"
	kithAccounts = "kith"
)

// HasAccounts reports whether Kith manages sign-up and sign-in for the tenant.
func (c Config) HasAccounts(tenant string) bool {
	t := c.Tenants[tenant]
	return t.Accounts == kithAccounts || t.Accounts == "" && c.Mailbox != nil && !t.Keys.Set()
}

// TenantNamed returns name if that tenant exists. An empty name selects the only tenant, and is an error
// if there are several.
func (c Config) TenantNamed(name string) (string, error) {
	names := slices.Sorted(maps.Keys(c.Tenants))
	if name == "" && len(names) == 1 {
		return names[0], nil
	}
	if name == "" {
		return "", fmt.Errorf("there are several tenants; choose one with --tenant: %s", strings.Join(names, ", "))
	}
	if _, ok := c.Tenants[name]; !ok {
		return "", fmt.Errorf("unknown tenant %q; configured tenants: %s", name, strings.Join(names, ", "))
	}
	return name, nil
}

// Policies returns each tenant's policy and webhook by tenant name. It loads the terms and area maps into
// the policies.
func (c Config) Policies() (map[string]*policy.Policy, map[string]outbound.Webhook, error) {
	all, hooks := map[string]*policy.Policy{}, map[string]outbound.Webhook{}
	for name, t := range c.Tenants {
		terms, err := legal.Load(t.Terms, &t.Policy)
		if err != nil {
			return nil, nil, fmt.Errorf("tenants.%s.terms: %w", name, err)
		}
		if t.Areas != "" { // The built-in map is loaded lazily on first use.
			if t.Policy.Areas, err = ReadAreas(t.Areas); err != nil {
				return nil, nil, fmt.Errorf("tenants.%s.areas: %w", name, err)
			}
		}
		t.Policy.Terms, t.Policy.RunBy, t.Policy.ClockSpeed = terms, t.RunBy, c.ClockSpeed
		t.Policy.Push, t.Policy.Assistants, t.Policy.Recipients = t.Push.Offer(), c.assistantsOf(name), c.recipientsOf(name)
		translations.Translates.Set(&t.Policy, t.Translator.URL != "")
		translations.Transcribes.Set(&t.Policy, t.Transcriber.URL != "")
		all[name], hooks[name] = &t.Policy, t.Webhook
	}
	return all, hooks, nil
}

// ReadAreas reads an area map. It returns the built-in map if file is empty.
func ReadAreas(file string) (*geo.Map, error) {
	if file == "" {
		return geo.World(), nil
	}
	b, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return geo.ParseMap(b)
}

// AuthTimeout returns how long a connection may take to send its token. The tenant is unknown until the
// token arrives, so this is the longest timeout of any tenant.
func (c Config) AuthTimeout() (longest time.Duration) {
	for _, t := range c.Tenants {
		longest = max(longest, session.AuthTimeout.Of(&t.Policy))
	}
	return longest
}

// assistantsOf returns a tenant's assistants, sorted by name.
func (c Config) assistantsOf(tenant string) (items []*pb.AssistantItem) {
	for _, name := range slices.Sorted(maps.Keys(c.Assistants)) {
		if a := c.Assistants[name]; a.Serves(tenant) {
			items = append(items, a.Item(name))
		}
	}
	return items
}

// TranslationConfig returns the translator and the transcriber of a tenant.
func (c Config) TranslationConfig(tenant string) translate.Tenant {
	return translate.Tenant{Name: tenant, Translator: c.Tenants[tenant].Translator, Transcriber: c.Tenants[tenant].Transcriber}
}
