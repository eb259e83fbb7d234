package server

import (
	"context"
	"crypto/ed25519"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/client"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/config"
	"kith.example/internal/outbound"
	"kith.example/internal/tenantconf"
)

const mainTenant = "[tenants.main]\nprofile = \"bench\"\n"

// newStoredTenant returns a tenant that uses Kith's built-in accounts.
func newStoredTenant(name string, index int) tenantconf.StoredTenant {
	pol, _ := policy.Profile("bench")
	return tenantconf.StoredTenant{
		Name: name, Number: entity.Tenant(1<<24 + index), Settings: config.Tenant{Profile: "bench", Policy: pol, Accounts: "kith"},
		SigningKey: ed25519.NewKeyFromSeed(fmt.Appendf(nil, "%032d", index)),
	}
}

// tokenFor returns a token for a user. It has no tenant claim if tenant is empty.
func tokenFor(t *testing.T, key ed25519.PrivateKey, tenant, user string) string {
	claims := jwt.MapClaims{"sub": user, "device": "phone", "exp": time.Now().Add(time.Hour).Unix()}
	if tenant != "" {
		claims["tenant"] = tenant
	}
	token, err := jwt.NewWithClaims(jwt.SigningMethodEdDSA, claims).SignedString(key)
	must(t, err)
	return token
}

// wantPost calls a method over HTTP, and checks the status and a part of the response.
func wantPost(t *testing.T, n *Node, token, method, body string, status int, part string) {
	t.Helper()
	req, err := http.NewRequest(http.MethodPost, n.HTTPURL()+"/v1/"+method, strings.NewReader(body))
	must(t, err)
	req.Close = true
	req.Header.Set("Content-Type", "application/json")
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	resp, err := http.DefaultClient.Do(req)
	must(t, err)
	defer resp.Body.Close()
	if text, _ := io.ReadAll(resp.Body); resp.StatusCode != status || !strings.Contains(string(text), part) {
		t.Errorf("%s: %d %.300s, want %d and %q", method, resp.StatusCode, text, status, part)
	}
}

func connect(t *testing.T, n *Node, token string) *client.Client {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	c, err := client.Dial(ctx, client.Config{URL: n.WebSocketURL(), Token: token})
	must(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

func listDialogs(t *testing.T, c *client.Client) error {
	_, err := c.CallJSON(t.Context(), "Dialogs.List", []byte("{}"))
	return err
}

func TestTenants_SuspensionAndRemovalApplyAtOnce(t *testing.T) {
	n, _, _ := reloadableNode(t, mainTenant)
	acme := newStoredTenant("acme", 1)
	token := tokenFor(t, acme.SigningKey, "acme", "ann")
	wantPost(t, n, token, "Dialogs.List", "{}", 401, "token_tenant_unknown")
	must(t, n.TenantLoader.UpdateStored([]tenantconf.StoredTenant{acme}, nil))
	neighbor := connect(t, n, tokenFor(t, tenantconf.Of(n.Tenants.Named("main")).SigningKey, "", "ann"))
	keys, err := n.Operator.Keys("root", adminapi.KeysRequest{Tenant: "acme", Create: "backend", Scopes: []string{"sign_in"}})
	must(t, err)
	wantAll := func(status int, reason string) {
		t.Helper()
		wantPost(t, n, token, "Dialogs.List", "{}", status, reason)
		wantPost(t, n, keys.Key, "Users.Token", `{"user_id": "ann", "device_id": "tablet"}`, status, reason)
		wantPost(t, n, "", "SignIn.Methods", `{"tenant": "acme"}`, status, reason)
	}
	wantAll(200, "")

	socket := connect(t, n, token)
	acme.Suspended = true
	must(t, n.TenantLoader.UpdateStored([]tenantconf.StoredTenant{acme}, nil))
	if listDialogs(t, socket) == nil {
		t.Error("a suspended tenant's socket still works")
	}
	wantAll(403, "tenant_suspended")
	wantPost(t, n, keys.Key, "Dialogs.List", "{}", 403, "tenant_suspended") // Does not pass through the sign-in service.
	acme.Suspended = false
	must(t, n.TenantLoader.UpdateStored([]tenantconf.StoredTenant{acme}, nil))
	wantAll(200, "")

	connect(t, n, token)
	successor := newStoredTenant("acme", 2)
	for _, taken := range []tenantconf.StoredTenant{successor, newStoredTenant("main", 3)} {
		if err := n.TenantLoader.UpdateStored([]tenantconf.StoredTenant{taken}, nil); err == nil || n.Tenants.Get(taken.Number) != nil {
			t.Errorf("a second tenant named %s was added: %v", taken.Name, err)
		}
	}
	must(t, n.TenantLoader.UpdateStored([]tenantconf.StoredTenant{successor}, []entity.Tenant{acme.Number}))
	wantPost(t, n, token, "Dialogs.List", "{}", 401, "")
	wantPost(t, n, keys.Key, "Users.Token", "{}", 401, "server_key_invalid")
	wantPost(t, n, tokenFor(t, successor.SigningKey, "acme", "ann"), "Dialogs.List", "{}", 200, "")
	for end := time.Now().Add(waitTimeout); n.Socket.Connections() > 1; time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("a removed tenant's idle socket is still open")
		}
	}
	must(t, listDialogs(t, neighbor))
}

