package tenantconf

import (
	"errors"
	"maps"
	"reflect"
	"slices"
	"time"

	"kith.example/actors/tenancy"
	"kith.example/gateway/auth"
	"kith.example/internal/config"
)

const (
	// keySettleTime is how long key files must be unchanged before they are read, because a partly written
	// secret would look valid. Saving or copying a file takes only milliseconds.
	keySettleTime = time.Second
	// maxKeySettleWaits limits how many times a reload waits for keySettleTime.
	maxKeySettleWaits = 10
)

var errBeingWritten = errors.New("the key files keep changing; send SIGHUP again when they are complete")

// awaitKeys waits for the key files to stop changing, and returns the tenants whose files never did. It
// returns immediately if no file has changed since the last call.
func (l *Loader) awaitKeys(cfg config.Config) (changing map[string]bool) {
	for range maxKeySettleWaits {
		now := cfg.KeyFileStates()
		changing = map[string]bool{}
		for tenant, state := range now {
			if state != l.keyFiles[tenant] {
				changing[tenant] = true
			}
		}
		l.keyFiles = now
		if len(changing) == 0 {
			break
		}
		l.Pause(keySettleTime)
	}
	return changing
}

// Reload applies the configured tenants' keys, webhooks, callbacks and sign-in settings in one atomic step.
func (l *Loader) Reload(cfg config.Config) {
	changing := l.awaitKeys(cfg)
	before := l.Tenants.Configured()
	all := l.copyConfigured()
	secrets := auth.SecretOwners{}
	geoIPs := geoIPCache{}
	for _, t := range all {
		_ = secrets.Claim(t.Name, TokensOf(t).Keys) // The current keys have already been checked.
	}
	for _, t := range all {
		err := errBeingWritten
		if !changing[t.Name] {
			err = l.readKeys(t, cfg, secrets)
		}
		if err != nil {
			l.NotReloaded("failed to reload tenant keys", "tenant", t.Name, "error", err)
		}
		l.reloadSettings(t, cfg.Tenants[t.Name], geoIPs)
	}
	revoked := l.publishTenants(all, nil)
	same := 0
	for i, t := range all {
		was := Of(before[i])
		is := Of(t)
		gone := revoked[t.Number]
		if added := len(is.Tokens.Keys) - len(was.Tokens.Keys) + gone; added+gone > 0 {
			l.Log.Info("tenant keys changed; closing connections that used removed keys", "tenant", t.Name,
				"keys", len(is.Tokens.Keys), "new", added, "gone", gone)
		} else if is.Tokens != was.Tokens {
			same++
		}
		if !maps.Equal(is.Callbacks, was.Callbacks) {
			l.Log.Info("callbacks changed", "tenant", t.Name)
		}
		switch {
		case is.Webhook == was.Webhook:
		case is.Webhook.Set():
			l.Log.Info("webhook changed", "tenant", t.Name)
		default:
			l.Log.Warn("webhook removed; events are no longer sent", "tenant", t.Name)
		}
	}
	if same > 0 {
		l.Log.Info("tenant keys unchanged", "tenants", same)
	}
}

// reloadSettings copies the webhook, callback and sign-in settings to an unpublished tenant.
func (l *Loader) reloadSettings(t *tenancy.Tenant, read config.Tenant, geoIPs geoIPCache) {
	s := Of(t)
	next := *s.Tenant
	next.Webhook = read.Webhook
	next.Callbacks = read.Callbacks
	next.Processors = read.Processors
	next.ApplyChecks()
	geoIP, err := geoIPs.read(read.SignIn)
	if err == nil {
		next.SignIn = read.SignIn
	} else {
		l.NotReloaded("failed to reload sign-in settings", "tenant", t.Name, "error", err)
		if s.SignInTenant != nil {
			geoIP = s.SignInTenant.GeoIP
		}
	}
	if err := l.checkReloadedRegion(t, next); err != nil {
		l.NotReloaded("failed to reload data processors", "tenant", t.Name, "error", err)
	} else if !reflect.DeepEqual(&next, s.Tenant) { // A copy takes several KiB per tenant.
		if !maps.Equal(next.Policy.Overrides(), t.Policy.Overrides()) {
			t.Policy = &next.Policy
		}
		s.Tenant = &next
	}
	l.setSignIn(t, geoIP)
}

// checkReloadedRegion checks a tenant's next settings against the region that the server started with.
// Transfers cannot change, because the privacy text and the consents depend on them.
func (l *Loader) checkReloadedRegion(t *tenancy.Tenant, next config.Tenant) error {
	cfg := l.Config.WithTenant(t.Name, next)
	if err := cfg.CheckRegion(t.Name); err != nil {
		return err
	}
	if !slices.Equal(cfg.Transfers(t.Name), t.Policy.Transfers) {
		return errors.New("changing a processor outside the server's region requires a restart")
	}
	return nil
}
