package server_test

import (
	"bytes"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/alecthomas/kong"

	"kith.example/actors/cluster"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/auth"
	"kith.example/gateway/client"
	"kith.example/internal/cli"
	"kith.example/internal/config"
	"kith.example/internal/server/servertest"
)

// tryTenant runs `kith tenant` with the arguments in line.
func (s *testServer) tryTenant(line string) (string, error) {
	parsed, err := kong.Must(new(cli.TenantCmd)).Parse(append(strings.Fields(line), "--addr", s.adminFlags().Addr))
	if err != nil {
		return "", err
	}
	var out bytes.Buffer
	err = parsed.Selected().Target.Addr().Interface().(interface{ Execute(io.Writer) error }).Execute(&out)
	return out.String(), err
}

func (s *testServer) runTenant(t *testing.T, line string) string {
	t.Helper()
	out, err := s.tryTenant(line)
	must(t, err)
	return out
}

// clientSecret runs `kith tenant create` or `kith tenant secret`.
func (s *testServer) clientSecret(t *testing.T, line string) string {
	t.Helper()
	var c adminapi.TenantCredentials
	must(t, json.Unmarshal([]byte(s.runTenant(t, line+" --json")), &c))
	return c.ClientSecret
}

// tenantToken runs `kith token`.
func (s *testServer) tenantToken(t *testing.T, tenant, user string) string {
	t.Helper()
	var out bytes.Buffer
	must(t, (&cli.TokenCmd{DataDir: s.Dir, Tenant: tenant, User: user, Device: "cli", TTL: "1h"}).Execute(&out, nil, time.Now()))
	return strings.TrimSpace(out.String())
}

// wantAccess checks the HTTP status that each user token or server key gets.
func (s *testServer) wantAccess(t *testing.T, status int, credentials ...string) {
	t.Helper()
	for _, c := range credentials {
		if _, _, isKey := auth.ParseServerKey(c); isKey {
			s.Post(t, "Users.Create", `{"user_id":"bob"}`, bearer(c)...).Want(t, status, "")
		} else {
			s.Post(t, "Dialogs.List", "{}", bearer(c)...).Want(t, status, "")
		}
	}
}

// sendToBob sends a direct message.
func (s *testServer) sendToBob(t *testing.T, token, text string) servertest.Response {
	t.Helper()
	id := s.Post(t, "Directs.Open", `{"user_id":"bob"}`, bearer(token)...).Want(t, 200, "").Field("conversation_id")
	return s.Post(t, "Messages.Send", fmt.Sprintf(`{"conversation_id":%s,"content":{"text":{"text":%q}}}`, id, text), bearer(token)...)
}

func TestTenantRegistry_LifecycleOnOneNode(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	testTenantLifecycle(t, s, s, s)
}

func TestTenantRegistry_LifecycleOnThreeNodes(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	testTenantLifecycle(t, a, b, c)
	a.wantEqualStores(t, 3)
}