func TestTenants_ChangedSettingsApplyAtOnce(t *testing.T) {
	n, _, _ := reloadableNode(t, mainTenant+"accounts = \"kith\"\n")
	acme := newStoredTenant("acme", 1)
	must(t, n.TenantLoader.UpdateStored([]tenantconf.StoredTenant{acme}, nil))
	token := tokenFor(t, acme.SigningKey, "acme", "ann")
	socket := connect(t, n, token)
	wantPost(t, n, "", "SignIn.Methods", `{"tenant": "acme"}`, 200, "localhost")
	wantPost(t, n, "", "SignIn.Methods", "{}", 200, "localhost") // The configured tenant is still the default.

	delivered := make(chan string, 100)
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		delivered <- string(body)
	}))
	defer hook.Close()
	acme.Settings.Webhook = outbound.Webhook{
		URL:                      hook.URL,
		Secret:                   "whsec_" + strings.Repeat("c2VjcmV0", 6),
		InsecureHTTP:             true,
		InsecurePrivateAddresses: true,
	}
	acme.Settings.SignIn.URL = "https://acme.example"
	entity.MessageTTL.Set(&acme.Settings.Policy, 77*24*time.Hour)
	must(t, n.TenantLoader.UpdateStored([]tenantconf.StoredTenant{acme}, nil))
	wantPost(t, n, "", "SignIn.Methods", `{"tenant": "acme"}`, 200, "acme.example")
	wantPost(t, n, token, "Processors.List", "{}", 200, `"webhook"`)
	wantPost(t, n, token, "Terms.Get", "{}", 200, "77 days")
	connect(t, n, tokenFor(t, acme.SigningKey, "acme", "bob"))
	wantPost(t, n, token, "Groups.Create", `{"request_id": "r1", "name": "Crew", "user_ids": ["bob"]}`, 200, "")
	select {
	case body := <-delivered:
		if !strings.Contains(body, `"tenant":"acme"`) {
			t.Errorf("the webhook received %s", body)
		}
	case <-time.After(waitTimeout):
		t.Error("the new webhook received nothing")
	}
	if sites := n.sitesAt("ACME.example"); len(sites) != 1 || sites[0].Tenant != acme.Number {
		t.Errorf("the tenant's host serves %v", sites)
	}

	ratelimit.RequestsPerMinute.Set(&acme.Settings.Policy, 1)
	ratelimit.RequestBurst.Set(&acme.Settings.Policy, 1)
	must(t, n.TenantLoader.UpdateStored([]tenantconf.StoredTenant{acme}, nil))
	must(t, listDialogs(t, socket))
	if second, third := listDialogs(t, socket), listDialogs(t, socket); second == nil && third == nil {
		t.Error("the new rate limit does not apply to an open socket")
	}
}

var idleTenants = flag.Int("tenants", 300, "the number of tenants in TestTenants_IdleCost")

// maxIdleTenantBytes limits the heap that an idle tenant uses. A configured one holds three copies of config.Tenant.
const maxIdleTenantBytes = 24 << 10

// usage is the process's resource use, and the number of a node's metric series.
type usage struct {
	heap, goroutines, descriptors, series int
	cpu                                   time.Duration
}

