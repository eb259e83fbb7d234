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

// HasAccounts reports whether the people of a tenant sign in here.
func (c Config) HasAccounts(tenant string) bool {
	t := c.Tenants[tenant]
	return t.Accounts == kithAccounts || t.Accounts == "" && c.Mailbox != nil && !t.Keys.Set()
}

// TenantNamed returns the name of a tenant; without a name, that of the only one.
func (c Config) TenantNamed(name string) (string, error) {
	names := slices.Sorted(maps.Keys(c.Tenants))
	if name == "" && len(names) == 1 {
		return names[0], nil
	}
	if name == "" {
		return "", fmt.Errorf("there are several tenants; choose one with --tenant: %s", strings.Join(names, ", "))
	}
	if _, ok := c.Tenants[name]; !ok {
		return "", fmt.Errorf("there is no tenant %q; the configuration has %s", name, strings.Join(names, ", "))
	}
	return name, nil
}

// Policies returns the policy of each tenant, with its terms and its map, and its webhook.
func (c Config) Policies() (map[string]*policy.Policy, map[string]outbound.Webhook, error) {
	all, hooks := map[string]*policy.Policy{}, map[string]outbound.Webhook{}
	for name, t := range c.Tenants {
		terms, err := legal.Load(t.Terms, &t.Policy)
		if err != nil {
			return nil, nil, fmt.Errorf("tenants.%s.terms: %w", name, err)
		}
		if t.Areas != "" { // The map that is built in is read when somebody first shows themselves.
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

// ReadAreas returns the map in a file, or without a file the one that is built in.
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

// AuthTimeout returns how long a connection may take to send a token: the longest time of all
// tenants, because the tenant is only known from the token.
func (c Config) AuthTimeout() (longest time.Duration) {
	for _, t := range c.Tenants {
		longest = max(longest, session.AuthTimeout.Of(&t.Policy))
	}
	return longest
}

// assistantsOf returns the assistants of a tenant, by name.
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
