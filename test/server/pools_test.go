package server_test

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/gorilla/websocket"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/wire"
	"kith.example/internal/cli"
	"kith.example/internal/config"
	"kith.example/internal/demo/fakemodel"
	"kith.example/internal/server/servertest"
	"kith.example/internal/tenantconf"
)

// A poolUse is a real request of ann, her bot or her tenant that needs a pool.
type poolUse struct {
	request func() error
	// await waits for the work that follows the request. If it is nil, the request itself needs the pool.
	await func()
	// perTenant means that ann's account does not pay for the request.
	perTenant bool
	// tenant makes the request. The default is ann's tenant.
	tenant entity.Tenant
	// perSecond means that the pool belongs to a limiter.Rate.
	perSecond bool
}

// poolsTestedElsewhere names the test of each pool that no simple request reaches.
var poolsTestedElsewhere = map[string]string{
	"import_conversions":  "TestImportConvert_SharesItsSlots",
	"commands":            "TestAdmission_FloodLeavesRoomForOthers",
	"streamed_text_bytes": "TestPartialTexts_OneTenantCannotTakeAllMemory",
	"push_streams":        "TestPool_MultiplexedAttemptsAreDividedAmongTenants",
}

// The test fails for a new pool until it is listed in poolFixture.uses.
func TestPools_OnePartyCannotStarveAnother(t *testing.T) {
	t.Parallel()
	fx := newPoolFixture(t)
	uses := fx.uses()
	demo := fx.Tenants.Named("demo").Number
	apps := fx.createApps("mallory", 5)
	for _, pool := range fx.Tenants.Limiter().Pools() {
		name := pool.Stats().Name
		use, ok := uses[name]
		delete(uses, name)
		if !ok {
			if poolsTestedElsewhere[name] == "" {
				t.Errorf("no request uses the pool %s", name)
			}
			continue
		}
		tenant := cmp.Or(use.tenant, demo)
		payer := limiter.PartyOf(entity.UserCaller(tenant, "ann", ""))
		if use.perTenant {
			payer = limiter.Party{Tenant: tenant}
		}
		use.wantRejected(t, pool, payer)
		use.wantServed(t, pool, "a developer with five apps", accountsOf(200, apps...))
		use.wantServed(t, pool, "another account", accountsOf(1, tenant))
	}
	for name := range uses {
		t.Errorf("the server has no pool %s", name)
	}
}

// wantRejected checks that the request is charged to payer, by using up that party's share first.
func (u poolUse) wantRejected(t *testing.T, pool *limiter.Pool, payer limiter.Party) {
	name := pool.Stats().Name
	servertest.Eventually(t, name+" is idle", func() bool { return pool.Stats().Used == 0 })
	rejected, release, err := u.requestSaturated(t, pool, []limiter.Party{payer})
	defer release()
	servertest.Eventually(t, name+" rejects the request", func() bool { return pool.Stats().Rejected > rejected })
	if err == nil && u.await == nil {
		t.Errorf("%s: a request beyond the caller's share succeeded", name)
	}
	if err != nil && strings.HasPrefix(err.Error(), "status 5") {
		t.Errorf("%s: a request beyond the caller's share got %v, want status 429", name, err)
	}
}

func (u poolUse) wantServed(t *testing.T, pool *limiter.Pool, attacker string, parties []limiter.Party) {
	_, release, err := u.requestSaturated(t, pool, parties)
	defer release()
	if err != nil {
		t.Errorf("%s, saturated by %s: %v", pool.Stats().Name, attacker, err)
	} else if u.await != nil {
		u.await()
	}
}

// requestSaturated saturates the pool and makes the request. rejected is the pool's count just before the request.
func (u poolUse) requestSaturated(t *testing.T, pool *limiter.Pool, parties []limiter.Party) (rejected int64, release func(), err error) {
	if !u.perSecond {
		release = saturate(pool, parties)
		rejected = pool.Stats().Rejected
		return rejected, release, u.request()
	}
	// The first request of each second empties a rate, so its leases must not be released.
	servertest.Eventually(t, "an attempt fits in one second", func() bool {
		err = u.request()
		if err != nil || pool.Stats().Used > pool.Stats().Capacity/100 {
			return false // The previous attempt's second has not ended.
		}
		saturate(pool, parties)
		before := pool.Stats()
		rejected = before.Rejected
		err = u.request()
		return pool.Stats().Used >= before.Used
	})
	return rejected, func() {}, err
}

