package config

import (
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/policy"
	"kith.example/gateway/auth"
	"kith.example/gateway/httpapi"
	"kith.example/internal/backup"
	"kith.example/internal/service/files"
	"kith.example/internal/tracing"
	"kith.example/storage/keyring"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// write puts a configuration into a file and returns its path.
func write(t testing.TB, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "kith.toml")
	must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// value returns the value of a policy key.
func value(p policy.Policy, key string) any { return policy.KeyOf(key).Value(&p) }

func TestLoad_DefaultsToDemoTenantOnLoopback(t *testing.T) {
	c, err := Load(Flags{}, nil)
	must(t, err)
	if want := defaultsOnThisMachine(); !reflect.DeepEqual(c, want) {
		t.Errorf("config = %+v\nwant %+v", c, want)
	}
	standard, _ := policy.Profile("standard")
	if len(c.Tenants) != 1 || !reflect.DeepEqual(c.Tenants["demo"].Policy, standard) {
		t.Errorf("tenants = %+v, want demo with the profile standard", c.Tenants)
	}
	if c.IsPublic() {
		t.Error("the default server is public")
	}
}

const full = `
data_dir = "/var/lib/kith"
origins = ["https://app.example.org", "http://localhost:3000"]
web = false
docs = false
search = false
max_connections = 500
max_connections_per_address = 50
max_unauthenticated = 100
public_url = "https://chat.example.com"
trusted_proxies = ["10.0.0.7", "2001:db8::/32"]
shutdown_timeout = "20s"

[listen]
ws = "127.0.0.1:9000"
tcp = "127.0.0.1:9003"
http = "[::1]:9001"
internal = ":9002"

[encryption]
enabled = false
holders.kms.command = ["/etc/kith/kms", "eu"]

[storage]
cache_bytes = "1GiB"
mem_table_bytes = 33554432
min_free_bytes = 0

[http]
max_conns = 300
max_header_bytes = "16KiB"
call_timeout = "5s"

[log]
level = "debug"
format = "json"

[operator]
socket = "/run/kith/operator.sock"
names = ["kith"]
metrics_token_file = "/etc/kith/metrics.token"

[backup]
dir = "/backups"
max_age = "2d"

[tenants.acme]
profile = "chatters"
audience = "kith"
[tenants.acme.policy]
create_users = false
request_window = "2d"
edit_window = "unlimited"
max_text_utf16 = 8192
out_queue_bytes = "512KiB"
[tenants.acme.keys]
jwks = "/etc/kith/acme.json"

[tenants.other-one]
profile = "easemob"
`

func TestLoad_FileSetsEveryType(t *testing.T) {
	c, err := Load(Flags{File: write(t, full)}, nil)
	must(t, err)
	acme, _ := policy.Profile("chatters")
	for key, value := range map[string]any{
		"create_users": false, "request_window": 48 * time.Hour, "edit_window": policy.Unlimited, "max_text_utf16": 8192, "out_queue_bytes": 512 << 10,
	} {
		policy.KeyOf(key).Set(&acme, value)
	}
	other, _ := policy.Profile("easemob")
	want := Config{
		Calls:      Default().Calls,
		DataDir:    "/var/lib/kith",
		Listen:     Listen{WS: "127.0.0.1:9000", TCP: "127.0.0.1:9003", HTTP: "[::1]:9001", Internal: ":9002"},
		Encryption: keyring.Config{Holders: map[string]keyring.HolderConfig{"kms": {Command: []string{"/etc/kith/kms", "eu"}}}},
		Storage:    Storage{1 << 30, 32 << 20, 0, 24 * time.Hour},
		Operator: Operator{
			Socket: "/run/kith/operator.sock", Names: []string{"kith"},
			MetricsTokenFile: "/etc/kith/metrics.token",
		},
		Backup: backup.Config{Dir: "/backups", Keep: 7, MaxAge: 48 * time.Hour},
		Tenants: map[string]Tenant{
			"acme":      {Profile: "chatters", Policy: acme, Audience: "kith", Keys: KeyFiles{JWKS: "/etc/kith/acme.json"}},
			"other-one": {Profile: "easemob", Policy: other},
		},
		Origins:         []string{"https://app.example.org", "http://localhost:3000"},
		MaxConnections:  500,
		HTTP:            httpapi.DefaultConfig(),
		Files:           files.DefaultConfig(),
		Cluster:         membership.DefaultSettings(),
		Tracing:         tracing.Config{SampleOneIn: 1000},
		Platform:        Platform{Plan: freePlan},
		Log:             Log{slog.LevelDebug, "json"},
		ShutdownTimeout: 20 * time.Second,

		MaxConnectionsPerAddress: 50,
		MaxUnauthenticated:       100,
		PublicURL:                "https://chat.example.com",
		TrustedProxies:           []string{"10.0.0.7", "2001:db8::/32"},
	}
	want.HTTP.MaxConns = 300
	want.HTTP.MaxHeaderBytes = 16 << 10
	want.HTTP.CallTimeout = 5 * time.Second
	if !reflect.DeepEqual(c, want) {
		t.Errorf("config = %+v\nwant %+v", c, want)
	}
}

func TestLoad_FlagsOverrideEnvOverrideFile(t *testing.T) {
	path := write(t, full)
	environ := []string{
		"KITH_LISTEN__WS=127.0.0.1:1", "KITH_LISTEN__HTTP=127.0.0.1:2", "KITH_MAX_CONNECTIONS=7", "KITH_ORIGINS=https://a.example, https://b.example",
		"KITH_TENANTS__ACME__POLICY__MAX_ENTITIES=9", "KITH_TENANTS__ACME__POLICY__CREATE_USERS=true", "KITH_TENANTS__OTHER-ONE__PROFILE=kaliu",
		"KITH_CONFIG=" + path, "PATH=/bin", "KITHLIKE=1",
	}
	c, err := Load(Flags{ListenWS: "127.0.0.1:3", Set: []string{"listen.ws=127.0.0.1:4", "tenants.acme.policy.max_entities=10"}}, environ)
	must(t, err)
	acme := c.Tenants["acme"]
	if c.Listen != (Listen{WS: "127.0.0.1:3", TCP: "127.0.0.1:9003", HTTP: "127.0.0.1:2", Internal: ":9002"}) {
		t.Errorf("listen = %+v", c.Listen)
	}
	if c.MaxConnections != 7 || !slices.Equal(c.Origins, []string{"https://a.example", "https://b.example"}) {
		t.Errorf("max_connections = %d, origins = %q", c.MaxConnections, c.Origins)
	}
	pol := acme.Policy
	if value(pol, "max_entities") != 10 || value(pol, "create_users") != true || value(pol, "max_text_utf16") != 8192 || acme.Audience != "kith" {
		t.Errorf("acme = %+v", acme)
	}
	if p := c.Tenants["other-one"].Policy.Name; p != "kaliu" {
		t.Errorf("profile = %q, want kaliu", p)
	}
}

func TestLoad_DemoTenantCanBeChangedOrReplaced(t *testing.T) {
	c, err := Load(Flags{Set: []string{"tenants.demo.policy.edit_window=1h"}}, nil)
	must(t, err)
	if demo := c.Tenants["demo"]; demo.Profile != "standard" || value(demo.Policy, "edit_window") != time.Hour {
		t.Errorf("demo = %+v, want dev with an edit window of 1h", demo)
	}
	c, err = Load(Flags{}, []string{"KITH_TENANTS__ACME__PROFILE=baba"})
	must(t, err)
	if len(c.Tenants) != 1 || c.Tenants["acme"].Policy.Name != "baba" {
		t.Errorf("tenants = %+v, want acme alone", c.Tenants)
	}
}

func TestLoad_ErrorsListAllowedValues(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{`lisen = 1`, "lisen is not a setting; did you mean listen?"},
		{`[listen]` + "\n" + `wss = "x"`, "listen.wss is not a setting; did you mean listen.ws?"},
		{`level = "debug"`, "level is not a setting; did you mean log.level?"},
		{`surprise = 1`, "surprise is not a setting; valid settings are data_dir, public_url, security_contact, link_secret, region, processors, listen, tls, operator, storage"},
		{
			`[tenants.demo.policy]` + "\n" + `max_channel = 1`,
			"tenants.demo.policy.max_channel is not a setting; did you mean tenants.demo.policy.max_channels?",
		},
		{`[tenants.demo.policy]` + "\n" + `name = "x"`, "tenants.demo.policy.name is not a setting"},
		{`[tenants.demo.policy]` + "\n" + `"-" = "x"`, "tenants.demo.policy.- is not a setting"},
		{`[tenants.demo.keys]` + "\n" + `eddas = "x"`, "did you mean tenants.demo.keys.eddsa?"},
		{`listen = "127.0.0.1:1"`, "listen is a section, not a setting; its settings are ws, tcp, http, internal, insecure"},
		{`tenants = ["a"]`, "tenants must contain one section per tenant, such as [tenants.demo]"},
		{`tenants.demo = "dev"`, "tenants.demo is a section, not a setting; its settings are profile, plan, policy, accounts, sign_in, audience, keys, terms, areas, run_by, webhook"},
		{`data_dir = 5`, "data_dir is 5; it must be a quoted string"},
		{`data_dir = ""`, "data_dir is empty"},
		{`max_connections = 1.5`, "max_connections is 1.5; it must be a whole number"},
		{`max_connections = "many"`, `max_connections is "many"; it must be a whole number`},
		{`max_connections = 0`, "max_connections is 0; it must be from 1 to 1000000"},
		{`max_connections_per_address = 0`, "max_connections_per_address is 0; it must be from 1 to 1000000"},
		{`max_unauthenticated = 0`, "max_unauthenticated is 0; it must be from 1 to 1000000"},
		{`http.max_conns = 0`, "http.max_conns is 0; it must be from 1 to 1048576"},
		{`http.call_timeout = "1h"`, "http.call_timeout is 1h0m0s; it must be greater than 0 and at most 10m0s"},
		{`http.origins = "*"`, "http.origins is not a setting"},
		{`max_connections = true`, "max_connections is true; it must be a whole number"},
		{`max_connections = "1KiB"`, "it must be a whole number"},
		{`shutdown_timeout = 10`, "shutdown_timeout is 10; it must be a duration such as 30s, 5m, 24h or 30d"},
		{`shutdown_timeout = "-5s"`, `shutdown_timeout is "-5s"; it must be a duration`},
		{`shutdown_timeout = "99999999d"`, "it must be a duration"},
		{`shutdown_timeout = 2020-01-01`, "it must be a duration"},
		{`shutdown_timeout = "1h"`, "shutdown_timeout is 1h0m0s; it must be from 1s to 10m"},
		{`storage.cache_bytes = "9999999999GiB"`, `or a size such as "64KiB"`},
		{`storage.cache_bytes = "1 GB"`, `or a size such as "64KiB"`},
		{`storage.cache_bytes = 1`, "storage.cache_bytes is 1; it must be from 1048576"},
		{`origins = "*,x"`, `origins contains "x"; use "*" or scheme`},
		{`origins = ["https://a.example/"]`, "use \"*\" or scheme"},
		{`trusted_proxies = ["10.0.0.1", "proxy"]`, `trusted_proxies: "proxy" is neither an address`},
		{`trusted_proxies = ["10.0.0.7/8"]`, `write 10.0.0.7 or 10.0.0.0/8`},
		{`trusted_proxies = "0.0.0.0/0"`, `trusted_proxies: "0.0.0.0/0" contains all addresses`},
		{`origins = [1]`, "origins is [1]; it must be a list of strings"},
		{`log.level = "loud"`, `log.level is "loud"; it must be one of debug, info, warn, error`},
		{`log.level = 4`, "log.level is 4; it must be one of"},
		{`log.format = "xml"`, `log.format is "xml"; it must be text or json`},
		{`listen.ws = "127.0.0.1"`, `listen.ws is "127.0.0.1"; it must be host:port`},
		{`listen.ws = "127.0.0.1:99999"`, "it must be host:port"},
		{`listen.ws = "127.0.0.1:http"`, "it must be host:port"},
		{`listen.tcp = "127.0.0.1:8000"`, "listen.ws and listen.tcp are both 127.0.0.1:8000"},
		{`tls.domains = ["chat.example.com"]`, `with tls.domains, Let's Encrypt must be able to reach the server on port 443; set listen.ws = ":443" (currently "127.0.0.1:8000")`},
		{`tls.domains = ["https://chat.example.com"]`, `tls.domains contains "https://chat.example.com"; use a host name`},
		{`tls.cert = "cert.pem"`, "tls.key is missing"},
		{`listen.tcp = "8003"`, `listen.tcp is "8003"; it must be host:port`},
		{`listen.tcp = "127.0.0.1:8000"`, "listen.ws and listen.tcp are both 127.0.0.1:8000"},
		{`[tenants.acme]`, "tenants.acme.profile is missing; it must be one of standard, kaliu, baba, easemob, chatters, embedded, dev, bench"},
		{`[tenants.acme]` + "\n" + `profile = "chater"`, `tenants.acme.profile is "chater"; it must be one of`},
		{`[tenants.acme]` + "\n" + `profile = 1`, "tenants.acme.profile is 1; it must be a quoted string"},
		{`[tenants.Acme]`, "tenants.Acme is not a valid tenant name"},
		{`[tenants."a.b"]`, "is not a valid tenant name"},
		{`[tenants."../x"]`, "is not a valid tenant name"},
		{`[tenants.""]`, "is not a valid tenant name"},
		{`tenants.demo.policy.request_window = "1h"`, "tenants.demo.policy: request_window is 1h0m0s; it must be from 24h0m0s to 720h0m0s"},
		{`tenants.demo.policy.request_window = "unlimited"`, "request_window is unlimited"},
		{`tenants.demo.policy.create_users = "yes"`, `tenants.demo.policy.create_users is "yes"; it must be true or false`},
		{"[tenants.acme]\nprofile = \"chatters\"\npolicy.revoke_window_group = \"47h\"", "promises at least 48h"},
		{`a = `, ":1:4: "},
		{"a = 1\na = 2", "kith.toml"},
		{"\xff", "kith.toml"},
		{strings.Repeat("#", maxFileBytes+1), "larger than"},
	} {
		_, err := Load(Flags{File: write(t, c.text)}, nil)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.80s\n%v\nwant an error with %q", c.text, err, c.want)
		}
	}
}

