package server_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
	"kith.example/internal/service/botapi"
)

// A botEndpoint is a webhook that holds each request until the test answers it.
type botEndpoint struct {
	*httptest.Server
	t          *testing.T
	deliveries chan *botDelivery
}

type botDelivery struct {
	botapi.Update
	header http.Header
	answer chan http.HandlerFunc
}

func newBotEndpoint(t *testing.T) *botEndpoint {
	e := &botEndpoint{t: t, deliveries: make(chan *botDelivery, 100)}
	e.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		d := &botDelivery{header: r.Header, answer: make(chan http.HandlerFunc, 1)}
		_ = json.NewDecoder(r.Body).Decode(&d.Update) // next rejects an update without a message.
		e.deliveries <- d
		select {
		case answer := <-d.answer:
			answer(w, r)
		case <-t.Context().Done():
		}
	}))
	t.Cleanup(e.Close)
	return e
}

// next requires the next delivery to be a message with the given text.
func (e *botEndpoint) next(text string) *botDelivery {
	e.t.Helper()
	d := servertest.Receive(e.t, e.deliveries)
	if d.Message == nil || d.Message.Text != text {
		e.t.Fatalf("the webhook received %+v, want the text %q", d.Message, text)
	}
	return d
}

func (d *botDelivery) respond(status int, body string) {
	d.answer <- func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}
}

func (b testBot) webhookInfo() botapi.WebhookInfo {
	b.t.Helper()
	var reply struct{ Result botapi.WebhookInfo }
	must(b.t, json.Unmarshal([]byte(b.call("getWebhookInfo", `{}`).Text), &reply))
	return reply.Result
}

// createWebhookBot returns a bot that has a webhook and a chat with ann.
func (s *testServer) createWebhookBot(t *testing.T, username string) (testBot, *botEndpoint, json.Number) {
	t.Helper()
	b := s.createBot(t, cli.BotCreateCmd{Username: username, InsecureURLs: true})
	e := newBotEndpoint(t)
	chat := b.startEmptyChat("ann")
	b.call("setWebhook", `{"url":%q,"secret_token":"s3cret","max_connections":2,"allowed_updates":["message"]}`, e.URL)
	return b, e, chat
}

func TestBotWebhooks_RejectsBadSettings(t *testing.T) {
	t.Parallel()
	b := startServer(t, t.TempDir()).createBot(t, cli.BotCreateCmd{Username: "hook_bot"})
	for url, want := range map[string]string{
		"ftp://1.1.1.1":            "invalid webhook URL",
		"http://1.1.1.1":           "An HTTPS URL must be provided",
		"https://1.1.1.1:22":       "only on ports 80, 88, 443 or 8443",
		"https://localhost":        "public IP address",
		"https://169.254.169.254":  "public IP address",
		"https://[::ffff:a00:1]/x": "public IP address",
	} {
		b.tryCall("setWebhook", `{"url":%q}`, url).Want(t, 400, want)
	}
	b.tryCall("setWebhook", `{"url":"1.1.1.1","secret_token":"a\nb"}`).Want(t, 400, "unallowed characters")
	b.tryCall("setWebhook", `{"url":"1.1.1.1","secret_token":%q}`, strings.Repeat("a", 257)).Want(t, 400, "too long")

	b.call("setWebhook", `{"url":"1.1.1.1:8443/hook"}`)
	b.call("getWebhookInfo", `{}`).Want(t, 200, `"url":"https://1.1.1.1:8443/hook"`).Want(t, 200, `"max_connections":40`)
	b.tryCall("getUpdates", `{}`).Want(t, 409, "can't use getUpdates method while webhook is active")
	b.call("deleteWebhook", `{}`)
	b.call("getUpdates", `{}`)
}

