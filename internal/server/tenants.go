package server

import (
	"cmp"
	"crypto/ed25519"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/gateway/auth"
	"kith.example/internal/config"
	"kith.example/internal/service/signin"
)

// tenantSettings is the type of tenancy.Tenant.Settings. It holds the settings that are in effect, which
// can differ from the configuration file if a change failed or needs a restart.
type tenantSettings struct {
	*config.Tenant
	tokens *auth.Tenant
	key    ed25519.PrivateKey // nil if only the tenant's own issuer signs tokens
	signIn *signin.Tenant     // nil for a configured tenant that manages its own accounts
}

func settingsOf(t *tenancy.Tenant) *tenantSettings { return t.Settings.(*tenantSettings) }

// configOf returns the node's configuration with t as its only tenant.
func (n *Node) configOf(t *tenancy.Tenant) config.Config {
	return n.Config.WithTenant(t.Name, *settingsOf(t).Tenant)
}

// tenantNamed returns the tenant of an operator's command. An empty name selects the only configured tenant.
func (n *Node) tenantNamed(name string) (*tenancy.Tenant, error) {
	switch t := n.Tenants.Named(name); {
	case t != nil:
		return t, nil
	case name == "":
		return nil, errInvalidOperatorArgument.With("there are several tenants; choose one with --tenant")
	}
	return nil, errTenantNotConfigured.With(name)
}

// A StoredTenant is a tenant that is defined in the store.
type StoredTenant struct {
	Name       string
	Number     entity.Tenant // never reused
	Suspended  bool
	Owner      string             // the user ID of the developer who created it in the portal, or ""
	Settings   config.Tenant      // validated, and without file paths
	SigningKey ed25519.PrivateKey // must derive from Number, because names can be reused
	Keys       []auth.Key         // accepted in addition to the signing key

	Org, App, ClientID string
}

// UpdateStoredTenants removes stored tenants, and then adds or replaces others, in one atomic step. The
// change is in effect on this node when it returns. It never waits for a commit, and also works before the
// host is open. It skips and reports tenants whose name is taken or whose keys are unusable.
func (n *Node) UpdateStoredTenants(changed []StoredTenant, removed []entity.Tenant) error {
	n.tenantsMu.Lock()
	defer n.tenantsMu.Unlock()
	var built []*tenancy.Tenant
	var errs []error
	for i := range changed {
		if t, err := n.buildStoredTenant(&changed[i], removed); err != nil {
			errs = append(errs, fmt.Errorf("stored tenant %s: %w", changed[i].Name, err))
		} else {
			built = append(built, t)
		}
	}
	n.publishTenants(built, removed)
	return errors.Join(errs...)
}

func (n *Node) buildStoredTenant(s *StoredTenant, removed []entity.Tenant) (*tenancy.Tenant, error) {
	if _, configured := n.Config.Tenants[s.Name]; configured {
		return nil, fmt.Errorf("the configuration has a tenant with the same name; remove or rename [tenants.%s]", s.Name)
	}
	if other := n.Tenants.Named(s.Name); other != nil && other.Number != s.Number && !slices.Contains(removed, other.Number) {
		return nil, errors.New("another stored tenant has the same name")
	}
	settings, err := n.policies.Load(n.Config.WithTenant(s.Name, s.Settings), s.Name)
	if err != nil {
		return nil, err
	}
	t := &tenancy.Tenant{
		Name:      s.Name,
		Number:    s.Number,
		Policy:    &settings.Policy,
		Stored:    true,
		Suspended: s.Suspended,
		Settings:  &tenantSettings{Tenant: settings},
	}
	t.Org = s.Org
	t.App = s.App
	t.ClientID = s.ClientID
	if s.Owner != "" {
		t.Developer = entity.UserNumber(0, s.Owner)
	}
	key := s.SigningKey
	keys := slices.Clone(s.Keys)
	// A token without a key id can match only one key per algorithm, and the tenant's own has priority.
	if !slices.ContainsFunc(keys, func(k auth.Key) bool { return k.ID == "" && k.Algorithm == auth.EdDSA }) {
		keys = append(keys, auth.OwnKey(key))
	}
	if err := n.setKeys(t, settings.Audience, keys, key); err != nil {
		return nil, err
	}
	n.setSignIn(t, nil)
	return t, nil
}

func (n *Node) publishTenants(changed []*tenancy.Tenant, removed []entity.Tenant) (revoked map[entity.Tenant]int) {
	return replaceTenants(n.Tenants, changed, removed, tokensOf)
}

// replaceTenants updates a registry, and then revokes the token keys that are no longer valid. It returns
// the number of revoked keys by tenant.
func replaceTenants(
	r *tenancy.Registry,
	changed []*tenancy.Tenant,
	removed []entity.Tenant,
	tokens func(*tenancy.Tenant) *auth.Tenant,
) (revoked map[entity.Tenant]int) {
	before := map[entity.Tenant]*auth.Tenant{}
	revoked = map[entity.Tenant]int{}
	for _, t := range changed {
		before[t.Number] = tokens(r.Get(t.Number))
	}
	for _, number := range removed {
		before[number] = tokens(r.Get(number))
	}
	r.Update(changed, removed)
	for number, old := range before {
		if old != nil {
			revoked[number] = old.Retire(tokens(r.Get(number)))
		}
	}
	return revoked
}

