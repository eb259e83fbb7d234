package easemob_test

import (
	"crypto/md5"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	signer "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"kith.example/gateway/adminapi"
	"kith.example/gateway/client"
	"kith.example/internal/outbound"
	"kith.example/internal/server/servertest"
)

// These tests follow callback.html and callback_configurations.html.

// A callbackServer is an app's endpoint.
type callbackServer struct {
	t           *testing.T
	url, secret string
	answer      atomic.Value // the response body, "hang" or "fail"
	answered    chan reply
}

func newCallbackServer(t *testing.T, answer string) *callbackServer {
	c := &callbackServer{t: t, answered: make(chan reply, 100)}
	c.answer.Store(answer)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // A truncated body fails the signature check.
		switch answer := c.answer.Load(); answer {
		case "hang":
			<-r.Context().Done()
		case "fail":
			w.WriteHeader(http.StatusBadGateway)
		default:
			c.answered <- reply{servertest.Response{Response: &http.Response{StatusCode: 200, Header: r.Header}, Text: string(body)}, t, "callback"}
			fmt.Fprint(w, answer)
		}
	}))
	t.Cleanup(s.Close)
	c.url = s.URL
	return c
}

func (a *app) addCallback(answer string, req adminapi.AddCallbackRequest) *callbackServer {
	c := newCallbackServer(a.t, answer)
	req.Tenant = a.name
	req.URL = c.url
	req.InsecureURLs = true
	c.secret = a.admin("tenants/callbacks/add", req).get("secret")
	return c
}

// next checks the next answered request and both of its signatures.
func (c *callbackServer) next(subset string) reply {
	c.t.Helper()
	r := servertest.Receive(c.t, c.answered).want(200, subset)
	r.want(200, fmt.Sprintf(`{"security":"%x"}`, md5.Sum([]byte(r.get("callId")+c.secret+r.get("timestamp")))))
	verifier, err := signer.NewWebhook(c.secret)
	must(c.t, err)
	must(c.t, verifier.Verify([]byte(r.Text), r.Header))
	return r
}

// newCallbackApp returns an app, the ID of a chat between ann and bob, and a function that sends from
// ann's client.
func newCallbackApp(t *testing.T) (a *app, chat string, send func(text string) reply) {
	a = newApp(t)
	a.users("ann", "bob")
	ann := a.withToken(a.rest("POST token", `{"grant_type":"inherit","username":"ann"}`).get("access_token"))
	chat = ann.native("", "Directs.Open", `{"request_id":"open","user_id":"bob"}`).want(200, "").get("conversation_id")
	return a, chat, func(text string) reply {
		return ann.native("", "Messages.Send", fmt.Sprintf(`{"request_id":%q,"conversation_id":%s,"content":{"text":{"text":%q}}}`, rand.Text(), chat, text))
	}
}

func (a *app) callbacks() reply {
	return a.admin("tenants/callbacks", adminapi.TenantRequest{Tenant: a.name})
}

const callbackRESTMessage = `{"from":"ann","to":["bob"],"type":"txt","body":{"msg":"by REST"},"ext":{"k":1}}`

func TestCallbacks_RewriteCaptionOrRefuse(t *testing.T) {
	t.Parallel()
	a, chat, _ := newCallbackApp(t)
	pre := a.addCallback("", adminapi.AddCallbackRequest{Kind: "pre", TimeoutMs: 3000})
	ann := a.withToken(a.rest("POST token", `{"grant_type":"inherit","username":"ann"}`).get("access_token"))
	send := func(content string) reply {
		return ann.native("", "Messages.Send", fmt.Sprintf(`{"request_id":%q,"conversation_id":%s,"content":%s}`, rand.Text(), chat, content))
	}
	file, err := client.Upload(t.Context(), a.server.HTTPURL(), ann.token, "notes.txt", 5, strings.NewReader("notes"))
	if err != nil {
		t.Fatal(err)
	}
	pre.answer.Store(`{"valid":true,"payload":{"bodies":[{"type":"txt","msg":"call [hidden]"}]}}`)
	send(fmt.Sprintf(`{"file":{"media":{"ref":%q},"caption":"call 7700 900123"}}`, file)).Want(t, 200, "rewritten")
	send(`{"location":{"latitude":1,"longitude":1,"name":"call 7700 900123"}}`).Want(t, 403, "message_rejected")
	a.native("bob", "Messages.History", `{"conversation_id":`+chat+`}`).Want(t, 200, "call [hidden]").Want(t, 200, file).WantNot(t, "900123")
}