func TestLoad_ErrorsNameEnvVariables(t *testing.T) {
	for pair, want := range map[string]string{
		"KITH_LISTEN__WSS=x":    "environment: KITH_LISTEN__WSS is not a setting; did you mean KITH_LISTEN__WS?",
		"KITH_LISTEN_WS=x":      "environment: KITH_LISTEN_WS is not a setting; did you mean KITH_LISTEN__WS?",
		"KITH_DATADIR=x":        "did you mean KITH_DATA_DIR?",
		"KITH_=x":               "environment: KITH_ is not a setting",
		"KITH___=x":             "is not a setting",
		"KITH_LISTEN=x":         "KITH_LISTEN is a section",
		"KITH_DATA_DIR__X=x":    "KITH_DATA_DIR is map[x:x]; it must be a quoted string",
		"KITH_MAX_CONNECTIONS=": `KITH_MAX_CONNECTIONS is ""; it must be a whole number`,
		"KITH_TENANTS__DEMO__POLICY__EDIT_WINDO=1h": "did you mean KITH_TENANTS__DEMO__POLICY__EDIT_WINDOW?",
		"KITH_CONFIG=/nowhere/kith.toml":            "read the configuration: open /nowhere/kith.toml: no such file or directory",
	} {
		_, err := Load(Flags{}, []string{pair})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\n%v\nwant an error with %q", pair, err, want)
		}
	}
	_, err := Load(Flags{}, []string{"KITH_LISTEN=x", "KITH_LISTEN__WS=127.0.0.1:1"})
	if err == nil || !strings.Contains(err.Error(), "KITH_LISTEN is a section") {
		t.Errorf("a value where a section is: %v", err)
	}
}

