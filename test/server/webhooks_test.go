package server_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"kith.example/internal/server/servertest"
)

// webhookEndpoint is a tenant's server that records webhook requests.
type webhookEndpoint struct {
	bodies   chan string // the accepted request bodies
	down     atomic.Bool
	settings []string
}

func newWebhookEndpoint(t *testing.T) *webhookEndpoint {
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
