// Package tenantconf builds the tenants that a node serves from the configuration file and from the store, with their
// policies, token keys and sign-in settings.
package tenantconf

import (
	"cmp"
	"crypto/ed25519"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/gateway/auth"
	"kith.example/internal/config"
	"kith.example/internal/legal"
	"kith.example/internal/service/signin"
	"kith.example/storage"
)

// Settings is the type of tenancy.Tenant.Settings. It holds the settings that are in effect, which
// can differ from the configuration file if a change failed or needs a restart.
type Settings struct {
	*config.Tenant
	Tokens       *auth.Tenant
	SigningKey   ed25519.PrivateKey // nil if only the tenant's own issuer signs tokens
	SignInTenant *signin.Tenant     // nil for a configured tenant that manages its own accounts
}

// Of returns the settings of a tenant that a Loader has built.
func Of(t *tenancy.Tenant) *Settings { return t.Settings.(*Settings) }

// Deps are the dependencies of a Loader.
type Deps struct {
	Config  config.Config
	DB      *storage.DB
	Host    *cluster.Node
	Tenants *tenancy.Registry
	Log     *slog.Logger

	// AtRest describes the encryption of stored data, for privacy notices.
	AtRest func() legal.AtRest
	// HasSkippedErasures reports whether a tenant must not be served until a restart has reapplied its erasures.
	HasSkippedErasures func(entity.Tenant) bool
	// Pause waits for key files to stop changing.
	Pause func(time.Duration)
	// NotReloaded reports a setting that Reload could not apply.
	NotReloaded func(what string, details ...any)
}

// A Loader keeps a node's tenancy.Registry in step with the configuration and the store.
type Loader struct {
	Deps
	registryState registryState
	keyFiles      map[string]string // the last KeyFileStates; used only by Reload

	mu       sync.Mutex // serializes UpdateStored; guards policies
	policies config.PolicyLoader
}

// NewLoader returns a Loader. Pass ConfiguredPolicies and LoadStored to the host, and then call OpenConfigured.
func NewLoader(deps Deps) *Loader {
	l := &Loader{Deps: deps}
	l.policies.AtRest = deps.AtRest
	return l
}

// ConfigOf returns the node's configuration with t as its only tenant.
func (l *Loader) ConfigOf(t *tenancy.Tenant) config.Config {
	return l.Config.WithTenant(t.Name, *Of(t).Tenant)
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

// UpdateStored removes stored tenants, and then adds or replaces others, in one atomic step. The
// change is in effect on this node when it returns. It never waits for a commit, and also works before the
// host is open. It skips and reports tenants whose name is taken or whose keys are unusable.
func (l *Loader) UpdateStored(changed []StoredTenant, removed []entity.Tenant) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	var built []*tenancy.Tenant
	var errs []error
	for i := range changed {
		if t, err := l.buildStoredTenant(&changed[i], removed); err != nil {
			errs = append(errs, fmt.Errorf("stored tenant %s: %w", changed[i].Name, err))
		} else {
			built = append(built, t)
		}
	}
	l.publishTenants(built, removed)
	return errors.Join(errs...)
}