func accountsOf(n uint64, tenants ...entity.Tenant) (all []limiter.Party) {
	for _, tenant := range tenants {
		for i := range n {
			all = append(all, limiter.Party{Tenant: tenant, Account: 1 + i})
		}
	}
	return all
}

// saturate lets each party in turn take all that it can, as requests that never end would.
func saturate(pool *limiter.Pool, parties []limiter.Party) (release func()) {
	var leases []limiter.Lease
	for _, party := range parties {
		lease, err := pool.Take(party, 1)
		if err != nil {
			continue
		}
		for step := pool.Stats().Capacity; step > 0; {
			if err := lease.Resize(lease.Units() + step); err != nil {
				step /= 2
			}
		}
		leases = append(leases, lease)
	}
	return func() {
		for i := range leases {
			leases[i].Release()
		}
	}
}

// A poolFixture is a server on which ann has an assistant, a bot and a chat with bob.
type poolFixture struct {
	*assistantFixture
	t       *testing.T
	ann     httpClient
	direct  json.Number
	bot     mediaChat
	webhook *webhookEndpoint
	site    *httptest.Server // a web page, a GIF provider, a push service and a bot's webhook
	visits  chan string      // the paths that site has served
	serial  int              // makes names and paths unique
}

func newPoolFixture(t *testing.T) *poolFixture {
	fx := &poolFixture{t: t, webhook: newWebhookEndpoint(t), visits: make(chan string, 1000)}
	fx.site = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fx.visits <- r.URL.Path
		if r.URL.Path == "/featured" {
			fmt.Fprint(w, "{}")
			return
		}
		if strings.HasPrefix(r.URL.Path, "/tiles/") {
			fmt.Fprint(w, pngTile)
			return
		}
		fmt.Fprint(w, "<title>Tides</title>")
	}))
	t.Cleanup(fx.site.Close)
	fx.assistantFixture = newAssistantFixture(t, fakemodel.New(), append(fx.webhook.settings,
		"tenants.demo.accounts=kith", "tenants.demo.webhook.check=refuse",
		"tenants.demo.push.insecure_endpoints=true", "tenants.demo.push.wait=1ms",
		"map.tile_url="+fx.site.URL+"/tiles/{z}/{x}/{y}", "map.attribution=OSM",
		"gifs.url="+fx.site.URL, "link_previews.private_hosts="+fx.site.Listener.Addr().String())...)
	fx.ann, fx.direct = fx.clientFor(t, "ann"), fx.OpenDirect(t)
	fx.bot.testBot = fx.createBot(t, cli.BotCreateCmd{Username: "media_bot", Owner: "ann", Inline: true, InsecureURLs: true})
	fx.bot.conversation, fx.bot.id = fx.bot.startChat("ann")
	fx.ann.call("Inline.Allow", `{"bot_id":%q}`, fx.bot.UserID)
	return fx
}

// createApps makes the server serve a developer's apps.
func (fx *poolFixture) createApps(developer string, n int) (numbers []entity.Tenant) {
	var apps []tenantconf.StoredTenant
	for i := range n {
		name := fmt.Sprint(developer, i)
		number := entity.Tenant(1000 + i)
		settings, _, err := config.StoredTenant(name, map[string]string{"profile": "standard"}, nil)
		must(fx.t, err)
		key := ed25519.NewKeyFromSeed(randomBytes(ed25519.SeedSize))
		apps = append(apps, tenantconf.StoredTenant{Name: name, Number: number, Owner: developer, Settings: settings, SigningKey: key})
		numbers = append(numbers, number)
	}
	must(fx.t, fx.TenantLoader.UpdateStored(apps, nil))
	return numbers
}