func TestLoad_ErrorsNameFlags(t *testing.T) {
	for flag, want := range map[string]string{
		"listen.ws":     "--set listen.ws has no value",
		"listen.wss=1":  "flags: listen.wss is not a setting; did you mean listen.ws?",
		"=1":            "is not a setting",
		"log.level=all": "log.level is \"all\"",
	} {
		_, err := Load(Flags{Set: []string{flag}}, nil)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("--set %s\n%v\nwant an error with %q", flag, err, want)
		}
	}
}

func TestLoad_ReportsAllErrors(t *testing.T) {
	_, err := Load(Flags{File: write(t, "a = 1\nb = 2"), LogLevel: "x"}, []string{"KITH_C=3"})
	if err == nil || strings.Count(err.Error(), "\n") != 3 {
		t.Errorf("%v\nwant four lines", err)
	}
}

// An eavesdropper can use a token to impersonate its user, so public listeners require TLS.
func TestValidate_RejectsPlaintextTokens(t *testing.T) {
	for _, address := range []string{":8000", "0.0.0.0:8000", "[::]:8000", "192.0.2.1:8000", "example.org:8000"} {
		for _, key := range []string{"listen.ws", "listen.tcp", "listen.http"} {
			_, err := Load(Flags{Set: []string{key + "=" + address}}, nil)
			if err == nil || !strings.Contains(err.Error(), "without TLS, which exposes tokens to the network") {
				t.Errorf("%s=%s: %v", key, address, err)
			}
			for _, way := range [][]string{
				{"tls.domains=chat.example.com"},
				{"tls.cert=a", "tls.key=b"},
				{"trusted_proxies=10.0.0.7"},
				{"listen.insecure=true"},
			} {
				if _, err := Load(Flags{Set: append(way, key+"="+address)}, nil); err != nil {
					t.Errorf("%s=%s with %s: %v", key, address, way, err)
				}
			}
		}
	}
	for _, address := range []string{"localhost:8000", "127.0.5.1:8000", "[::1]:8000"} {
		if _, err := Load(Flags{ListenWS: address}, nil); err != nil {
			t.Errorf("%s: %v", address, err)
		}
	}
}