func (l *Loader) buildStoredTenant(s *StoredTenant, removed []entity.Tenant) (*tenancy.Tenant, error) {
	if _, configured := l.Config.Tenants[s.Name]; configured {
		return nil, fmt.Errorf("the configuration has a tenant with the same name; remove or rename [tenants.%s]", s.Name)
	}
	if other := l.Tenants.Named(s.Name); other != nil && other.Number != s.Number && !slices.Contains(removed, other.Number) {
		return nil, errors.New("another stored tenant has the same name")
	}
	settings, err := l.policies.Load(l.Config.WithTenant(s.Name, s.Settings), s.Name)
	if err != nil {
		return nil, err
	}
	t := &tenancy.Tenant{
		Name:      s.Name,
		Number:    s.Number,
		Policy:    &settings.Policy,
		Stored:    true,
		Suspended: s.Suspended,
		Settings:  &Settings{Tenant: settings},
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
	if err := l.setKeys(t, settings.Audience, keys, key); err != nil {
		return nil, err
	}
	l.setSignIn(t, nil)
	return t, nil
}

func (l *Loader) publishTenants(changed []*tenancy.Tenant, removed []entity.Tenant) (revoked map[entity.Tenant]int) {
	return Replace(l.Tenants, changed, removed, TokensOf)
}

// Replace updates a registry, and then revokes the token keys that are no longer valid. It returns
// the number of revoked keys by tenant.
func Replace(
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

// TokensOf returns a tenant's token verification settings, or nil if t is nil.
func TokensOf(t *tenancy.Tenant) *auth.Tenant {
	if t == nil {
		return nil
	}
	return Of(t).Tokens
}

// setKeys sets the token keys of an unpublished tenant. On error, it changes nothing.
func (l *Loader) setKeys(t *tenancy.Tenant, audience string, keys []auth.Key, own ed25519.PrivateKey) error {
	if t.Stored || l.ConfigOf(t).HasAccounts(t.Name) {
		keys = append(keys, auth.AccessKey(own))
	}
	tokens, err := auth.NewTenant(auth.Tenant{Name: t.Name, Number: t.Number, Audience: audience, Keys: keys, Policy: t.Policy, Suspended: t.Suspended},
		TokensOf(l.Tenants.Get(t.Number)))
	if s := Of(t); err == nil {
		s.Tokens = tokens
		s.SigningKey = own
	}
	return err
}

// setSignIn derives the host name and the sign-in settings of an unpublished tenant. Call it after setKeys.
func (l *Loader) setSignIn(t *tenancy.Tenant, geoIP signin.GeoIP) {
	s := Of(t)
	if u, err := url.Parse(s.SignIn.URL); err == nil {
		t.Host = strings.ToLower(u.Hostname())
	}
	if accounts := l.ConfigOf(t).HasAccounts(t.Name); accounts || t.Stored {
		s.SignInTenant = &signin.Tenant{
			Config:     s.SignIn,
			Name:       t.Name,
			Number:     t.Number,
			Policy:     t.Policy,
			Audience:   s.Tokens.Audience,
			Key:        s.SigningKey,
			GeoIP:      geoIP,
			TokensOnly: !accounts,
		}
	}
}

// ConfiguredPolicies returns what the host needs to number and serve the configured tenants.
func (l *Loader) ConfiguredPolicies() (policies map[string]*policy.Policy, settings func(name string) any, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	policies = map[string]*policy.Policy{}
	loaded := map[string]*config.Tenant{}
	for name := range l.Config.Tenants {
		if loaded[name], err = l.policies.Load(l.Config, name); err != nil {
			return nil, nil, err
		}
		policies[name] = &loaded[name].Policy
	}
	return policies, func(name string) any { return &Settings{Tenant: loaded[name]} }, nil
}

// copyConfigured returns unpublished copies of the configured tenants. They still share their config.Tenant.
func (l *Loader) copyConfigured() (all []*tenancy.Tenant) {
	for _, t := range l.Tenants.Configured() {
		next := *t
		next.Settings = new(*Of(t))
		all = append(all, &next)
	}
	return all
}

// OpenConfigured reads the key files of the configured tenants. It needs the host, because a
// cluster's nodes derive new keys from the cluster's secret. loadKeys reads the key files of the tenant's services.
func (l *Loader) OpenConfigured(loadKeys func(*tenancy.Tenant) error) error {
	if err := l.deriveKeys(); err != nil {
		return err
	}
	all := l.copyConfigured()
	secrets := auth.SecretOwners{}
	geoIPs := geoIPCache{}
	for _, t := range all {
		if err := l.readKeys(t, l.Config, secrets); err != nil {
			return fmt.Errorf("load the keys of tenant %s: %w", t.Name, err)
		}
		geoIP, err := geoIPs.read(Of(t).SignIn)
		if err = cmp.Or(err, loadKeys(t)); err != nil {
			return fmt.Errorf("tenants.%s.%w", t.Name, err)
		}
		l.setSignIn(t, geoIP)
	}
	l.publishTenants(all, nil)
	return nil
}

// readKeys is setKeys for a configured tenant, with the key files that cfg names.
func (l *Loader) readKeys(t *tenancy.Tenant, cfg config.Config, secrets auth.SecretOwners) error {
	settings := cfg.Tenants[t.Name]
	cfg.DataDir = l.Config.DataDir
	keys, err := cfg.VerifierKeys(t.Name)
	if err = cmp.Or(err, secrets.Claim(t.Name, keys)); err != nil {
		return err
	}
	var own ed25519.PrivateKey
	if !settings.Keys.Set() || l.Config.HasAccounts(t.Name) {
		if own, err = l.Config.OwnKey(t.Name); err != nil {
			return err
		}
	}
	return l.setKeys(t, settings.Audience, keys, own)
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

// deriveKeys derives each new tenant's key from the cluster secret, so that all nodes get the same key
// regardless of start order.
func (l *Loader) deriveKeys() (err error) {
	for name := range l.Config.Tenants {
		err = errors.Join(err, l.deriveOwnKey(name))
	}
	return err
}

func (l *Loader) deriveOwnKey(name string) error {
	if seed := l.Host.SharedKey("key of tenant " + name); seed != nil && !l.Config.HasHadOwnKey(name) {
		return auth.MakeOwnKeyFrom(l.Config.Keyring, auth.OwnKeyPath(l.Config.DataDir, name), seed)
	}
	return nil
}