func TestBotWebhooks_RunsMethodInResponse(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	b, e, chat := s.createWebhookBot(t, "hook_bot")
	seq := s.SendText(t, "ann", chat, "ping")
	d := e.next("ping")
	wantContains(t, "the secret token", d.header.Get("X-Telegram-Bot-Api-Secret-Token"), "s3cret")
	d.respond(200, fmt.Sprintf(`{"method":"sendMessage","chat_id":%d,"text":"pong"}`, d.Message.Chat.ID))
	b.awaitPending(0)
	s.clientFor(t, "ann").call("Messages.History", `{"conversation_id":%s,"after":%d}`, chat, seq).Want(t, 200, "pong")

	s.SendText(t, "ann", chat, "photo")
	e.next("photo").respond(200, strings.Repeat(" ", 600_000))
	b.awaitPending(0)
	wantContains(t, "the last error", b.webhookInfo().LastErrorMessage, "exceeds 256 KiB")

	b.call("sendMessage", "{\"chat_id\":%d,\"text\":\"disk\r\n\t\x1b[31mfull\"}", d.Message.Chat.ID).Want(t, 200, `disk\r\n\t\u001b[31mfull`)
}

func TestBotWebhooks_RetriesInOrderWithoutRedirects(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	b, e, chat := s.createWebhookBot(t, "hook_bot")
	s.SendText(t, "ann", chat, "first")
	deleted := s.SendText(t, "ann", chat, "deleted")
	s.SendText(t, "ann", chat, "last")
	private := newBotEndpoint(t)
	e.next("first").answer <- http.RedirectHandler(private.URL, http.StatusTemporaryRedirect).ServeHTTP

	retry := e.next("first")
	wantContains(t, "the last error", b.webhookInfo().LastErrorMessage, "Wrong response from the webhook: 307 Temporary Redirect")
	s.clientFor(t, "ann").call("Messages.Revoke", `{"conversation_id":%s,"seq":%d}`, chat, deleted)
	retry.respond(200, "not JSON")
	e.next("last").respond(204, "")
	b.awaitPending(0)
	if len(private.deliveries) > 0 {
		t.Error("the redirect was followed")
	}
}

func TestBotWebhooks_HangingEndpointDelaysOnlyItsBot(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	b, hanging, chat := s.createWebhookBot(t, "hanging_bot")
	s.SendText(t, "ann", chat, "hangs")
	hanging.next("hangs")
	b.startChat("bob")
	bobs := hanging.next("/start")
	b.startChat("cyd")
	b.awaitPending(3)

	_, healthy, otherChat := s.createWebhookBot(t, "healthy_bot")
	s.SendText(t, "ann", otherChat, "arrives")
	healthy.next("arrives").respond(200, "")
	if len(hanging.deliveries) > 0 {
		t.Fatal("the webhook has 3 requests in progress, want max_connections = 2")
	}
	bobs.respond(200, "")
	hanging.next("/start").respond(200, "")
	b.awaitPending(1)

	b.call("setWebhook", `{"url":%q}`, healthy.URL)
	healthy.next("hangs")
}

func TestBotWebhooks_ResumeAfterRestartUntilExpiry(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	b, e, chat := s.createWebhookBot(t, "hook_bot")
	s.SendText(t, "ann", chat, "old")
	e.next("old")
	s.Close(t)

	s = startServerLater(t, s.Dir, 23*time.Hour)
	e.next("old")
	s.SendText(t, "ann", chat, "recent")
	b.via(s).awaitPending(2)
	s.Close(t)

	s = startServerLater(t, s.Dir, 25*time.Hour)
	e.next("recent").respond(200, "")
	b.via(s).awaitPending(0)
}

func TestBotWebhooks_RehearsalSendsNothing(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	b, e, chat := s.createWebhookBot(t, "hook_bot")
	backup, _ := s.backUp(t, "now")
	data := s.newDataDirWithKeys(t)
	must(t, (&cli.RestoreCmd{Src: backup, Dest: data, Rehearsal: true}).Execute(io.Discard, io.Discard))
	rehearsal := startServer(t, data)
	rehearsal.SendText(t, "ann", chat, "rehearsal")
	b.via(rehearsal).awaitPending(1)
	s.SendText(t, "ann", chat, "production")
	e.next("production")
}

func TestBotWebhooks_ThreeNodes(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	bot, e, chat := a.createWebhookBot(t, "hook_bot")
	c.SendText(t, "ann", chat, "first")
	c.SendText(t, "ann", chat, "second")
	e.next("first").respond(200, "")
	e.next("second")
	b.makeLeader(t)
	e.next("second").respond(200, "")
	bot.via(c).awaitPending(0)
	if n := len(e.deliveries); n > 0 {
		t.Errorf("the webhook received %d duplicates, want only the leader's deliveries", n)
	}
}