// testTenantLifecycle checks that each change takes effect at once on the node that made it, and on the other nodes
// after they catch up.
func testTenantLifecycle(t *testing.T, a, b, c *testServer) {
	everywhere := func(first *testServer, status int, credentials ...string) {
		t.Helper()
		first.wantAccess(t, status, credentials...)
		for _, s := range []*testServer{a, b, c} {
			must(t, s.Host.CatchUp())
			s.wantAccess(t, status, credentials...)
		}
	}
	first := b.clientSecret(t, "create acme --profile bench")
	b.Post(t, "Users.Create", `{"user_id":"bob"}`, bearer(first)...).Want(t, 200, "true")
	bob := b.Post(t, "Users.Token", `{"user_id":"bob","device_id":"phone"}`, bearer(first)...).Want(t, 200, "").Field("access_token")
	ann := c.tenantToken(t, "acme", "ann")
	everywhere(b, 200, first, ann, bob)
	a.sendToBob(t, ann, "hello from acme").Want(t, 200, "")
	id := c.Post(t, "Directs.Open", `{"user_id":"ann"}`, bearer(bob)...).Want(t, 200, "").Field("conversation_id")
	c.Post(t, "Messages.History", `{"conversation_id":`+id+"}", bearer(bob)...).Want(t, 200, "hello from acme")

	c.runTenant(t, "set acme policy.max_text_bytes=100")
	c.sendToBob(t, ann, strings.Repeat("x", 200)).Want(t, 413, "")
	a.runTenant(t, "set acme policy.max_text_bytes=")
	a.sendToBob(t, ann, strings.Repeat("x", 200)).Want(t, 200, "")

	second := c.clientSecret(t, "secret acme --after 24h")
	everywhere(c, 200, first, second)
	third := a.clientSecret(t, "secret acme")
	everywhere(a, 401, first, second)

	closed := make(chan uint32, 1)
	socket, err := client.Dial(t.Context(), client.Config{URL: c.WebSocketURL(), Token: ann, Disconnected: func(code uint32, _ string) { closed <- code }})
	must(t, err)
	defer socket.Close()
	wantContains(t, "suspend", b.runTenant(t, "suspend acme"), "is suspended (deletion on ")
	everywhere(b, 403, third, ann)
	servertest.Receive(t, closed)
	c.runTenant(t, "resume acme")
	everywhere(c, 200, third, ann)

	b.runTenant(t, "delete acme --yes")
	everywhere(b, 401, third, ann)
	fourth := c.clientSecret(t, "create acme --profile bench")
	everywhere(c, 401, third, ann, bob)
	c.Post(t, "Users.Get", `{"user_id":"bob"}`, bearer(fourth)...).Want(t, 404, "user_not_found")
	a.Post(t, "Dialogs.List", "{}", bearer(a.tenantToken(t, "acme", "ann"))...).Want(t, 200, "").WantNot(t, "bob")
	a.SendText(t, "ann", a.OpenDirect(t), "the configured tenant still works")

	var audit bytes.Buffer
	must(t, (&cli.AuditListCmd{AuditFlags: cli.AuditFlags{AdminFlags: c.adminFlags(), Server: true}, Limit: 100}).Execute(&audit))
	wantContains(t, "audit log", audit.String(), "tenant.create", "acme: policy.max_text_bytes", "tenant.secret",
		"tenant.suspend", "tenant.resume", "tenant.delete")
}

func TestTenantRegistry_SurvivesSnapshotAndFailover(t *testing.T) {
	t.Parallel()
	cfg := servertest.Config(t, t.TempDir(), "cluster.name=a")
	cfg.Cluster.PurgeWait = time.Millisecond
	a, err := startWithConfig(t, cfg)
	must(t, err)
	a.runTenant(t, "create early") // Before there is a cluster.
	early := a.tenantToken(t, "early", "ann")
	b, c := a.addTwoNodes(t)
	a.makeLeader(t)
	c.Close(t)
	b.runTenant(t, "suspend early")
	key := b.clientSecret(t, "create late")
	late := a.tenantToken(t, "late", "ann")
	a.wantEqualStores(t, 2)
	must(t, a.Host.PurgeLog(t.Context(), true))
	if err := c.restart(t).awaitFailure(t); !errors.Is(err, cluster.ErrBehind) {
		t.Fatal(err)
	}
	c = c.restart(t).awaitReady(t)
	awaitHealthy(t, a, b, c)
	a.Close(t)
	c.makeLeader(t)
	c.wantAccess(t, 200, key, late)
	c.wantAccess(t, 403, early)
	c.runTenant(t, "resume early")
	c.wantAccess(t, 200, early)
}

func TestTenantRegistry_RejectsBadInput(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.former.profile=bench")
	s.Close(t)
	s = startServer(t, s.Dir)
	s.runTenant(t, "create acme")
	before := s.runTenant(t, "list --json")
	for line, want := range map[string]string{
		"create acme":                       "already exists",
		"create demo":                       "configuration file",
		"create former":                     "earlier configuration",
		"create Acme":                       "lowercase",
		"create shop --org acme --app acme": "app key acme#acme",
		"create shop --org V1":              "reserved",
		"create shop --app a/b":             "the app is",
		"create shop --profile gold":        "must be one of",
		"set acme run_by=Ann terms=/etc":    "not a setting of a stored tenant",
		"set acme run_by":                   "KEY=VALUE",
		"set acme run_bye=":                 "no such setting",
		"set ac run_by=Ann":                 "does not exist",
		"secret acme --after soon":          "not a valid duration",
		"suspend a\x00":                     "does not exist",
		"delete acme":                       "--yes",
		"delete demo --yes":                 "configuration file",
	} {
		_, err := s.tryTenant(line)
		servertest.WantError(t, line, err, want)
	}
	if after := s.runTenant(t, "list --json"); after != before {
		t.Errorf("tenants = %s, want %s", after, before)
	}

	const conflict = "acme is in both the configuration and the store"
	both := servertest.Config(t, s.Dir, "tenants.acme.profile=bench")
	s.Reread = func() (config.Config, error) { return both, nil }
	s.Reload()
	if !s.ReloadFailed.Load() {
		t.Error("a reload accepted the name of a stored tenant")
	}
	s.wantAccess(t, 200, s.tenantToken(t, "acme", "ann"))
	s.Close(t)
	_, err := startWithConfig(t, both)
	servertest.WantError(t, "start", err, conflict)
}

