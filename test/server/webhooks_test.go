package server_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/internal/cli"
	"kith.example/internal/config"
	"kith.example/internal/server/servertest"
)

// webhookEndpoint is a tenant's server that records webhook requests.
type webhookEndpoint struct {
	bodies   chan string // the accepted request bodies
	down     atomic.Bool
	settings []string
}

func newWebhookEndpoint(t testing.TB) *webhookEndpoint {
	h := &webhookEndpoint{bodies: make(chan string, 10_000)}
	up := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if h.down.Load() {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		body, _ := io.ReadAll(r.Body) // A partial body is still searched.
		h.bodies <- string(body)
		if strings.Contains(string(body), "advertising") {
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	t.Cleanup(up.Close)
	const key = "tenants.demo.webhook."
	h.settings = []string{key + "url=" + up.URL, key + "insecure_http=true", key + "insecure_private_addresses=true"}
	return h
}

// await returns the next body that contains a text.
func (h *webhookEndpoint) await(t *testing.T, text string) (body string) {
	t.Helper()
	for !strings.Contains(body, text) {
		body = servertest.Receive(t, h.bodies)
	}
	return body
}

// The erased user's log is already deleted when the endpoint recovers.
func TestWebhooks_ReportErasedAccounts(t *testing.T) {
	t.Parallel()
	h := newWebhookEndpoint(t)
	h.down.Store(true)
	s := startServer(t, t.TempDir(), h.settings...)
	s.OpenDirect(t)
	s.erase(t, "ann")
	s.Close(t)
	h.down.Store(false)
	s = startServer(t, s.Dir, h.settings...)
	var body string
	for _, user := range []string{"ann", "bob"} {
		for previous := body; body == previous; { // Delivery is at least once, so a restart can repeat an event.
			body = h.await(t, `"account.erased"`)
		}
		want := `"data":{"tenant":"demo","user_id":"` + user + `","event":{"type":"AccountErased"`
		if !strings.Contains(body, want) {
			t.Errorf("the webhook got %s, want %s", body, want)
		}
		if user == "ann" {
			s.MustCall(t, "bob", "Accounts.Delete", `{"user_id":"bob"}`, new(json.RawMessage))
		}
	}
}

func TestWebhooks_ReportHiddenRecipients(t *testing.T) {
	t.Parallel()
	h := newWebhookEndpoint(t)
	s := startServer(t, t.TempDir(), h.settings...)
	id := s.OpenDirect(t)
	for _, c := range []struct {
		method, text string
		hidden       bool
	}{{"", "before", false}, {"Privacy.Block", "during", true}, {"Privacy.Unblock", "after", false}} {
		if c.method != "" {
			s.MustCall(t, "bob", c.method, `{"user_id":"ann"}`, new(json.RawMessage))
			s.AwaitSettled()
		}
		s.SendText(t, "ann", id, c.text)
		if body := h.await(t, c.text); strings.Contains(body, `"hidden_from":["bob"]`) != c.hidden || strings.Contains(body, "hidden_from") != c.hidden {
			t.Errorf("the webhook got %s; want that it is hidden from bob: %v", body, c.hidden)
		}
	}
}

func TestWebhooks_OutageDoesNotDelayScheduledMessage(t *testing.T) {
	t.Parallel()
	h := newWebhookEndpoint(t)
	s := startServer(t, t.TempDir(), append(h.settings, "tenants.demo.webhook.check=refuse")...)
	id := s.OpenDirect(t)
	s.SendText(t, "ann", id, "canary-word")
	schedule := func(text string) error {
		_, err := s.Call("bob", "Timers.Schedule",
			fmt.Sprintf(`{"conversation_id":%s,"at":%d,"content":{"text":{"text":%q}}}`, id,
				time.Now().Add(time.Hour).UnixMilli(), text))
		return err
	}
	if schedule("advertising") == nil {
		t.Error("a message that the webhook refuses was scheduled")
	}
	must(t, schedule("later"))
	h.down.Store(true)
	if schedule("unchecked") == nil {
		t.Error("a message that nobody has checked was scheduled")
	}
	s.MustCall(t, "bob", "Timers.ChangeScheduled", fmt.Sprintf(`{"conversation_id":%s,"id":1,"now":true}`, id), new(json.RawMessage))
	for since := time.Now(); s.History(t, id)[3] != "later"; time.Sleep(servertest.PollInterval) {
		if time.Since(since) > servertest.Timeout/3 {
			t.Fatal("the message waits for the webhook, and all work of its conversation behind it")
		}
	}
}

// newMaskingEndpoint returns the URL of a webhook that replaces a phone number with mask, as the guide does.
func newMaskingEndpoint(t *testing.T, mask string) string {
	up := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var check struct {
			Data struct {
				ServerKey bool `json:"server_key"`
				Texts     []map[string]string
			}
		}
		if json.NewDecoder(r.Body).Decode(&check) != nil || check.Data.ServerKey {
			return
		}
		for _, text := range check.Data.Texts {
			text["text"] = strings.ReplaceAll(text["text"], "+44 7700 900123", mask)
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"texts": check.Data.Texts}) // A lost response fails the call.
	}))
	t.Cleanup(up.Close)
	return up.URL
}

