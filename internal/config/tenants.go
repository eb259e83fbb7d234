package config

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/feature/automation/translations"
	"kith.example/actors/feature/messaging/calls"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
	"kith.example/gateway/session"
	"kith.example/geo"
	"kith.example/internal/legal"
	"kith.example/internal/service/translate"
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
	names := c.ChatTenants()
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

// WithTenant returns c with t as its only tenant, so that the methods that take a tenant's name also work
// for a stored tenant.
func (c Config) WithTenant(name string, t Tenant) Config {
	c.Tenants = map[string]Tenant{name: t}
	return c
}

// A PolicyLoader builds tenants' policies. It reads each terms directory and area map once, and shares
// them between tenants. The zero value is ready for use. It is not safe for concurrent use.
type PolicyLoader struct {
	// AtRest, if not nil, returns the encryption at rest that the terms disclose.
	AtRest func() legal.AtRest

	terms map[string]*policy.Terms
	areas map[string]*geo.Map
}

// Load returns a copy of a tenant's settings, in which Policy includes the terms, the area map and the
// values derived from other settings. It fails if a file cannot be read.
func (l *PolicyLoader) Load(c Config, name string) (_ *Tenant, err error) {
	t := c.Tenants[name]
	if l.terms == nil {
		l.terms = map[string]*policy.Terms{}
		l.areas = map[string]*geo.Map{}
	}
	terms := t.Terms
	if terms == "" && c.IsPortalTenant(name) {
		terms = legal.DeveloperTerms
	}
	if l.terms[terms] == nil {
		if l.terms[terms], err = legal.Load(terms, new(t.Policy)); err != nil {
			return nil, fmt.Errorf("tenants.%s.terms: %w", name, err)
		}
	}
	if t.Areas != "" { // The built-in map is loaded lazily on first use.
		if l.areas[t.Areas] == nil {
			if l.areas[t.Areas], err = ReadAreas(t.Areas); err != nil {
				return nil, fmt.Errorf("tenants.%s.areas: %w", name, err)
			}
		}
		t.Policy.Areas = l.areas[t.Areas]
	}
	t.Policy.Terms = legal.WithPolicy(l.terms[terms], &t.Policy, l.AtRest)
	t.Policy.RunBy = t.RunBy
	t.Policy.ClockSpeed = c.ClockSpeed
	t.Policy.Push = t.Push.Offer()
	t.Policy.Assistants = c.assistantsOf(name)
	t.Policy.Recipients = c.recipientsOf(name)
	t.Policy.FakePayments = c.Payments.FakeURL != ""
	t.Policy.LinkSecret = c.LinkSecret
	t.Policy.Calendar = t.Calendar.load()
	t.Policy.Region = c.Region
	t.Policy.Transfers = c.Transfers(name)
	t.Policy.Premium = t.Premium.Plan()
	entity.DeveloperPortal.Set(&t.Policy, c.IsPortalTenant(name))
	user.PremiumEnabled.Set(&t.Policy, t.Premium.Enabled)
	translations.Translates.Set(&t.Policy, t.Translator.URL != "")
	translations.Transcribes.Set(&t.Policy, t.Transcriber.URL != "")
	if sfu := c.Calls.LiveKit; sfu.URL != "" {
		calls.SFUParticipants.Set(&t.Policy, sfu.MaxParticipants)
	}
	return &t, nil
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
		if a := c.Assistants[name]; a.Serves(tenant) && !c.IsPortalTenant(tenant) {
			items = append(items, a.Item(name))
		}
	}
	return items
}

// TranslationConfig returns the translator and the transcriber of a tenant.
func (c Config) TranslationConfig(tenant string) translate.Tenant {
	return translate.Tenant{Name: tenant, Translator: c.Tenants[tenant].Translator, Transcriber: c.Tenants[tenant].Transcriber}
}