// tokensOf returns a tenant's token verification settings, or nil if t is nil.
func tokensOf(t *tenancy.Tenant) *auth.Tenant {
	if t == nil {
		return nil
	}
	return settingsOf(t).tokens
}

// setKeys sets the token keys of an unpublished tenant. On error, it changes nothing.
func (n *Node) setKeys(t *tenancy.Tenant, audience string, keys []auth.Key, own ed25519.PrivateKey) error {
	if t.Stored || n.configOf(t).HasAccounts(t.Name) {
		keys = append(keys, auth.AccessKey(own))
	}
	tokens, err := auth.NewTenant(auth.Tenant{Name: t.Name, Number: t.Number, Audience: audience, Keys: keys, Policy: t.Policy, Suspended: t.Suspended},
		tokensOf(n.Tenants.Get(t.Number)))
	if s := settingsOf(t); err == nil {
		s.tokens = tokens
		s.key = own
	}
	return err
}

// setSignIn derives the host name and the sign-in settings of an unpublished tenant. Call it after setKeys.
func (n *Node) setSignIn(t *tenancy.Tenant, geoIP signin.GeoIP) {
	s := settingsOf(t)
	if u, err := url.Parse(s.SignIn.URL); err == nil {
		t.Host = strings.ToLower(u.Hostname())
	}
	if accounts := n.configOf(t).HasAccounts(t.Name); accounts || t.Stored {
		s.signIn = &signin.Tenant{
			Config:     s.SignIn,
			Name:       t.Name,
			Number:     t.Number,
			Policy:     t.Policy,
			Audience:   s.tokens.Audience,
			Key:        s.key,
			GeoIP:      geoIP,
			TokensOnly: !accounts,
		}
	}
}

// configuredPolicies returns what the host needs to number and serve the configured tenants.
func (n *Node) configuredPolicies() (policies map[string]*policy.Policy, settings func(name string) any, err error) {
	n.tenantsMu.Lock()
	defer n.tenantsMu.Unlock()
	policies = map[string]*policy.Policy{}
	loaded := map[string]*config.Tenant{}
	for name := range n.Config.Tenants {
		if loaded[name], err = n.policies.Load(n.Config, name); err != nil {
			return nil, nil, err
		}
		policies[name] = &loaded[name].Policy
	}
	return policies, func(name string) any { return &tenantSettings{Tenant: loaded[name]} }, nil
}

// copyConfigured returns unpublished copies of the configured tenants. They still share their config.Tenant.
func (n *Node) copyConfigured() (all []*tenancy.Tenant) {
	for _, t := range n.Tenants.Configured() {
		next := *t
		next.Settings = new(*settingsOf(t))
		all = append(all, &next)
	}
	return all
}

// openConfiguredTenants reads the key files of the configured tenants. It needs the host, because a
// cluster's nodes derive new keys from the cluster's secret.
func (n *Node) openConfiguredTenants() error {
	if err := n.deriveKeys(); err != nil {
		return err
	}
	all := n.copyConfigured()
	secrets := auth.SecretOwners{}
	geoIPs := geoIPCache{}
	for _, t := range all {
		if err := n.readKeys(t, n.Config, secrets); err != nil {
			return fmt.Errorf("load the keys of tenant %s: %w", t.Name, err)
		}
		geoIP, err := geoIPs.read(settingsOf(t).SignIn)
		for _, s := range n.services {
			if s.LoadKeys != nil {
				err = cmp.Or(err, s.LoadKeys(t))
			}
		}
		if err != nil {
			return fmt.Errorf("tenants.%s.%w", t.Name, err)
		}
		n.setSignIn(t, geoIP)
	}
	n.publishTenants(all, nil)
	return nil
}

// readKeys is setKeys for a configured tenant, with the key files that cfg names.
func (n *Node) readKeys(t *tenancy.Tenant, cfg config.Config, secrets auth.SecretOwners) error {
	settings := cfg.Tenants[t.Name]
	cfg.DataDir = n.Config.DataDir
	keys, err := cfg.VerifierKeys(t.Name)
	if err = cmp.Or(err, secrets.Claim(t.Name, keys)); err != nil {
		return err
	}
	var own ed25519.PrivateKey
	if !settings.Keys.Set() || n.Config.HasAccounts(t.Name) {
		if own, err = n.Config.OwnKey(t.Name); err != nil {
			return err
		}
	}
	return n.setKeys(t, settings.Audience, keys, own)
}

// geoIPCache lets tenants with the same network_maps share one copy in memory.
type geoIPCache map[string]signin.GeoIP

func (c geoIPCache) read(settings signin.Config) (_ signin.GeoIP, err error) {
	paths := strings.Join(settings.NetworkMaps, "\x00")
	if c[paths] == nil {
		if c[paths], err = signin.ReadGeoIP(settings.NetworkMaps); err != nil {
			return nil, fmt.Errorf("sign_in.network_maps: %w", err)
		}
	}
	return c[paths], nil
}