func (fx *poolFixture) uses() map[string]poolUse {
	listChats := func() error { return statusError(fx.ann.tryCall("Dialogs.List", "{}")) }
	video := servertest.ReadFile(fx.t, "../../internal/media/testdata/video.mp4")
	sendVideo := func() error { return statusError(fx.bot.upload("sendVideo", "a.mp4", video, "video", "attach://file")) }
	photo := jpegWithMetadata(fx.t, "camera")
	sendPhoto := func() error { return statusError(fx.bot.upload("sendPhoto", "a.jpg", photo, "photo", "attach://file")) }
	var group json.Number
	createGroup := func() error {
		group = fx.createGroup(fx.t)
		return nil
	}
	awaitWebhook := func() { fx.webhook.await(fx.t, fmt.Sprintf(`"conversation_id":%s`, group)) }
	var question uint64
	ask := func() error {
		question = fx.SendText(fx.t, "ann", fx.chat, "When is high tide?")
		return nil
	}
	awaitAnswer := func() { fx.awaitAnswer(fx.t, fx.chat, question) }
	var connected chan error
	connect := func() error {
		done := make(chan error, 1)
		connected = done
		go func() { done <- fx.connectAndFollow() }() // The client retries until it is admitted.
		return nil
	}
	return map[string]poolUse{
		"ai_requests":           {request: func() error { return statusError(fx.ann.request("GET", "/v1/models", nil)) }},
		"assistant_answers":     {request: ask, await: awaitAnswer, perTenant: true},
		"assistant_streams:ask": {request: ask, await: awaitAnswer},
		"bot_media_probes":      {request: sendVideo},
		"bot_request_memory":    {request: fx.sendLargeBotRequest},
		"bot_uploads":           {request: sendVideo},
		"bot_webhooks":          {request: fx.writeToWebhookBot, await: func() { fx.awaitVisit(fmt.Sprint("/bot", fx.serial)) }},
		"connections":           {request: connect, await: func() { must(fx.t, servertest.Receive(fx.t, connected)) }, perTenant: true},
		"costly_media":          {request: fx.sendCostlyPhoto},
		"decompression":         {request: fx.sendCompressed, perSecond: true},
		"easemob_transfers":     fx.easemobUpload(),
		"exports":               {request: fx.export},
		"file_transfers":        {request: sendPhoto},
		"gifs":                  {request: fx.searchGIFs},
		"http_connections":      {request: listChats},
		"inline_queries":        {request: fx.startInlineQuery, await: fx.awaitInlineQuery},
		"link_previews":         {request: fx.fetchPreview},
		"long_polls":            {request: fx.pollForUpdates},
		"map_tiles":             {request: func() error { return statusError(getTile(fx.ann, "0/0/0")) }},
		"media":                 {request: sendPhoto},
		"message_checks":        {request: fx.sendText},
		"outgoing_requests":     {request: fx.fetchPreview},
		"password_hashing":      {request: fx.signUp, perTenant: true},
		"push_attempts":         {request: fx.notify, await: func() { fx.awaitVisit(fmt.Sprint("/push", fx.serial)) }, perTenant: true},
		"push_senders":          {request: fx.notify, await: func() { fx.awaitVisit(fmt.Sprint("/push", fx.serial)) }, perTenant: true},
		"queries":               {request: listChats},
		"relay_allocations":     {request: fx.allocateRelay},
		"relay_bandwidth":       {request: fx.packetSender(), perSecond: true},
		"relay_connections":     {request: fx.allocateRelayOverTCP},
		"request_memory":        {request: listChats},
		"user_subscriptions":    {request: fx.connectAndFollow},
		"webhooks":              {request: createGroup, await: awaitWebhook, perTenant: true},
	}
}

func statusError(r servertest.Response) error {
	if r.StatusCode != http.StatusOK {
		return fmt.Errorf("status %d: %s", r.StatusCode, r.Text)
	}
	return nil
}

func (fx *poolFixture) awaitVisit(path string) {
	for visited := ""; visited != path; {
		visited = servertest.Receive(fx.t, fx.visits)
	}
}

func (fx *poolFixture) sendText() error {
	return statusError(fx.ann.tryCall("Messages.Send", `{"conversation_id":%s,"content":{"text":{"text":"hello"}}}`, fx.direct))
}

func (fx *poolFixture) connectAndFollow() error {
	socket, err := fx.dialWithToken(fx.t, fx.DeviceToken(fx.t, "ann", "laptop", 0))
	if err != nil {
		return err
	}
	defer socket.Close()
	return socket.Subscribe(fx.t.Context(), "p:bob")
}

