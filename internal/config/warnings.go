package config

import (
	"fmt"
	"maps"
	"slices"

	"kith.example/gateway/ratelimit"
)

// Warnings describes settings that are valid but probably unintended. Each warning starts with the
// setting's key and suggests a fix.
func (c Config) Warnings() (warnings []string) {
	warn := func(format string, args ...any) { warnings = append(warnings, fmt.Sprintf(format, args...)) }
	public := c.IsPublic()
	proxied := len(c.TrustedProxies) > 0
	if public && !proxied && c.publicListener() == "" {
		warn("trusted_proxies is empty, but clients can reach this server only through a proxy, " +
			"so they share the rate limits of one IP address; add the proxy's address")
	}
	if c.Cluster.Listen != "" {
		warnings = append(warnings, c.ClusterWarnings(c.Cluster.Listen)...)
	}
	if c.Cluster.IsGateway() { // Its tenants come from the nodes.
		return warnings
	}
	for _, name := range slices.Sorted(maps.Keys(c.Tenants)) {
		t := c.Tenants[name]
		if public && ratelimit.RequestsPerMinute.Of(&t.Policy) == 0 {
			warn("tenants.%s has no rate limit on a public server; use the profile %q, with policy.requests_per_minute greater than 0", name, DefaultProfile)
		}
		if link := c.PublicURLOf(name); public && c.ConfiguredURL(name) == "" && (proxied || isLoopbackURL(link)) {
			warn("public_url is not set, so links for tenant %s point to %s; set it to the URL that users open", name, link)
		}
		if c.HasAccounts(name) && c.Mailbox == nil && t.SignIn.LacksSignUpMethod(&t.Policy) {
			warn("tenants.%s.accounts is %q, but no sign-up method is configured; set sign_in.mail, sign_in.phone, "+
				"sign_in.providers or policy.password_sign_up",
				name, kithAccounts)
		}
	}
	return warnings
}

// MissingTenantWarnings returns a warning for each stored tenant that the configuration lacks.
func (c Config) MissingTenantWarnings(stored []string) (warnings []string) {
	for _, name := range stored {
		if _, ok := c.Tenants[name]; !ok {
			warnings = append(warnings, fmt.Sprintf("tenants.%s is in the data directory but not in the configuration, so "+
				"its users and chats are not served; add [tenants.%[1]s] with its previous settings (by default, profile = %q)", name, DefaultProfile))
		}
	}
	return warnings
}