func TestWebhooks_ReloadedCheckMasksUsersText(t *testing.T) {
	t.Parallel()
	settings := newWebhookEndpoint(t).settings
	s := startServer(t, t.TempDir(), settings...)
	id := s.OpenDirect(t)
	const number = "my number +44 7700 900123"
	for _, mask := range []string{"[hidden]", "[masked]"} {
		next := servertest.Config(t, s.Dir, append(settings[1:], "tenants.demo.webhook.check=refuse", "tenants.demo.webhook.url="+newMaskingEndpoint(t, mask))...)
		s.Reread = func() (config.Config, error) { return next, nil }
		s.Reload()
		if seq := s.SendText(t, "ann", id, number); s.History(t, id)[seq] != "my number "+mask {
			t.Errorf("bob reads %q, want %s", s.History(t, id)[seq], mask)
		}
	}
	s.MustCall(t, "ann", "Messages.Send",
		fmt.Sprintf(`{"conversation_id":%s,"content":{"image":{"media":{"ref":"photo"},"caption":%q}}}`, id, number), new(json.RawMessage))
	s.MustCall(t, "ann", "Profiles.Change", `{"first_name":"Ann","last_name":"+44 7700 900123"}`, new(json.RawMessage))
	for method, request := range map[string]string{
		"Messages.History": fmt.Sprintf(`{"conversation_id":%s,"limit":1}`, id),
		"People.Get":       `{"user_ids":["ann"]}`,
	} {
		reply, err := s.Call("bob", method, request)
		must(t, err)
		wantContains(t, method, reply, "[masked]", "!900123")
	}
	chat, err := id.Int64()
	must(t, err)
	tenant := s.Tenants.Named("demo").Number
	reply, err := s.CallOn(entity.Conversation(tenant, uint64(chat)), entity.KeyCaller(tenant, "shop", "ann"), "Messages.Send",
		&pb.SendRequest{ConversationId: uint64(chat), Content: pb.TextContent(number)})
	must(t, err)
	if reply.(*pb.SendResponse).Rewritten {
		t.Error("the webhook was not told that a server key sent the message")
	}
}

func TestWebhooks_UnreadSurvivesRestart(t *testing.T) {
	t.Parallel()
	h := newWebhookEndpoint(t)
	settings := append(h.settings, "tenants.demo.policy.unread_webhook_delay=15m")
	s := startServer(t, t.TempDir(), settings...)
	id := s.OpenDirect(t)
	s.SendText(t, "ann", id, "one")
	s.SendText(t, "ann", id, "two")
	s.Close(t)
	startServerLater(t, s.Dir, 16*time.Minute, settings...)
	wantContains(t, "the event", h.await(t, `"messages.unread"`),
		fmt.Sprintf(`"data":{"tenant":"demo","conversation_id":%s,"user_id":"bob","in":{"type":"DIRECT"},"event":{"type":"MessagesUnread"`, id),
		`"unread":2,"last":{"type":"MessageSent"`, `"by":"ann","body":{"content":{"text":{"text":"two"}}}`)
}

func TestWebhooks_CallbackOfConfiguredTenantNamesItsSection(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	add := cli.CallbackAddCmd{Name: "demo", Kind: "pre", Endpoint: "https://acme.example/check"}
	add.AdminFlags = s.adminFlags()
	servertest.WantError(t, "kith tenant callback add", add.Execute(io.Discard), "[tenants.demo.callbacks.1]")
}

func TestWebhooks_ReplyInThreadNamesItsBooking(t *testing.T) {
	t.Parallel()
	h := newWebhookEndpoint(t)
	s := startServer(t, t.TempDir(), append(h.settings, "tenants.demo.webhook.check=refuse")...)
	s.OpenDirect(t)
	app := bearer(s.runKey(t, adminapi.KeysRequest{Create: "shop", Scopes: []string{"moderate"}}, ""))
	const details = `"external_id":"booking:1","custom_type":"booking"`
	var group struct {
		ID json.Number `json:"conversation_id"`
	}
	created := s.Post(t, "Groups.Create", `{"name":"Lesson","user_ids":["ann","bob"],"details":{`+details+`}}`, app...)
	must(t, json.Unmarshal([]byte(created.Text), &group))
	root := s.SendText(t, "ann", group.ID, "root")
	var opened struct {
		Thread struct {
			ID json.Number `json:"thread_id"`
		}
	}
	s.MustCall(t, "bob", "Threads.Open", fmt.Sprintf(`{"conversation_id":%s,"seq":%d}`, group.ID, root), &opened)
	s.SendText(t, "bob", opened.Thread.ID, "in the thread")
	for _, eventType := range []string{"message.check", "message.sent"} {
		wantContains(t, eventType, h.await(t, "in the thread"), eventType,
			fmt.Sprintf(`"in":{"type":"THREAD","parent_id":%s,"post":%d,%s}`, group.ID, root, details))
	}
}

// BenchmarkSendWithWebhook measures a send over HTTP, one at a time. Its CPU time includes the local endpoint's.
func BenchmarkSendWithWebhook(b *testing.B) {
	endpoint := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer endpoint.Close()
	events := append(newWebhookEndpoint(b).settings[1:], "tenants.demo.webhook.url="+endpoint.URL)
	for _, c := range []struct {
		name     string
		settings []string
	}{{"none", nil}, {"events", events}, {"check", append(events[:len(events):len(events)], "tenants.demo.webhook.check=refuse")}} {
		b.Run(c.name, func(b *testing.B) {
			s := startServer(b, b.TempDir(), append(c.settings, "tenants.demo.profile=bench")...)
			chat := s.OpenDirect(b)
			token, err := s.Token("demo", "ann", "phone", time.Now())
			must(b, err)
			conn := s.benchConn(b)
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			began := serverCPUTime(b)
			for i := 0; b.Loop(); i++ {
				conn.send(token, "Messages.Send", fmt.Sprintf(`{"request_id":"%d","conversation_id":%s,"content":{"text":{"text":"hi"}}}`, i, chat)).read("seq")
			}
			b.ReportMetric(float64((serverCPUTime(b)-began).Microseconds())/float64(b.N), "cpu-us/send")
		})
	}
}