// sendCompressed sends a request that decompresses to a hundred times its size.
func (fx *poolFixture) sendCompressed() error {
	url := "ws" + strings.TrimPrefix(fx.HTTPURL(), "http") + wire.SocketPath
	ws, _, err := (&websocket.Dialer{EnableCompression: true}).Dial(url, nil)
	must(fx.t, err)
	defer ws.Close()
	for _, command := range []string{
		fmt.Sprintf(`{"connect":{"token":%q},"id":7}`, fx.DeviceToken(fx.t, "ann", "laptop", 0)),
		`{"rpc":{"method":"Messages.Limits","data":{}},` + strings.Repeat(" ", 10_000) + `"id":7}`,
	} {
		err := ws.WriteMessage(websocket.TextMessage, []byte(command))
		var reply []byte
		for err == nil && !bytes.Contains(reply, []byte(`{"id":7`)) {
			_, reply, err = ws.ReadMessage()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (fx *poolFixture) export() error {
	fx.ann.tryCall("Accounts.Export", `{"request_id":"export"}`)
	return statusError(fx.ann.request("GET", "/v1/export", nil))
}

func (fx *poolFixture) fetchPreview() error {
	reply := fx.ann.tryCall("Previews.Fetch", `{"url":%q}`, fx.site.URL)
	if reply.Text == "{}" {
		return errors.New("the site was not fetched")
	}
	return statusError(reply)
}

func (fx *poolFixture) searchGIFs() error {
	return statusError(fx.ann.request("POST", "/v1/gifs/search", []byte("{}")))
}

func (fx *poolFixture) signUp() error {
	fx.serial++
	return statusError(fx.anonymousClient(fx.t).tryCall("SignIn.Finish",
		`{%s,"request_id":"1","sign_up":true,"proof":{"name":"gardener%d","answer":"correct horse"}}`, installation, fx.serial))
}

// notify sends a message to a new user who has a push subscription.
func (fx *poolFixture) notify() error {
	fx.serial++
	user := fmt.Sprint("user", fx.serial)
	fx.consent(fx.t, user, "push")
	fx.callOK(fx.t, user, "Push.Register", `{"address":{"provider":"WEB_PUSH","token":"%s/push%d","auth":"BTBZMqHH6r4Tts7J_aSIgg",
		"p256dh":"BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"}}`, fx.site.URL, fx.serial)
	fx.callOK(fx.t, user, "Directs.Open", `{"user_id":"ann"}`) // Message requests are not pushed.
	fx.SendText(fx.t, "ann", fx.createConversation(fx.t, "ann", "Directs.Open", fmt.Sprintf(`{"user_id":%q}`, user)), "Lunch?")
	return nil
}

// sendCostlyPhoto sends a blank image, which is costly because it has many pixels per byte.
func (fx *poolFixture) sendCostlyPhoto() error {
	var file bytes.Buffer
	must(fx.t, png.Encode(&file, image.NewGray(image.Rect(0, 0, 1100, 1000))))
	return statusError(fx.bot.upload("sendPhoto", "a.png", file.Bytes(), "photo", "attach://file"))
}

// easemobUpload creates an app, because only stored tenants have the Easemob API.
func (fx *poolFixture) easemobUpload() poolUse {
	url := "http://" + fx.InternalPort.Addr().String() + "/admin/tenants/create"
	created, err := adminapi.OperatorClient(fx.Dir).Post(url, "application/json", strings.NewReader(`{"tenant":"acme","app":"chat","profile":"easemob"}`))
	must(fx.t, err)
	secret := servertest.ReadResponse(fx.t, created).Want(fx.t, 200, "").Field("client_secret")
	backend := httpClient{fx.t, fx.HTTPURL(), bearer(secret)}
	body := []byte("--cut\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a.txt\"\r\n\r\nTides\r\n--cut--\r\n")
	upload := func() error {
		return statusError(backend.request("POST", "/acme/chat/chatfiles", body, "Content-Type", "multipart/form-data; boundary=cut"))
	}
	return poolUse{request: upload, perTenant: true, tenant: fx.Tenants.Named("acme").Number}
}

func (fx *poolFixture) sendLargeBotRequest() error {
	return statusError(fx.bot.tryCall("getMe", `{"unused":%q}`, strings.Repeat("x", 20<<10)))
}

func (fx *poolFixture) pollForUpdates() error {
	fx.bot.call("deleteWebhook", `{"drop_pending_updates":true}`)
	return statusError(fx.bot.tryCall("getUpdates", `{"timeout":1}`))
}

func (fx *poolFixture) writeToWebhookBot() error {
	fx.serial++
	fx.bot.call("setWebhook", `{"url":"%s/bot%d","drop_pending_updates":true}`, fx.site.URL, fx.serial)
	fx.SendText(fx.t, "ann", fx.bot.conversation, "hello")
	return nil
}

func (fx *poolFixture) startInlineQuery() error {
	fx.bot.call("deleteWebhook", `{"drop_pending_updates":true}`)
	go func() { // The next query or the server's shutdown ends it.
		_, _ = fx.Call("ann", "Inline.Query", fmt.Sprintf(`{"bot_id":%q,"conversation_id":%s,"query":"tides"}`, fx.bot.UserID, fx.direct))
	}()
	return nil
}

func (fx *poolFixture) awaitInlineQuery() {
	servertest.Eventually(fx.t, "the bot gets the query", func() bool {
		return strings.Contains(fx.bot.call("getUpdates", `{}`).Text, `"query":"tides"`)
	})
}
