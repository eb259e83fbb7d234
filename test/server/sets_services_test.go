package server_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/gateway/adminapi"
	"kith.example/internal/server/servertest"
)

// twoSets holds two one-node replica sets. Ann belongs to home.
type twoSets struct{ home, away *testServer }

func TestSetsServices_WorkAcrossSets(t *testing.T) {
	t.Parallel()
	a, b := startTwoSets(t, "tenants.demo.push.insecure_endpoints=true", "tenants.demo.push.wait=1ms")
	s := twoSets{a, b}
	if !a.ownsUser("ann") {
		s = twoSets{b, a}
	}
	t.Run("export", s.testExport)
	t.Run("inline bot", s.testInlineBot)
	t.Run("bot webhook", s.testBotWebhook)
	t.Run("call", s.testCall)
	t.Run("case", s.testCase)
	t.Run("push", s.testPush)
	t.Run("console", s.testConsole)
}

func (s *testServer) ownsUser(id string) bool {
	return s.Host.Owns(entity.User(s.Tenants.Named("").Number, id))
}

// openOwnDirect opens a direct chat in the node's replica set, between user and a new user.
func (s *testServer) openOwnDirect(t *testing.T, user string) (chat json.Number, peer string) {
	t.Helper()
	for i := 0; ; i++ {
		var opened struct {
			ID uint64 `json:"conversation_id"`
		}
		peer = fmt.Sprint("peer", i)
		s.MustCall(t, user, "Directs.Open", fmt.Sprintf(`{"user_id":%q}`, peer), &opened)
		if s.Host.Owns(entity.Conversation(s.Tenants.Named("").Number, opened.ID)) {
			return json.Number(fmt.Sprint(opened.ID)), peer
		}
	}
}

func (s twoSets) testInlineBot(t *testing.T) {
	c := newInlineChat(t, s.home)
	for _, nodes := range [][2]*testServer{{s.home, s.away}, {s.away, s.home}} {
		c.node = nodes[0]
		c.bot = c.bot.via(nodes[1])
		id, wait := c.query("otters")
		c.bot.call("answerInlineQuery", `{"inline_query_id":%q,"results":[
			{"type":"article","id":"1","title":"Otters float","input_message_content":{"message_text":"Yes"}}]}`, id)
		wantContains(t, "page", wait().Text, "Otters float")
	}
}

func (s twoSets) testBotWebhook(t *testing.T) {
	bot, endpoint, chat := s.home.createWebhookBot(t, "hook_bot")
	for _, text := range []string{"first", "second"} {
		s.away.SendText(t, "ann", chat, text)
		endpoint.next(text).respond(200, "")
	}
	bot.awaitPending(0)
	if n := len(endpoint.deliveries); n > 0 {
		t.Errorf("the webhook received %d duplicates", n)
	}
}

func (s twoSets) testCall(t *testing.T) {
	call := s.home.joinCall(t, s.home.OpenDirect(t), "ann", "bob")
	s.away.wantRelays(t, 0, s.away.relayAccess(t, "ann", call), s.home.relayAccess(t, "bob", call))
	s.home.MustCall(t, "ann", "Calls.Leave", call, &struct{}{})
}

func (s twoSets) testCase(t *testing.T) {
	s.away.openLegalCase(t)
	for _, node := range []*testServer{s.home, s.away} {
		node.openConsole(t).await("/admin/overview", "Cases need review")
	}
}

func (s twoSets) testExport(t *testing.T) {
	for _, node := range []*testServer{s.home, s.away} {
		chat, _ := node.openOwnDirect(t, "ann")
		node.SendText(t, "ann", chat, "stored on "+node.Host.Name())
		node.AwaitSettled()
	}
	s.away.MustCall(t, "ann", "Accounts.Export", `{}`, &struct{}{})
	_, file := s.away.downloadExport(t, "ann")
	wantContains(t, "export", unzip(t, file), "stored on a", "stored on b")
}

func (s twoSets) testPush(t *testing.T) {
	pushed := make(chan struct{}, 100)
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		pushed <- struct{}{}
		w.WriteHeader(http.StatusCreated)
	}))
	defer provider.Close()
	user := s.home.userIn(t, s.home.Host.Owned().First, "eve")
	chat, peer := s.away.openOwnDirect(t, user)
	s.away.AwaitSettled()
	publishAddress(t, s.away, user, "")
	s.away.MustCall(t, user, "Consents.Give", `{"purpose":"push","version":1}`, &struct{}{})
	s.away.MustCall(t, user, "Push.Register", `{"address":{"provider":"WEB_PUSH","token":"`+provider.URL+`","auth":"BTBZMqHH6r4Tts7J_aSIgg",
		"p256dh":"BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"}}`, &struct{}{})
	servertest.Eventually(t, "push starts in the other set", func() bool { return len(s.away.Host.Leading().TenantState().Started) > 0 })

	s.away.SendText(t, peer, chat, "Lunch?")
	servertest.Receive(t, pushed)
	s.away.clientFor(t, peer).call("Mailbox.Send", `{"envelopes":[{"user_id":%q,"address":%[1]q,"body":"aGVsbG8=","notify":true}]}`, user)
	servertest.Receive(t, pushed)
	if home, away := s.home.metric(t, "kith_push_summaries_total", ""), s.away.metric(t, "kith_push_summaries_total", ""); home == 0 || away > 0 {
		t.Errorf("badge queries = %v in the user's set and %v in the chat's, want all in the user's", home, away)
	}
}

func (s twoSets) testConsole(t *testing.T) {
	console := s.away.openConsole(t)
	s.home.connect(t, "ann", "phone")
	console.await("/admin/users", `"online":true`)
	wantContains(t, "storage", console.request("/admin/storage", "{}"), `"counted":1,`)

	s.home.setFailingWebhook(t)
	for _, node := range []*testServer{s.home, s.away} {
		chat, _ := node.openOwnDirect(t, "ann")
		var tail adminapi.TailResult
		console.request("/admin/live", "{}", &tail)
		cursor, err := json.Marshal(tail.After)
		must(t, err)
		node.SendText(t, "ann", chat, "hello")
		if live := console.request("/admin/live", fmt.Sprintf(`{"after":%s}`, cursor)); strings.Count(live, chat.String()) != 1 {
			t.Errorf("live events = %s, want one in the chat", live)
		}
		wantContains(t, "conversation", console.request("/admin/conversation", fmt.Sprintf(`{"id":%s}`, chat)), `"ann"`)
	}
	console.await("/admin/webhooks", `"status":502`)
	servertest.Eventually(t, "the other set's backlog is shown", func() bool {
		return !strings.Contains(console.request("/admin/webhooks", "{}"), `"waiting":0`)
	})
}
