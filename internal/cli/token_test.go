package cli

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/alecthomas/kong"

	"kith.example/actors/entity"
	"kith.example/gateway/auth"
	"kith.example/internal/config"
	"kith.example/internal/server/servertest"
)

// runToken runs `kith token` with args, and returns its output.
func runToken(t *testing.T, now time.Time, args ...string) (string, error) {
	t.Helper()
	var c struct {
		Token TokenCmd `cmd:""`
	}
	parser, err := kong.New(&c, kong.Exit(func(int) { t.Error("kong exits") }))
	must(t, err)
	if _, err := parser.Parse(append([]string{"token"}, args...)); err != nil {
		return "", err
	}
	var out bytes.Buffer
	err = c.Token.Execute(&out, nil, now)
	return out.String(), err
}

// twoTenants writes a configuration with two tenants, and returns its path, a token verifier and a fixed time.
func twoTenants(t *testing.T) (path string, v *auth.Verifier, now time.Time) {
	t.Helper()
	now = time.Unix(1_800_000_000, 0)
	path = servertest.ConfigFile(
		t,
		"data_dir = \""+t.TempDir()+"\"\n[tenants.alpha]\nprofile = \"kaliu\"\naudience = \"kith\"\n[tenants.beta]\nprofile = \"dev\"\n",
	)
	c, err := config.Load(config.Flags{File: path}, nil)
	must(t, err)
	tenants := map[string]*auth.Tenant{}
	for number, name := range []string{"", "alpha", "beta"} {
		if name == "" {
			continue
		}
		keys, err := c.VerifierKeys(name)
		must(t, err)
		policy := c.Tenants[name].Policy
		tenants[name] = &auth.Tenant{
			Name: name, Number: entity.Tenant(number), Audience: c.Tenants[name].Audience, Keys: keys, Policy: &policy,
		}
	}
	v = auth.NewVerifier(func(name string) *auth.Tenant { return tenants[name] }, func() time.Time { return now })
	return path, v, now
}

func TestToken_PrintsOnlyValidToken(t *testing.T) {
	t.Parallel()
	path, v, now := twoTenants(t)
	out, err := runToken(t, now, "ann", "--device", "phone", "--tenant", "alpha", "--ttl", "7d", "-c", path)
	must(t, err)
	token, rest, _ := strings.Cut(out, "\n")
	if rest != "" || strings.ContainsAny(token, " \t") {
		t.Errorf("printed %q, want a token and a line end", out)
	}
	caller, lease, refused := v.Verify(token)
	if refused != nil || caller.User != "ann" || caller.Device != "phone" || caller.Tenant != 1 || !lease.Expires.Equal(now.Add(7*24*time.Hour)) {
		t.Errorf("caller = %+v, %v, %v", caller, lease, refused)
	}
}

func TestToken_JSONIncludesClaims(t *testing.T) {
	t.Parallel()
	path, v, now := twoTenants(t)
	out, err := runToken(t, now, "bob", "--tenant", "beta", "--json", "-c", path)
	must(t, err)
	var said struct {
		Token       string
		Sub, Device string
		Exp         int64
	}
	must(t, json.Unmarshal([]byte(out), &said))
	if said.Sub != "bob" || said.Device != "cli" || said.Exp != now.Unix()+24*60*60 {
		t.Errorf("printed %s", out)
	}
	if _, _, refused := v.Verify(said.Token); refused != nil {
		t.Error(refused)
	}
}

func TestToken_RejectsInvalidArguments(t *testing.T) {
	t.Parallel()
	path, _, now := twoTenants(t)
	foreign := servertest.ConfigFile(t, "data_dir = \""+t.TempDir()+"\"\n[tenants.demo]\nkeys.eddsa = \"demo.pub\"")
	shared := filepath.Join(t.TempDir(), "data")
	must(t, auth.MakeOwnKey(nil, auth.OwnKeyPath(shared, "demo")))
	must(t, os.Chmod(auth.OwnKeyPath(shared, "demo"), 0o644))
	for _, c := range []struct{ args, want string }{
		{"", "expected \"<user>\""},
		{"ann -c " + path, "choose one with --tenant: alpha, beta"},
		{"ann --tenant gamma -c " + path, `unknown tenant "gamma"; configured tenants: alpha, beta`},
		{"ann --tenant alpha --ttl 31d -c " + path, "accepts at most 720h0m0s"},
		{"ann --tenant alpha --ttl 0 -c " + path, "--ttl is \"0\"; it must be a duration of at least 1s"},
		{"ann --tenant alpha --ttl unlimited -c " + path, "it must be a duration"},
		{"ann --tenant alpha --ttl soon -c " + path, "it must be a duration"},
		{"a:b --tenant alpha -c " + path, "is not a user id"},
		{"ann --tenant alpha --device= -c " + path, "is not a device"},
		{"ann -c " + foreign, "tenant demo has only public keys"},
		{"ann --tenant alpha --signing-key my.pem -c " + path, "--signing-key needs a tenant with keys"},
		{"ann --data-dir " + t.TempDir(), "start the server with this data directory to create it"},
		{"ann --data-dir " + shared, "other users have access to"},
		{"ann -c /nowhere", "no such file"},
		{"ann --set x=1", "x is not a setting"},
	} {
		out, err := runToken(t, now, strings.Fields(c.args)...)
		if err == nil || !strings.Contains(err.Error(), c.want) || out != "" {
			t.Errorf("kith token %s: printed %q, %v\nwant an error with %q", c.args, out, err, c.want)
		}
	}
}

// A service's output goes to a log, where tokens must not appear.
func TestServe_PrintsTokensOnlyOnTerminal(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	for _, c := range []ServeCmd{{}, {JSON: true}} {
		var out bytes.Buffer
		must(t, c.printBanner(&out, s.Node))
		if text := out.String(); !strings.Contains(text, s.WebSocketAddr()) || strings.Contains(text, "eyJ") {
			t.Errorf("printed\n%s", text)
		}
	}
}
