package config

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"kith.example/gateway/auth"
)

// storedSettings is the allow-list for the settings of stored tenants, as path.Match patterns. It must not
// match a setting that names a file: the file may not exist on other nodes, and a console session must not
// be able to read the server's files. The keys.* and *.key settings hold the key itself.
var storedSettings = []string{
	"profile", "plan", "policy.*", "accounts", "audience", "run_by",
	"keys.eddsa", "keys.es256", "keys.rs256", "keys.jwks",
	"webhook.*", "callbacks.*", "mcp_servers.*", "review.rules.*", "content_review.rules.*", "calendar.*", "processors.*", "premium.*",
	"push.wait", "push.contact", "push.insecure_endpoints", "push.webhook.*", "push.fcm.key",
	"push.apns.key", "push.apns.key_id", "push.apns.team_id", "push.apns.topic", "push.apns.sandbox",
}

// MaxStoredSettingsBytes limits the total size of a stored tenant's keys and values, which share one row.
const MaxStoredSettingsBytes = 64 << 10

// appKeyPart matches an org or app name, which is a segment of a URL path.
var appKeyPart = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$`)

// reservedOrgs lists the first segments of the server's own URL paths, including planned ones.
var reservedOrgs = []string{
	"admin", "art", "assets", "calendar", "connection", "console", "debug", "dev", "developers", "docs", "file",
	"healthz", "in", "metrics", "processors", "readyz", "t", "v1", "version",
}

// ValidOrg reports whether a stored tenant can have org as the first part of its app key.
func ValidOrg(org string) bool {
	return appKeyPart.MatchString(org) && !slices.Contains(reservedOrgs, strings.ToLower(org))
}

// CheckTenantNames validates the name, org and app of a new stored tenant.
func CheckTenantNames(name, org, app string) error {
	const rule = "use 1 to 64 letters, digits, hyphens and underscores, starting with a letter or digit"
	switch {
	case !IsTenantName(name):
		return fmt.Errorf("the name is %s; %s", quote(name), tenantRule)
	case !appKeyPart.MatchString(org):
		return fmt.Errorf("the org is %s; %s", quote(org), rule)
	case !appKeyPart.MatchString(app):
		return fmt.Errorf("the app is %s; %s", quote(app), rule)
	case slices.Contains(reservedOrgs, strings.ToLower(org)):
		return fmt.Errorf("the org %s is reserved for the server's path /%[1]s; choose another org", org)
	}
	return nil
}

// IsTenantName reports whether a tenant can have this name.
func IsTenantName(name string) bool { return tenantName.MatchString(name) }

// IsSecretSetting reports whether a stored tenant's setting must be encrypted and never shown. That
// includes URLs, because some embed a secret.
func IsSecretSetting(key string) bool {
	return slices.Contains([]string{".secret", ".token", ".key", ".url", ".stripe_secret", ".webhook_secret"}, path.Ext(key))
}

// StoredTenant decodes and validates the settings of a stored tenant, and returns them with the tenant's
// public token keys. Settings are keyed by dotted paths such as "policy.edit_window", and must include
// "profile". It reads no files. The error has one line per problem, and contains no secrets.
func StoredTenant(name string, settings map[string]string, plans map[string]Plan) (Tenant, []auth.Key, error) {
	tree, keys, err := splitStoredSettings(settings)
	if err != nil {
		return Tenant{}, nil, err
	}
	c := Config{Plans: plans}
	var k checker
	for _, p := range decode(&c, map[string]any{"tenants": map[string]any{name: tree}}) {
		k.errs = append(k.errs, errors.New(p.describe(dotted)))
	}
	t := c.Tenants[name]
	t.Push.FCM.Key = settings["push.fcm.key"]
	t.Push.APNs.Key = settings["push.apns.key"]
	if len(k.errs) == 0 {
		c.Tenants[name] = t
		c.checkTenants(&k)
		k.lines("push.", t.Push.CheckFiles())
	}
	if _, err := auth.NewTenant(auth.Tenant{Keys: keys}, nil); len(keys) > 0 {
		k.lines("keys: ", err)
	}
	if t.Accounts == kithAccounts && len(keys) > 0 {
		k.refuse("accounts is %q, so the server signs the tokens itself; remove keys", kithAccounts)
	}
	if err := errors.Join(k.errs...); err != nil {
		return Tenant{}, nil, errors.New(strings.NewReplacer("tenants."+name+".", "", "key_file", "key").Replace(err.Error()))
	}
	return t, keys, nil
}

// splitStoredSettings applies the allow-list and parses the public keys. tree holds the settings that have
// the same meaning as in a configuration file.
func splitStoredSettings(settings map[string]string) (tree map[string]any, keys []auth.Key, err error) {
	var k checker
	tree = map[string]any{}
	size := 0
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		value := settings[key]
		size += len(key) + len(value)
		switch {
		case !isStoredSetting(key):
			k.refuse("%s is not a setting of a stored tenant; valid settings are %s", quote(key), strings.Join(storedSettings, ", "))
		case isBelowSetting(key, settings):
			k.refuse("%s is not a setting", key) // insert would ignore it.
		case strings.HasPrefix(key, "keys."):
			more, err := parsePublicKeys(key, []byte(value))
			k.lines(key+" must contain the public key itself, not a file path: ", err)
			keys = append(keys, more...)
		case key != "push.fcm.key" && key != "push.apns.key":
			insert(tree, strings.Split(key, "."), value)
		}
	}
	if size > MaxStoredSettingsBytes {
		k.refuse("the settings are %d bytes long; the limit is %d", size, MaxStoredSettingsBytes)
	}
	return tree, keys, errors.Join(k.errs...)
}

func isStoredSetting(key string) bool {
	return slices.ContainsFunc(storedSettings, func(pattern string) bool {
		ok, _ := path.Match(pattern, key) // The patterns are valid.
		return ok
	})
}

// isBelowSetting reports whether key uses another setting as a section.
func isBelowSetting(key string, settings map[string]string) bool {
	for i, c := range key {
		if c == '.' && settings[key[:i]] != "" {
			return true
		}
	}
	return false
}

func parsePublicKeys(setting string, text []byte) ([]auth.Key, error) {
	if setting == "keys.jwks" {
		return auth.ParseJWKS(text)
	}
	key, err := auth.PublicKey(map[string]string{"keys.eddsa": auth.EdDSA, "keys.es256": auth.ES256, "keys.rs256": auth.RS256}[setting], text)
	return []auth.Key{key}, err
}

// CheckDeveloperSetting returns an error if a value that is valid for the operator would let a developer waste the
// server's CPU time.
func CheckDeveloperSetting(setting, value string) error {
	if !strings.HasPrefix(setting, "keys.") {
		return nil
	}
	keys, _ := parsePublicKeys(setting, []byte(value)) // StoredTenant reports the error.
	for _, key := range keys {
		if err := key.CheckCost(); err != nil {
			return err
		}
	}
	return nil
}