func TestCallbacks_PreSend(t *testing.T) {
	t.Parallel()
	a, chat, send := newCallbackApp(t)
	pre := a.addCallback("", adminapi.AddCallbackRequest{Kind: "pre", TimeoutMs: 3000, OnFailure: "refuse"})
	for _, c := range []struct {
		text, answer string
		status       int
		want         string
	}{
		{"hello", `{"valid":true}`, 200, "seq"},
		{"darn it", `{"valid":true,"payload":{"bodies":[{"type":"txt","msg":"**** it"}]}}`, 200, "rewritten"},
		{"darn 2", `{"valid":false,"code":"HX:10000"}`, 403, "HX:10000"},
		{"darn 3", `OK`, 403, "callback_failed"},
	} {
		pre.answer.Store(c.answer)
		send(c.text).Want(t, c.status, c.want)
		pre.next(`{"eventType":null,"chat_type":"chat","from":"ann","to":"bob","payload":{"bodies":[{"type":"txt","msg":"` + c.text + `"}]}}`)
	}
	a.rest("POST messages/users", callbackRESTMessage).want(200, "")
	a.native("bob", "Messages.History", `{"conversation_id":`+chat+`}`).Want(t, 200, "**** it").Want(t, 200, "by REST").WantNot(t, "darn")
	a.callbacks().want(200, `{"callbacks":[{"deliveries":[{"result":"failed"},{"result":"refused"},{"result":"rewritten"},{"result":"accepted"}]}]}`).
		WantNot(t, "darn", pre.secret)
}

func TestCallbacks_FollowTheWebhooksCheck(t *testing.T) {
	t.Parallel()
	a, chat, send := newCallbackApp(t)
	hook := newCallbackServer(t, `{"texts":[{"field":"content.text.text","text":"by the webhook"}]}`)
	a.admin("tenants/set", adminapi.SetTenantRequest{Tenant: a.name, Settings: map[string]string{
		"webhook.url": hook.url, "webhook.secret": outbound.NewSecret(), "webhook.check": "refuse",
		"webhook.insecure_http": "true", "webhook.insecure_private_addresses": "true",
	}})
	pre := a.addCallback(`{"valid":true,"payload":{"ext":{"by":"the callback"}}}`, adminapi.AddCallbackRequest{Kind: "pre", TimeoutMs: 3000})
	seq := send("darn").want(200, `{"rewritten":true}`).get("seq")
	pre.next(`{"payload":{"bodies":[{"msg":"by the webhook"}]}}`)
	a.native("bob", "Messages.History", `{"conversation_id":`+chat+`}`).Want(t, 200, "by the webhook").Want(t, 200, "the callback").WantNot(t, "darn")

	a.admin("tenants/set", adminapi.SetTenantRequest{Tenant: a.name, Settings: map[string]string{"webhook.check": ""}})
	pre.answer.Store(`{"valid":true,"payload":{"bodies":[{"type":"txt","msg":"a new copy"}]}}`)
	bob := a.withToken(a.rest("POST token", `{"grant_type":"inherit","username":"bob"}`).get("access_token"))
	bob.native("", "Messages.Forward", `{"request_id":"f","conversation_id":`+chat+`,"to_conversation_id":`+chat+`,"seqs":[`+seq+`]}`).want(200, "")
	a.native("ann", "Messages.History", `{"conversation_id":`+chat+`}`).Want(t, 200, "a new copy")
}