func TestKeys_ConfiguredOrGenerated(t *testing.T) {
	dir := t.TempDir()
	c, err := Load(Flags{DataDir: dir}, nil)
	must(t, err)
	first, err := c.VerifierKeys("demo")
	must(t, err)
	again, err := c.VerifierKeys("demo")
	must(t, err)
	if len(first) != 1 || !reflect.DeepEqual(first, again) || first[0].Algorithm != auth.EdDSA {
		t.Errorf("keys = %v, then %v; want one for EdDSA", first, again)
	}
	secret := filepath.Join(dir, "secret")
	must(t, os.WriteFile(secret, []byte(strings.Repeat("k", 32)), 0o600))
	c, err = Load(Flags{DataDir: dir, Set: []string{"tenants.demo.keys.hs256=" + secret}}, nil)
	must(t, err)
	keys, err := c.VerifierKeys("demo")
	must(t, err)
	if len(keys) != 1 || keys[0].Algorithm != auth.HS256 {
		t.Errorf("keys = %v, want one for HS256 alone", keys)
	}
	c, err = Load(Flags{Set: []string{"tenants.demo.keys.hs256=/nowhere/a", "tenants.demo.keys.jwks=/nowhere/b"}}, nil)
	must(t, err)
	_, err = c.VerifierKeys("demo")
	if err == nil || !strings.Contains(err.Error(), "/nowhere/a") || !strings.Contains(err.Error(), "/nowhere/b") {
		t.Errorf("missing files: %v, want both named", err)
	}
}