func TestTenantRegistry_KeepsConcurrentChangesAndPages(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.runTenant(t, "create acme")
	var running sync.WaitGroup
	for _, name := range []string{"b", "c", "d", "e", "f"} {
		running.Go(func() {
			_, err := s.tryTenant("set acme review.rules." + name + ".words=one,two")
			if _, createErr := s.tryTenant("create " + name); err != nil || createErr != nil {
				t.Error(err, createErr)
			}
		})
	}
	running.Wait()
	p := s.openConsole(t)
	got := ""
	for after, more := "", true; more; more = after != "" {
		var page adminapi.Tenants
		p.request("/admin/tenants", fmt.Sprintf(`{"limit":2,"after":%q}`, after), &page)
		for _, one := range page.Tenants {
			got += fmt.Sprint(one.Tenant, len(one.Settings), " ")
		}
		after = page.Next
		got = got + "| "
	}
	if want := "acme5 b0 | c0 d0 | demo0 e0 f0 | "; got != want {
		t.Errorf("names and setting counts = %q, want %q", got, want)
	}
}

func TestTenantRegistry_WorksWithOtherCommandsAndOwnKeys(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.runTenant(t, "create acme --profile bench")
	public, private, err := ed25519.GenerateKey(nil)
	must(t, err)
	der, err := x509.MarshalPKIXPublicKey(public)
	must(t, err)
	own, err := auth.Mint(private, auth.Claims{User: "ann", Tenant: "acme", Device: "phone", IssuedAt: time.Now().Unix(), Expires: time.Now().Unix() + 3600})
	must(t, err)
	s.runTenant(t, "set acme keys.eddsa=@"+servertest.ConfigFile(t, string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))))
	s.wantAccess(t, 200, own)
	err = (&cli.TokenCmd{DataDir: s.Dir, Tenant: "acme", User: "ann", Device: "cli", TTL: "1h"}).Execute(io.Discard, nil, time.Now())
	servertest.WantError(t, "kith token", err, "its own EdDSA key")
	s.runTenant(t, "set acme keys.eddsa=")
	s.wantAccess(t, 401, own)
	s.Post(t, "SignIn.Methods", `{"tenant":"acme"}`).WantNot(t, "password") // Users.Token must not open sign-up.

	var key bytes.Buffer
	must(t, (&cli.KeyFlags{AdminFlags: s.adminFlags(), Tenant: "acme"}).Execute(&key, adminapi.KeysRequest{Create: "client-app", Scopes: []string{"users"}}, ""))
	s.runTenant(t, "secret acme")
	s.wantAccess(t, 200, strings.TrimSpace(key.String()))
	must(t, (&cli.MarkCmd{AdminFlags: s.adminFlags(), Tenant: "acme", User: "ann", Mark: "staff", Reason: "hired"}).Execute(io.Discard))
	must(t, (&cli.EraseCmd{AdminFlags: s.adminFlags(), Tenant: "acme", User: "ann", Yes: true}).Execute(nil, io.Discard))
}

