package server_test

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"

	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
)

// beginPoll starts a long poll. The returned function waits for its status and body.
func (b testBot) beginPoll() (result func() string) {
	client := b.s.anonymousClient(b.t)
	done := make(chan string, 1)
	go func() {
		resp, err := client.tryOpen("GET", "/bot"+b.Token+"/getUpdates?timeout=59", nil, "X-Forwarded-For", "203.0.113.1")
		if err != nil {
			done <- err.Error()
			return
		}
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		done <- fmt.Sprintln(resp.Status, string(body), err)
	}()
	return func() string { return servertest.Receive(b.t, done) }
}

// holdPoll is like beginPoll, but returns only when the poll is waiting on the server.
func (b testBot) holdPoll() (result func() string) {
	b.t.Helper()
	waiting := func() float64 { return b.s.metric(b.t, "kith_bot_long_polls", "") }
	before := waiting()
	result = b.beginPoll()
	servertest.Eventually(b.t, "the poll waits", func() bool { return waiting() > before })
	return result
}

func (b testBot) awaitPending(want int) {
	b.t.Helper()
	servertest.Eventually(b.t, fmt.Sprint(want, " updates are pending"), func() bool { return b.webhookInfo().PendingUpdateCount == uint32(want) })
}

// startEmptyChat is like startChat, but drops the resulting updates.
func (b testBot) startEmptyChat(user string) json.Number {
	b.t.Helper()
	chat, _ := b.startChat(user)
	servertest.Eventually(b.t, "the bot has the update", func() bool { // The chat can be in another replica set.
		return strings.Contains(b.call("getUpdates", `{}`).Text, "/start")
	})
	b.s.AwaitSettled()
	b.call("deleteWebhook", `{"drop_pending_updates":true}`)
	return chat
}

func TestBotPolling_OffsetConfirms(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	b := s.createBot(t, cli.BotCreateCmd{Username: "poll_bot"})
	b.call("getUpdates", `{"timeout":1,"allowed_updates":["message"]}`).Want(t, 200, `"result":[]`)
	poll := b.holdPoll()
	chat, _ := b.startChat("ann")
	wantContains(t, "the poll", poll(), `"update_id":1,`, `"text":"/start"`)

	s.SendText(t, "ann", chat, "second")
	s.SendText(t, "ann", chat, "third")
	b.awaitPending(3)
	b.call("getUpdates", `{"limit":1}`).Want(t, 200, "/start").WantNot(t, "second")
	b.call("getUpdates", `{"offset":2}`).Want(t, 200, "second").WantNot(t, "/start")
	b.call("getUpdates", `{"offset":-1}`).Want(t, 200, "third").WantNot(t, "second")
	b.call("getWebhookInfo", `{}`).Want(t, 200, `"pending_update_count":1,"allowed_updates":["message"]`)
	b.call("getUpdates", `{"offset":4,"allowed_updates":[]}`).Want(t, 200, `"result":[]`)
	b.call("getWebhookInfo", `{}`).WantNot(t, "allowed_updates")
}

func TestBotPolling_SkipsDeletedMessages(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	b := s.createBot(t, cli.BotCreateCmd{Username: "poll_bot"})
	chat := b.startEmptyChat("ann")
	for range 3 {
		s.clientFor(t, "ann").call("Messages.Revoke", `{"conversation_id":%s,"seq":%d}`, chat, s.SendText(t, "ann", chat, "deleted"))
	}
	s.SendText(t, "ann", chat, "kept")
	b.awaitPending(4)
	b.call("getUpdates", `{"limit":1}`).Want(t, 200, "kept")
}

func TestBotPolling_WaitingPollEnds(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.OpenDirect(t)
	owner := s.clientFor(t, "ann")
	for i, c := range []struct {
		cause string
		end   func(testBot)
		want  []string
	}{
		{"another poll", func(b testBot) { b.call("getUpdates", `{}`) }, []string{"409", "terminated by other getUpdates request"}},
		{"setWebhook", func(b testBot) { b.call("setWebhook", `{"url":"http://127.0.0.1:1"}`) }, []string{"409", "terminated by setWebhook request"}},
		{"a new token", func(b testBot) { owner.call("BotTokens.Rotate", `{"bot_id":%q}`, b.UserID) }, []string{"401 Unauthorized"}},
		{"deletion", func(b testBot) { owner.call("Bots.Delete", `{"bot_id":%q}`, b.UserID) }, []string{"401 Unauthorized"}},
		{"shutdown", func(testBot) { s.Close(t) }, []string{"200 OK", `"result":[]`}},
	} {
		b := s.createBot(t, cli.BotCreateCmd{Username: fmt.Sprintf("poll%d_bot", i), Owner: "ann", InsecureURLs: true})
		poll := b.holdPoll()
		c.end(b)
		wantContains(t, "the poll after "+c.cause, poll(), c.want...)
	}
}

func TestBotPolling_HasItsOwnConnectionBudget(t *testing.T) {
	t.Parallel()
	for _, proxies := range []string{"192.0.2.1", "127.0.0.1"} {
		s := startServer(t, t.TempDir(), "max_connections=12", "max_unauthenticated=12", "http.max_conns=4",
			"http.max_conns_per_ip=4", "trusted_proxies="+proxies)
		var last testBot
		var poll func() string
		for i := range 6 {
			last = s.createBot(t, cli.BotCreateCmd{Username: fmt.Sprintf("poll%d_bot", i)})
			poll = last.holdPoll()
		}
		extra := s.createBot(t, cli.BotCreateCmd{Username: "extra_bot"})
		extra.tryCall("getUpdates", `{"timeout":50}`).Want(t, 429, `"retry_after":5`)
		last.call("getUpdates", `{}`)
		poll()
		extra.holdPoll()
	}
}

func TestBotPolling_ThreeNodes(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	bot := a.createBot(t, cli.BotCreateCmd{Username: "poll_bot"})
	chat := bot.startEmptyChat("ann")
	first := bot.via(b).holdPoll()
	second := bot.via(c).holdPoll()
	wantContains(t, "the first poll", first(), "409 Conflict")
	b.makeLeader(t)
	a.SendText(t, "ann", chat, "after the election")
	wantContains(t, "the second poll", second(), "after the election")
}
