// Package platform_test tests the developer portal's API on whole servers.
package platform_test

import (
	"archive/zip"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/internal/demo/fakepayment"
	"kith.example/internal/server/servertest"
)

// A cloud is a server with the portal, and a fake payment provider that holds back webhooks until deliverEvents.
type cloud struct {
	*servertest.Server
	t        *testing.T
	provider *fakepayment.Server
}

// A caller is a developer, an app's backend or an app's user.
type caller struct {
	*cloud
	id, token string // id is the user ID, or the tenant's name for a backend
	as        string // the user that a backend acts as
}

func start(t *testing.T, set ...string) *cloud {
	t.Parallel()
	provider := fakepayment.New()
	provider.HoldEvents()
	payments := httptest.NewServer(provider)
	t.Cleanup(payments.Close)
	set = append(set, "platform.sign_up=true", "payments.fake_url="+payments.URL, "plans.pro.price=4900", "plans.max.price=9900")
	s, err := servertest.Start(t, servertest.Config(t, t.TempDir(), set...))
	must(t, err)
	return &cloud{s, t, provider}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (c *cloud) signUp(name string) caller {
	reply := caller{cloud: c}.call("SignIn.Finish",
		`{"installation":{"tenant":"developers","secret":%q},"sign_up":true,"proof":{"name":%q,"answer":%q}}`, rand.Text(), name, rand.Text())
	d := caller{cloud: c, id: reply.Field("user_id"), token: reply.Field("access_token")}
	d.try("Apps.Create", `{"app":"shop"}`).Want(c.t, 403, "terms")
	d.call("Terms.Accept", `{"version":1}`)
	d.call("Developers.Set", `{"developer":{"name":%q,"email":"dev@example.org","phone":"+442079460123"}}`, name)
	return d
}

// deliverEvents sends the held webhooks, and returns the ID of the subscription that was bought, if any.
func (c *cloud) deliverEvents() (subscription string) {
	for _, e := range c.provider.TakeEvents() {
		must(c.t, e.Send())
		if e.Type == "checkout.session.completed" {
			subscription = fmt.Sprint(e.Object["subscription"])
		}
	}
	return subscription
}

func (c caller) request(verb, path, body string) servertest.Response {
	c.t.Helper()
	req, err := http.NewRequest(verb, c.HTTPURL()+path, strings.NewReader(body))
	must(c.t, err)
	req.Header = http.Header{"Authorization": {"Bearer " + c.token}, "Content-Type": {"application/json"}, "Idempotency-Key": {rand.Text()}}
	if c.as != "" {
		req.Header.Set("Kith-User", c.as)
	}
	resp, err := http.DefaultClient.Do(req)
	must(c.t, err)
	return servertest.ReadResponse(c.t, resp)
}

func (c caller) try(method, format string, args ...any) servertest.Response {
	c.t.Helper()
	return c.request("POST", "/v1/"+method, fmt.Sprintf(format, args...))
}

func (c caller) call(method, format string, args ...any) servertest.Response {
	c.t.Helper()
	return c.try(method, format, args...).Want(c.t, 200, "")
}

// create creates an app with users, and returns its backend.
func (c caller) create(app string, users ...string) caller {
	reply := c.call("Apps.Create", `{"app":%q}`, app)
	backend := caller{cloud: c.cloud, id: reply.Field("tenant"), token: reply.Field("client_secret")}
	for _, id := range users {
		backend.call("Users.Create", `{"user_id":%q}`, id)
	}
	return backend
}

func (c caller) actingAs(user string) caller {
	c.as = user
	return c
}

func (c caller) checkout(app, plan string) string {
	return c.call("Apps.Subscribe", `{"app":%q,"plan":%q}`, app, plan).Field("url")
}

// operate runs an operator's command on the tenant registry.
func (c *cloud) operate(method string, req proto.Message) {
	_, err := c.CallOn(entity.TenantRegistry, entity.Caller{}, method, req)
	must(c.t, err)
}

func (c caller) tenantNumber() uint32 { return uint32(c.Tenants.Named(c.id).Number) }

func TestApps_FromSignUpToDeletion(t *testing.T) {
	c := start(t)
	dev := c.signUp("devon")
	shop := dev.create("shop", "ann")
	org := dev.call("Apps.List", `{}`).Want(t, 200, `"plan":"free"`).Field("org")
	shop.request("GET", "/"+org+"/shop/users/ann", "").Want(t, 200, "ann")
	dev.call("Apps.Usage", `{"app":"shop"}`).Want(t, 200, `"limit":100`)

	dev.try("Apps.Link", `{"app":"shop","user_id":"bob"}`).Want(t, 404, "user_not_found")
	ann := caller{cloud: c, token: strings.TrimPrefix(dev.call("Apps.Link", `{"app":"shop","user_id":"ann"}`).Field("url"), "/#token=")}
	ann.call("Dialogs.List", `{}`)
	ann.try("Apps.List", `{}`).Want(t, 403, "developer_account_required")

	dev.call("Apps.RotateSecret", `{"app":"shop","seconds":3600}`)
	shop.call("Users.List", `{}`)
	dev.call("Apps.Get", `{"app":"shop"}`).Want(t, 200, `"until"`)
	secret := dev.call("Apps.RotateSecret", `{"app":"shop"}`).Field("client_secret")
	shop.try("Users.List", `{}`).Want(t, 401, "")
	shop.token = secret
	shop.call("Users.List", `{}`)

	dev.call("Apps.Delete", `{"app":"shop"}`)
	dev.create("shop").call("Users.List", `{}`).WantNot(t, "ann")
	shop.try("Users.List", `{}`).Want(t, 401, "")
	ann.try("Dialogs.List", `{}`).Want(t, 401, "")
}

func TestApps_RejectUnsafeSettings(t *testing.T) {
	dev := start(t).signUp("devon")
	dev.create("shop")
	const set = `{"app":"shop","settings":[{"key":%q,"value":%q}]}`
	for _, key := range []string{"plan", "profile", "policy.tenant_users", "policy.step_reads", "webhook.insecure_http", "callbacks.1.insecure_urls"} {
		dev.try("Apps.Set", set, key, "1").Want(t, 403, "app_setting_denied")
	}
	costlyKey := fmt.Sprintf(`{"keys":[{"kty":"RSA","e":"f____w","n":%q}]}`, strings.Repeat("_", 344))
	dev.try("Apps.Set", set, "keys.jwks", costlyKey).Want(t, 400, "exponent 65537")
	dev.call("Apps.Set", set, "keys.jwks", strings.Replace(costlyKey, "f____w", "AQAB", 1))
	dev.call("Apps.Set", set, "policy.edit_window", "1h")
	dev.call("Apps.Get", `{"app":"shop"}`).Want(t, 200, `"value":"1h","default_value":"2d"`)

	const add = `{"app":"shop","callback":{"kind":"post","url":%q}}`
	for _, url := range []string{"http://example.com/", "https://127.0.0.1/"} {
		dev.try("Apps.AddCallback", add, url).Want(t, 400, "")
	}
	added := dev.call("Apps.AddCallback", add, "https://example.com/hook")
	dev.call("Apps.Callbacks", `{"app":"shop"}`).Want(t, 200, "example.com").WantNot(t, added.Field("secret"))
	dev.call("Apps.ReplayCallbacks", `{"app":"shop"}`)
	dev.call("Apps.RemoveCallback", `{"app":"shop","id":%q}`, added.Field("id"))
	dev.call("Apps.Callbacks", `{"app":"shop"}`).WantNot(t, "example.com")
}

func TestDevelopers_AreIsolated(t *testing.T) {
	c := start(t, "tenants.developers.profile=dev") // This profile has no export delay.
	dev, eve := c.signUp("devon"), c.signUp("evelyn")
	shop := dev.create("shop")
	for _, name := range []string{"shop", shop.id} {
		eve.try("Apps.RotateSecret", `{"app":%q}`, name).Want(t, 404, "app_not_found")
		eve.request("GET", "/v1/apps/"+name+"/export", "").Want(t, 404, "app_not_found")
	}
	eve.create("shop")
	eve.call("Cases.Open", `{"kind":"SUPPORT","text":"Help"}`)
	eve.call("Accounts.Export", `{}`)
	eve.request("GET", "/v1/export", "").Want(t, 200, "PK")

	socket, err := client.Dial(t.Context(), client.Config{URL: c.WebSocketURL(), Token: eve.token})
	must(t, err)
	defer socket.Close()
	for method, body := range map[string]string{"Profiles.Find": `{"username":"devon"}`, "Directs.Open": `{"user_id":"` + dev.id + `"}`} {
		eve.try(method, "%s", body).Want(t, 403, "not_for_developer_accounts")
		_, err := socket.CallJSON(t.Context(), method, []byte(body))
		servertest.WantError(t, method, err, "developer account")
	}
	if got := c.Tenants.Named(""); got == nil || got.Name != "demo" {
		t.Errorf("default tenant = %v, want demo", got)
	}
}

// Each password takes about 100 ms to hash, so the requests queue up.
func TestApps_PasswordFloodIsRejectedAtOnce(t *testing.T) {
	c := start(t)
	attacker := c.signUp("mallory")
	apps := []caller{attacker.create("one"), attacker.create("two")}
	victim := c.signUp("devon").create("shop")
	if first, second := c.Tenants.Named(apps[0].id), c.Tenants.Named(apps[1].id); first.Developer == 0 || first.Developer != second.Developer {
		t.Fatalf("the apps belong to the developers %d and %d, want the same one", first.Developer, second.Developer)
	}
	const setPassword = `{"user_id":"user%d","password":"secret","create":true}`
	var flood sync.WaitGroup
	var rejected atomic.Int32
	for i := range 80 * max(1, runtime.GOMAXPROCS(0)/4) {
		flood.Go(func() {
			reply := apps[i%2].try("Users.SetPassword", setPassword, i)
			if reply.StatusCode == http.StatusTooManyRequests && reply.Header.Get("Retry-After") != "" {
				rejected.Add(1)
			}
		})
	}
	servertest.Eventually(t, "the flood is rejected", func() bool { return rejected.Load() > 0 })
	victim.call("Users.SetPassword", setPassword, 0)
	flood.Wait()
}

func TestApps_LimitIsExact(t *testing.T) {
	c := start(t, "tenants.developers.policy.max_apps=2")
	dev := c.signUp("devon")
	var wg sync.WaitGroup
	for i := range 10 {
		wg.Go(func() { dev.try("Apps.Create", `{"app":"app%d"}`, i) })
	}
	wg.Wait()
	if got := len(c.Tenants.All()) - len(c.Tenants.Configured()); got != 2 {
		t.Errorf("stored tenants = %d, want 2", got)
	}
}

func TestPlans_FollowTheSubscription(t *testing.T) {
	c := start(t, "plans.free.policy.tenant_users=1", "tenants.developers.profile=bench") // Polling would hit the rate limit.
	dev := c.signUp("devon")
	shop := dev.create("shop", "ann")
	dev.create("game")
	awaitPlan := func(plan string) {
		t.Helper()
		c.deliverEvents()
		servertest.Eventually(t, "the plan is "+plan, func() bool { return dev.call("Apps.Get", `{"app":"shop"}`).Field("plan") == plan })
	}
	dev.try("Apps.Subscribe", `{"app":"shop","plan":"free"}`).Want(t, 404, "plan_not_for_sale")
	dev.checkout("shop", "max")
	url := dev.checkout("shop", "pro")
	if got := c.provider.Totals().Open; got != 1 {
		t.Errorf("open checkouts = %d, want 1", got)
	}
	dev.call("Apps.Refresh", `{"app":"shop"}`).Want(t, 200, `"plan":"free"`)
	must(t, fakepayment.Pay(url))
	dev.call("Apps.Refresh", `{"app":"shop"}`).Want(t, 200, `"plan":"pro"`)
	dev.call("Apps.Refresh", `{"app":"game"}`).Want(t, 200, `"plan":"free"`)
	dev.try("Apps.Subscribe", `{"app":"shop","plan":"max"}`).Want(t, 409, "app_already_subscribed")
	shop.call("Users.Create", `{"user_id":"bob"}`)

	subscription := c.deliverEvents()
	c.provider.Renew(subscription, false)
	awaitPlan("free")
	c.provider.Renew(subscription, true)
	awaitPlan("pro")
	dev.call("Apps.SetRenewal", `{"app":"shop"}`)
	dev.call("Apps.Refresh", `{"app":"shop"}`).Want(t, 200, `"plan":"pro","billing":"NOT_RENEWING"`)
	c.provider.Renew(subscription, true)
	awaitPlan("free")
	shop.try("Users.Create", `{"user_id":"cat"}`).Want(t, 413, "quota")
	shop.call("Users.Get", `{"user_id":"bob"}`)
}

func TestDevelopers_LeaveWhileTheirUsersWrite(t *testing.T) {
	c := start(t)
	dev := c.signUp("devon")
	ann := dev.create("shop", "ann", "bob").actingAs("ann")
	game := dev.create("game")
	must(t, fakepayment.Pay(dev.checkout("shop", "pro")))
	must(t, fakepayment.Pay(dev.checkout("game", "pro")))
	c.deliverEvents()
	c.operate("Tenants.Delete", &pb.DeleteTenantRequest{Number: game.tenantNumber()})
	dev.call("Apps.List", `{}`).WantNot(t, "game")
	servertest.Eventually(t, "the deleted app's subscription ends", func() bool { return c.provider.Totals().Subscriptions == 1 })

	chat := ann.call("Directs.Open", `{"user_id":"bob"}`).Field("conversation_id")
	dev.call("Accounts.Delete", `{"user_id":%q}`, dev.id)
	servertest.Eventually(t, "the app rejects messages", func() bool {
		reply := ann.try("Messages.Send", `{"conversation_id":%s,"content":{"text":{"text":"hi"}}}`, chat)
		return reply.WantNot(t, "internal").StatusCode == 401
	})
	servertest.Eventually(t, "the tenant and its subscription are gone", func() bool {
		return c.Tenants.Named(ann.id) == nil && c.provider.Totals().Subscriptions+c.provider.Totals().Customers == 0
	})
}

func TestExport_IgnoresQuotasAndSuspension(t *testing.T) {
	c := start(t, "plans.free.policy.tenant_users=3", "plans.free.policy.history_page=10")
	dev := c.signUp("devon")
	shop := dev.create("shop", "ann", "bob", "cat")
	ann := shop.actingAs("ann")
	group := ann.call("Groups.Create", `{"name":"Team"}`).Field("conversation_id")
	for i := range 12 {
		ann.call("Messages.Send", `{"conversation_id":%s,"content":{"text":{"text":"message %d"}}}`, group, i)
	}
	ann.call("Rooms.Create", `{"name":"Lobby"}`)
	ann.call("Privacy.Block", `{"user_id":"cat"}`)
	shop.request("POST", "/"+dev.call("Apps.List", `{}`).Field("org")+"/shop/users/ann/contacts/users/bob", "").Want(t, 200, "")
	token := shop.call("Users.Token", `{"user_id":"ann","device_id":"phone"}`).Field("access_token")
	ref, err := client.Upload(t.Context(), c.HTTPURL(), token, "a.txt", 12, strings.NewReader("file content"))
	must(t, err)
	c.AwaitSettled()
	c.operate("Tenants.Suspend", &pb.SuspendTenantRequest{Number: shop.tenantNumber()})
	dev.try("Apps.RotateSecret", `{"app":"shop"}`).Want(t, 403, "app_suspended")

	body := dev.request("GET", "/v1/apps/shop/export", "").Want(t, 200, "").Text
	archive, err := zip.NewReader(strings.NewReader(body), int64(len(body)))
	must(t, err)
	for name, want := range map[string]string{
		"users.jsonl": `"cat"`, "friends.jsonl": `"bob"`, "blocks.jsonl": `"cat"`, "groups.jsonl": "Team", "members.jsonl": `"ann"`,
		"rooms.jsonl": "Lobby", "messages.jsonl": "message 11", "files.jsonl": "a.txt", "files/" + ref: "file content",
	} {
		file, err := archive.Open(name)
		must(t, err)
		if got, err := io.ReadAll(file); err != nil || !strings.Contains(string(got), want) {
			t.Errorf("%s = %s (%v), want it to contain %s", name, got, err, want)
		}
	}
	dev.call("Apps.Delete", `{"app":"shop"}`)
}