func TestCallbacks_HangingEndpoint(t *testing.T) {
	t.Parallel()
	a, _, send := newCallbackApp(t)
	a.addCallback("hang", adminapi.AddCallbackRequest{Kind: "pre"})
	send("accepted by default").want(200, "")
	a.addCallback("hang", adminapi.AddCallbackRequest{Kind: "pre", OnFailure: "refuse"})
	send("refused").Want(t, 403, "callback_failed")
	a.admin("tenants/callbacks/remove", adminapi.CallbackRequest{Tenant: a.name, ID: "2"})
	send("accepted again").want(200, "")
}

func TestCallbacks_PostSend(t *testing.T) {
	t.Parallel()
	a, _, _ := newCallbackApp(t)
	post := a.addCallback("", adminapi.AddCallbackRequest{Kind: "post", Offline: true})
	id := a.rest("POST messages/users", callbackRESTMessage).get("data.bob")
	sent := post.next(`{"eventType":"chat","chat_type":"chat","appkey":"acme#chat","from":"ann","to":"bob","group_id":null,"msg_id":"` + id +
		`","payload":{"bodies":[{"type":"txt","msg":"by REST"}],"ext":{"k":1}}}`)
	post.next(`{"eventType":"chat_offline","to":"bob","msg_id":"`+id+`"}`).WantNot(t, sent.get("callId"))
	a.rest("POST messages/msg_recall", `{"msg_id":"`+id+`","from":"ann","to":"bob","chat_type":"chat","force":true}`).want(200, "")
	post.next(`{"chat_type":"recall","from":"ann","to":"bob","recall_id":"` + id + `","payload":{"bodies":[]}}`)

	for create, endpoint := range map[string]string{"Groups.Create": "chatgroups", "Rooms.Create": "chatrooms"} {
		to := a.native("ann", create, `{"request_id":"`+endpoint+`","name":"Team"}`).get("conversation_id")
		a.rest("POST messages/"+endpoint, strings.Replace(callbackRESTMessage, "bob", to, 1)).want(200, "")
		post.next(`{"eventType":"chat","chat_type":"groupchat","from":"ann","to":"` + to + `","group_id":"` + to + `"}`)
	}
}

func TestCallbacks_Replay(t *testing.T) {
	t.Parallel()
	a, _, send := newCallbackApp(t)
	broken := a.addCallback("fail", adminapi.AddCallbackRequest{Kind: "post"})
	healthy := a.addCallback("", adminapi.AddCallbackRequest{Kind: "post"})
	saying := func(text string) string { return `{"payload":{"bodies":[{"msg":"` + text + `"}]}}` }
	awaitPending := func(events string) {
		servertest.Eventually(t, events+" pending events", func() bool {
			list := a.callbacks()
			return list.get("callbacks.0.pending") == events && list.get("callbacks.1.pending") == "0"
		})
	}
	send("one")
	callID := healthy.next(saying("one")).get("callId")
	awaitPending("1")
	a.neighbor("other").rest("GET callbacks/storage/info", "").want(200, `{"data":[]}`)
	date := a.rest("GET callbacks/storage/info", "").want(200, `{"data":[{"size":1,"retry":0}]}`).get("data.0.date")
	target := newCallbackServer(t, "")
	target.secret = broken.secret
	const retry = "POST callbacks/storage/retry"
	a.run("callback", []step{
		{call: retry, body: `{"date":"yesterday"}`, status: 400, want: wantIllegal},
		{call: retry, body: `{"date":"` + date + `","targetUrl":"https://10.0.0.1/"}`, status: 400, want: wantIllegal},
		{call: retry, body: `{"date":` + date + `,"retry":"0"}`, want: `{"data":"success"}`},
		{call: "GET callbacks/storage/info", want: `{"data":[{"size":1,"retry":1}]}`},
		{call: retry, body: `{"date":"` + date + `","targetUrl":"` + target.url + `"}`},
	})
	target.next(`{"callId":"` + callID + `"}`)
	awaitPending("0")

	// Later messages go to the callback's own URL, in order.
	for _, text := range []string{"two", "three"} {
		send(text)
		healthy.next(saying(text))
	}
	awaitPending("2")
	broken.answer.Store("")
	a.admin("tenants/callbacks/retry", adminapi.TenantRequest{Tenant: a.name})
	broken.next(saying("two"))
	broken.next(saying("three"))
	awaitPending("0")
}