func TestTenantRegistry_ReusedNameAndKeyRejectOldTokens(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	public, private, err := ed25519.GenerateKey(nil)
	must(t, err)
	der, err := x509.MarshalPKIXPublicKey(public)
	must(t, err)
	create := func() (token string) {
		s.runTenant(t, "create acme --profile bench")
		s.runTenant(t, "set acme keys.eddsa=@"+servertest.ConfigFile(t, string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))))
		now := time.Now().Unix()
		token, err := auth.Mint(private, auth.Claims{User: "ann", Tenant: "acme", Device: "phone", IssuedAt: now, Expires: now + 3600})
		must(t, err)
		s.wantAccess(t, 200, token)
		return token
	}
	old := create()
	s.runTenant(t, "delete acme --yes")
	create()
	s.wantAccess(t, 401, old, old) // The second request may bypass the token cache.
}

func TestTenantRegistry_EncryptsSecretsWithKeyOutsideStore(t *testing.T) {
	t.Parallel()
	checks := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		// A write error makes the test fail.
		_, _ = io.WriteString(w, `{"refused": true, "reason": "seen by the webhook"}`)
	}))
	defer checks.Close()
	s := startServer(t, t.TempDir())
	key := s.clientSecret(t, "create acme --profile bench")
	other := s.clientSecret(t, "create other")
	setSecrets := "set acme webhook.url=" + checks.URL + "/canary webhook.secret=whsec_" + strings.Repeat("canary00", 6)
	shown := s.runTenant(t, setSecrets+" webhook.insecure_http=true webhook.insecure_private_addresses=true webhook.check=refuse run_by=plaintext --json")
	var stored []byte
	view := s.DB.Snapshot()
	must(t, errors.Join(view.Scan([]byte{}, nil, false, func(_, val []byte) bool {
		stored = append(stored, val...)
		return true
	}), view.Close()))
	for _, text := range []string{shown, string(stored)} {
		if !strings.Contains(text, "plaintext") || strings.Contains(text, "canary") || strings.Contains(text, key) {
			t.Errorf("got %q, want the plain setting and no secrets", text)
		}
	}
	ann := s.tenantToken(t, "acme", "ann")
	s.Close(t)
	s = startServer(t, s.Dir)
	s.wantAccess(t, 200, key)
	servertest.Eventually(t, "the webhook checks a message", func() bool { return strings.Contains(s.sendToBob(t, ann, "hi").Text, "seen by the webhook") })
	s.Close(t)

	must(t, os.Remove(auth.OwnKeyPath(s.Dir, config.MasterKeyName)))
	_, err := tryStartServer(t, s.Dir)
	servertest.WantError(t, "start without the master key", err, "restore the original key")
	must(t, os.Remove(filepath.Join(s.Dir, "fingerprints", config.MasterKeyName)))
	s = startServer(t, s.Dir)
	s.wantAccess(t, 200, other)
	s.wantAccess(t, 401, key)
	wantContains(t, "list", s.runTenant(t, "list"), "must be set again: webhook.secret, webhook.url")
	wantContains(t, "readiness", s.readiness(t), "kith tenant list")
	s.runTenant(t, setSecrets)
	s.wantAccess(t, 200, key)
	s.wantAccess(t, 401, ann)
}

func TestTenantRegistry_RestoreDoesNotReuseNumber(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.runTenant(t, "create kept")
	backup, _ := s.backUp(t, "before")
	key := s.clientSecret(t, "create lost")
	kept, lost := s.tenantToken(t, "kept", "ann"), s.tenantToken(t, "lost", "ann")
	number, _ := s.Host.Tenant("lost")
	dir := t.TempDir()
	s.Close(t)
	must(t, errors.Join(os.Rename(filepath.Join(s.Dir, "keys"), filepath.Join(dir, "keys")), restore(backup, dir)))
	s = startServer(t, dir)
	s.runTenant(t, "create lost")
	s.wantAccess(t, 200, kept)
	s.wantAccess(t, 401, key, lost)
	if again, _ := s.Host.Tenant("lost"); again == number {
		t.Errorf("number %d was reused", number)
	}
}

func TestTenantRegistry_DeletesTenantSuspendedFor183Days(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.runTenant(t, "create acme")
	s.runTenant(t, "suspend acme")
	s.Close(t)
	s = startServerLater(t, s.Dir, 182*24*time.Hour)
	wantContains(t, "list", s.runTenant(t, "list"), "suspended")
	s.Close(t)
	s = startServerLater(t, s.Dir, 184*24*time.Hour)
	servertest.Eventually(t, "the tenant is deleted", func() bool { return !strings.Contains(s.runTenant(t, "list"), "acme") })
}
