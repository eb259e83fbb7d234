package config

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"kith.example/actors/policy"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
)

// tenantName matches valid tenant names. They must be safe to use in file names, metrics and environment
// variables, which do not preserve case.
var tenantName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,31}$`)

const tenantRule = "use 1 to 32 lowercase letters, digits and hyphens, starting with a letter or digit"

// maxAudienceBytes limits the audience setting, which is a name or URL.
const maxAudienceBytes = 256

// maxRunByBytes limits run_by, which holds a name and contact details.
const maxRunByBytes = 512

// checker collects the errors in a configuration.
type checker struct{ errs []error }

func (k *checker) refuse(format string, args ...any) {
	k.errs = append(k.errs, fmt.Errorf(format, args...))
}

// number records an error unless value is in [low, high].
func (k *checker) number(key string, value, low, high int64) {
	if value < low || value > high {
		k.refuse("%s is %d; it must be from %d to %d", key, value, low, high)
	}
}

// lines records each line of err, prefixed with before. err may be nil.
func (k *checker) lines(before string, err error) {
	if err == nil {
		return
	}
	for line := range strings.Lines(err.Error()) {
		k.refuse("%s%s", before, strings.TrimSpace(line))
	}
}

// minStoreBytes is the minimum size of the block cache and of a memtable.
const minStoreBytes = 1 << 20

// Validate returns an error with one line per invalid or unsafe setting.
func (c Config) Validate() error {
	var k checker
	if c.DataDir == "" {
		k.refuse("data_dir is empty; set it to a directory")
	}
	c.checkListen(&k)
	c.checkTLS(&k)
	c.checkPublicURL(&k)
	c.checkSecurity(&k)
	c.Branding.check(&k)
	c.App.check(&k)
	// Pebble requires the lower bounds. The upper bounds only catch typos.
	k.number("storage.cache_bytes", c.Storage.CacheBytes, minStoreBytes, 1<<40)
	k.number("storage.mem_table_bytes", c.Storage.MemTableBytes, minStoreBytes, 2<<30)
	k.number("storage.min_free_bytes", c.Storage.MinFreeBytes, 0, 1<<40)
	if every := c.Storage.PurgeEvery; every < time.Hour || every > 30*24*time.Hour {
		k.refuse("storage.purge_interval is %v; it must be from 1h to 30d", every)
	}
	k.number("max_connections", int64(c.MaxConnections), 1, ConnectionsCeiling)
	k.number("max_connections_per_address", int64(c.MaxConnectionsPerAddress), 1, 1_000_000)
	k.number("max_unauthenticated", int64(c.MaxUnauthenticated), 1, 1_000_000)
	k.lines("http.", c.HTTP.Validate())
	k.lines("map.", c.Map.Validate())
	k.lines("files.", c.Files.Validate())
	k.lines("files.s3.", c.Files.S3.Validate())
	k.lines("link_previews.", c.LinkPreviews.Validate())
	k.lines("gifs.", c.GIFs.Validate())
	k.lines("calls.", c.Calls.Validate())
	k.lines("calls.livekit.", c.Calls.LiveKit.Validate())
	k.lines("encryption.", c.Encryption.Validate())
	k.lines("tracing.", c.Tracing.Validate())
	k.lines("backup.", c.Backup.Validate())
	k.lines("backup.s3.", c.Backup.S3.Validate())
	for _, origin := range c.Origins {
		if !httpapi.ValidOrigin(origin) {
			k.refuse("origins contains %q; use \"*\" or scheme://host[:port], without a path or a default port", origin)
		}
	}
	for _, name := range c.Operator.Names {
		if name == "" || strings.ContainsAny(name, ":/ ") {
			k.refuse("operator.names contains %q; use a host name without a scheme or port", name)
		}
	}
	_, err := ratelimit.ParseProxies(c.TrustedProxies)
	k.lines("trusted_proxies: ", err)
	if c.Log.Format != "text" && c.Log.Format != "json" {
		k.refuse("log.format is %q; it must be text or json", c.Log.Format)
	}
	if c.ShutdownTimeout < time.Second || c.ShutdownTimeout > 10*time.Minute {
		k.refuse("shutdown_timeout is %v; it must be from 1s to 10m", c.ShutdownTimeout)
	}
	c.checkPlans(&k)
	c.checkPlatform(&k)
	c.checkTenants(&k)
	for _, name := range slices.Sorted(maps.Keys(c.Tenants)) {
		k.lines("tenants."+name+".premium.", c.Tenants[name].Premium.CheckPrice())
	}
	c.checkAssistants(&k)
	c.checkRegions(&k)
	return errors.Join(k.errs...)
}

func (c Config) checkListen(k *checker) {
	listeners := []struct{ key, address string }{
		{"listen.ws", c.Listen.WS}, {"listen.tcp", c.Listen.TCP}, {"listen.http", c.Listen.ForHTTP()}, {"listen.internal", c.Listen.Internal},
	}
	taken := map[string]string{}
	for _, d := range listeners {
		if d.key == "listen.tcp" && d.address == "" {
			continue // The TCP listener is optional.
		}
		_, port, err := net.SplitHostPort(d.address)
		if err == nil {
			_, err = strconv.ParseUint(port, 10, 16)
		}
		if err != nil {
			k.refuse("%s is %q; it must be host:port, for example 127.0.0.1:8000 or :8000", d.key, d.address)
			continue
		}
		if other, ok := taken[d.address]; ok && port != "0" && other+" "+d.key != "listen.ws listen.http" {
			k.refuse("%s and %s are both %s; they need different ports", other, d.key, d.address)
		}
		taken[d.address] = d.key
	}
	k.lines("", c.Cluster.Check())
}

// checkTLS rejects configurations that would expose tokens in plaintext or could never obtain a
// certificate.
func (c Config) checkTLS(k *checker) {
	k.lines("", c.TLS.Validate())
	public := c.publicListener()
	proxied := len(c.TrustedProxies) > 0
	if public != "" && !c.TLS.Set() && !proxied && !c.Listen.Insecure {
		k.refuse("%s is reachable from other machines without TLS, which exposes tokens to the network; set tls.domains (or "+
			"tls.cert and tls.key), add your TLS proxy to trusted_proxies, or set listen.insecure = true", public)
	}
	if public == "" && !proxied && len(c.TLS.Domains) > 0 && c.TLS.ACMEDirectory == "" {
		k.refuse("with tls.domains, Let's Encrypt must be able to reach the server on port 443; set listen.ws = \":443\" (currently %q)", c.Listen.WS)
	}
}

func (c Config) checkPublicURL(k *checker) {
	origin := c.publicOrigin()
	isWeb := strings.HasPrefix(origin, "https://") || strings.HasPrefix(origin, "http://")
	if c.PublicURL != "" && (!isWeb || !httpapi.ValidOrigin(origin)) {
		k.refuse("public_url is %q; it must look like https://chat.example.com, because Kith cannot be served under a path", c.PublicURL)
	}
}

// minLinkSecretBytes makes link_secret impossible to guess for someone who has a backup and one new link.
const minLinkSecretBytes = 32

// contactURL matches the kinds of contact that RFC 9116 §2.5.3 names. It admits no spaces or line breaks.
var contactURL = regexp.MustCompile(`^(mailto:[!-~]+@|https://|tel:)[!-~]+$`)

func (c Config) checkSecurity(k *checker) {
	if c.SecurityContact != "" && !contactURL.MatchString(c.SecurityContact) {
		k.refuse("security_contact is %q; it must look like mailto:security@example.com or https://example.com/security", c.SecurityContact)
	}
	if c.LinkSecret != "" && len(c.LinkSecret) < minLinkSecretBytes {
		k.refuse("link_secret is too short; it must have at least %d random characters", minLinkSecretBytes)
	}
}

// maxBrandingNameBytes keeps the name short enough for a heading.
const maxBrandingNameBytes = 64

func (b Branding) check(k *checker) {
	if len(b.Name) > maxBrandingNameBytes {
		k.refuse("branding.name is %d bytes long; the limit is %d", len(b.Name), maxBrandingNameBytes)
	}
}

func (c Config) checkTenants(k *checker) {
	if len(c.Tenants) == 0 {
		k.refuse("tenants is empty; configure at least one tenant")
	}
	for _, name := range slices.Sorted(maps.Keys(c.Tenants)) {
		t := c.Tenants[name]
		key := "tenants." + name
		if t.Profile == "" {
			k.refuse("%s.profile is missing; it must be one of %s", key, strings.Join(policy.ProfileNames(), ", "))
			continue
		}
		if len(t.Audience) > maxAudienceBytes {
			k.refuse("%s.audience is %d bytes long; the limit is %d", key, len(t.Audience), maxAudienceBytes)
		}
		if len(t.RunBy) > maxRunByBytes {
			k.refuse("%s.run_by is %d bytes long; the limit is %d", key, len(t.RunBy), maxRunByBytes)
		}
		k.lines(key+".policy: ", t.Policy.Validate())
		t.checkAccounts(k, key)
		c.checkProcessors(k, name)
		k.lines(key+".webhook.", t.Webhook.Validate())
		t.checkCallbacks(k, key)
		k.lines(key+".scanner.", t.Scanner.Validate())
		k.lines(key+".push.", t.Push.Validate())
		k.lines(key+".review.", t.Review.Validate())
		c.checkMCPServers(k, name)
		k.lines(key+".content_review.", t.ContentReview.Config().Validate())
		k.lines(key+".calendar.", t.Calendar.validate())
	}
}

func (t Tenant) checkAccounts(k *checker, key string) {
	switch {
	case t.Accounts != "" && t.Accounts != ownAccounts && t.Accounts != kithAccounts:
		k.refuse("%s.accounts is %q; it must be %s or %s", key, t.Accounts, ownAccounts, kithAccounts)
	case t.Accounts == kithAccounts && t.Keys.Set():
		k.refuse("%s.accounts is %q, so the server signs the tokens itself; remove %[1]s.keys", key, kithAccounts)
	case t.Accounts != kithAccounts && (t.SignIn.Mail.Server != "" || t.SignIn.Phone.IsSet() || len(t.SignIn.Providers) > 0 || len(t.SignIn.Regions) > 0):
		k.refuse("%s.sign_in has no effect without %[1]s.accounts = %q", key, kithAccounts)
	}
	k.lines(key+".sign_in.", t.SignIn.Validate())
}

func (c Config) checkAssistants(k *checker) {
	for _, name := range slices.Sorted(maps.Keys(c.Assistants)) {
		k.lines("assistants."+name+".", c.Assistants[name].Validate(name))
		for _, tenant := range c.Assistants[name].Tenants {
			if _, ok := c.Tenants[tenant]; !ok {
				k.refuse("assistants.%s.tenants contains the unknown tenant %q", name, tenant)
			}
		}
	}
}

// checkProcessors validates a tenant's translator, transcriber, premium and processor labels.
func (c Config) checkProcessors(k *checker, tenant string) {
	t := c.Tenants[tenant]
	key := "tenants." + tenant
	k.lines(key+".translator.", t.Translator.Validate())
	k.lines(key+".transcriber.", t.Transcriber.Validate())
	k.lines(key+".premium.", t.Premium.Validate(c.Payments.FakeURL != ""))
	if t.sellsAds() && t.Premium.StripeSecret == "" && c.Payments.FakeURL == "" {
		k.lines(key+".premium.", errors.New("stripe_secret is required if sponsored_self_service is on"))
	}
	k.lines(key+".premium.limits.", t.Premium.Limits.Validate(&t.Policy))
	ids := []string{callbacksProcessor}
	for _, p := range c.Parties(tenant) {
		ids = append(ids, p.ID)
	}
	for _, id := range slices.Sorted(maps.Keys(t.Processors)) {
		k.lines(key+".processors."+id+".", t.Processors[id].Validate())
		if !slices.Contains(ids, id) {
			k.refuse("%s.processors.%s does not match a configured data processor; valid IDs are %s", key, id, strings.Join(ids, ", "))
		}
	}
}