func usageOf(t *testing.T, n *Node) (u usage) {
	families, err := n.Metrics.Gather()
	must(t, err)
	for _, f := range families {
		u.series += len(f.Metric)
	}
	var process syscall.Rusage
	must(t, syscall.Getrusage(syscall.RUSAGE_SELF, &process))
	var memory runtime.MemStats
	runtime.GC()
	runtime.GC() // Empties sync.Pools.
	runtime.ReadMemStats(&memory)
	open, _ := os.ReadDir("/dev/fd")
	u.heap = int(memory.HeapAlloc)
	u.goroutines = runtime.NumGoroutine()
	u.descriptors = len(open) + otherDescriptors(n.Config)
	u.cpu = time.Duration(process.Utime.Nano() + process.Stime.Nano())
	return u
}

// runIsolated is like t.Run, but uses a new process. Otherwise, a node that an earlier test has stopped can be
// freed between two measurements, which distorts the result by 10 MB.
func runIsolated(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) {
		if os.Getenv("TEST_ISOLATED") != "" {
			test(t)
			return
		}
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v", fmt.Sprint("-tenants=", *idleTenants))
		child.Env = append(os.Environ(), "TEST_ISOLATED=1")
		out, err := child.CombinedOutput()
		t.Logf("%s", out)
		must(t, err)
	})
}

func TestTenants_IdleCost(t *testing.T) {
	count := *idleTenants
	var base usage
	check := func(t *testing.T, n *Node, maxSeries int) {
		// A node scans every tenant's files after it starts, which uses about 2 MB. Wait for that scan to end.
		u := usageOf(t, n)
		deadline := time.Now().Add(waitTimeout)
		for u.heap-base.heap > count*maxIdleTenantBytes && time.Now().Before(deadline) {
			time.Sleep(100 * time.Millisecond)
			u = usageOf(t, n)
		}
		heap := (u.heap - base.heap) / count
		goroutines := u.goroutines - base.goroutines
		descriptors := u.descriptors - base.descriptors
		series := u.series - base.series
		t.Logf("%d tenants: %d bytes each; in total %d goroutines, %d descriptors, %d series, %v of CPU",
			count, heap, goroutines, descriptors, series, u.cpu-base.cpu)
		if noise := count / 4; heap > maxIdleTenantBytes || goroutines > noise || descriptors > noise || series > maxSeries {
			t.Error("idle tenants cost too much")
		}
		wantPost(t, n, tokenFor(t, tenantconf.Of(n.Tenants.Named("t99")).SigningKey, "t99", "ann"), "Dialogs.List", "{}", 200, "")
	}
	runIsolated(t, "stored", func(t *testing.T) {
		n, _, _ := reloadableNode(t, mainTenant)
		base = usageOf(t, n)
		all := make([]tenantconf.StoredTenant, count)
		for i := range all {
			all[i] = newStoredTenant(fmt.Sprint("t", i), i)
			// This gives each tenant a different privacy notice.
			entity.MessageTTL.Set(&all[i].Settings.Policy, time.Duration(1+i)*24*time.Hour)
		}
		must(t, n.TenantLoader.UpdateStored(all, nil))
		check(t, n, 50)
		before := n.Tenants.Named("t99")
		began := time.Now()
		must(t, n.TenantLoader.UpdateStored([]tenantconf.StoredTenant{newStoredTenant("last", count)}, nil))
		t.Logf("adding one more took %v", time.Since(began))
		if n.Tenants.Named("t99") != before {
			t.Error("adding a tenant rebuilt another")
		}
	})
	runIsolated(t, "configured", func(t *testing.T) {
		n, _, _ := reloadableNode(t, mainTenant)
		base = usageOf(t, n)
		n, _, _ = reloadableNode(t, mainTenant)
		second := usageOf(t, n) // Expect the third node to cost as much as the second, plus its tenants.
		base = usage{2*second.heap - base.heap, 2*second.goroutines - base.goroutines, 2*second.descriptors - base.descriptors, base.series, second.cpu}
		var text strings.Builder
		for i := range count {
			fmt.Fprintf(&text, "[tenants.t%d]\nprofile = \"bench\"\naccounts = \"kith\"\npolicy.password_sign_up = true\n", i)
		}
		n, _, _ = reloadableNode(t, text.String())
		n.Reload() // The node now also holds the configuration that it read last.
		check(t, n, 30*tenancy.MaxLabels)
	})
}