// Every configuration field must have a well-formed key in its toml tag, and a type that the decoder supports.
func TestDecode_SupportsEveryField(t *testing.T) {
	var walk func(reflect.Value)
	walk = func(v reflect.Value) {
		for i := range v.NumField() {
			f := v.Type().Field(i)
			tag := f.Tag.Get("toml")
			switch {
			// Policy keys are not struct fields.
			case tag == "-",
				f.Type == reflect.TypeFor[policy.Policy](),
				f.Type == reflect.TypeFor[policy.PremiumLimits](),
				f.Type == reflect.TypeFor[PolicyValues]():
			case tag == "":
				t.Errorf("%s.%s has no key", v.Type(), f.Name)
			case isSection(f.Type):
				walk(v.Field(i))
			case f.Type.Kind() == reflect.Map:
				walk(reflect.New(f.Type.Elem()).Elem())
			default:
				assign(v.Field(i), "1", tag) // assign panics on an unsupported type.
			}
		}
	}
	walk(reflect.ValueOf(&Config{}).Elem())
}

// FuzzFile checks that parsing never panics, and that every accepted configuration is valid.
func FuzzFile(f *testing.F) {
	f.Add(full)
	f.Add("tenants = 1")
	f.Add("[[tenants.demo]]\na = {b = [1, {c = 2}]}")
	f.Add("tenants.demo.policy.edit_window = 00:00:01")
	f.Fuzz(func(t *testing.T, text string) {
		values, err := parse("kith.toml", []byte(text))
		if err != nil {
			return
		}
		c, err := compose(DefaultProfile, layer{name: "kith.toml", values: values, spell: dotted})
		if err == nil && c.Validate() != nil {
			t.Error("accepted and not valid")
		}
	})
}

func TestValidate_ReportsInvalidSignInSettings(t *testing.T) {
	for _, setting := range []string{
		"accounts=mine", "sign_in.url=chat.example/x", "sign_in.mail.server=smtp.example", "sign_in.phone.url=http://sms.example",
		"sign_in.phone.countries=44", "sign_in.providers.corp.issuer=http://id.example", "sign_in.providers.corp.isuer=x",
	} {
		key, _, _ := strings.Cut("tenants.demo."+setting, "=")
		if _, err := Load(Flags{Set: []string{"tenants.demo." + setting}}, nil); err == nil || !strings.Contains(err.Error(), key) {
			t.Errorf("%s: %v", setting, err)
		}
	}
}

func TestAuthTimeout_IsLongestOfAllTenants(t *testing.T) {
	c, err := Load(Flags{File: write(t, full), Set: []string{"tenants.acme.policy.auth_timeout=9s"}}, nil)
	must(t, err)
	if got := c.AuthTimeout(); got != 9*time.Second {
		t.Errorf("authTimeout = %v, want 9s, which acme has", got)
	}
}
