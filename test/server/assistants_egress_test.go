package server_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"kith.example/internal/demo/fakemodel"
)

// moderationWebhook starts a moderation webhook and returns its settings. The webhook gives no verdict on a text for
// which down returns true.
func moderationWebhook(t *testing.T, down func(text string) bool) []string {
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); !down(string(body)) { // A read error makes the test fail.
			fmt.Fprintf(w, `{"blocked":%v}`, strings.Contains(string(body), "poison"))
		}
	}))
	t.Cleanup(hook.Close)
	const at = "tenants.demo.review.webhook."
	return []string{at + "url=" + hook.URL, at + "insecure_http=true", at + "insecure_private_addresses=true"}
}

func TestEgress_OmitsTextDeletedWhileQueued(t *testing.T) {
	t.Parallel()
	var reviewed atomic.Bool
	model := &fakemodel.Server{Script: func(n int, w http.ResponseWriter, r *http.Request) bool {
		if n == 0 {
			streamThenStall(w, r)
		}
		return n == 0
	}}
	a := newAssistantFixture(t, model, append(moderationWebhook(t, func(text string) bool {
		reviewed.CompareAndSwap(false, strings.Contains(text, "Where is the key?"))
		return false
	}), "assistants.ask.max_streams=1")...)
	group := a.createGroup(t, "bob")
	busy := a.askUntilStreaming(t, "Hello")
	secret := a.SendText(t, "bob", group, "The key is under the mat")
	a.forward(t, "ann", group, secret, a.chat)
	question := a.SendText(t, "ann", a.chat, "Where is the key?")
	a.await(t, "the question was read", reviewed.Load)
	a.callOK(t, "bob", "Privacy.Set", `{"act":"SHOW_TO_ASSISTANT","audience":"NOBODY"}`)
	a.callOK(t, "ann", "Messages.Edit", `{"conversation_id":%s,"seq":%d,"content":{"text":{"text":"Where is the door?"}}}`, a.chat, question)
	a.callOK(t, "ann", "Assistants.Stop", `{"conversation_id":%s,"question":%d}`, a.chat, busy)
	a.awaitAnswer(t, a.chat, question)
	wantContains(t, "the model input", a.lastModelInput(), "Where is the door?", "!the key", "!under the mat")
}

func TestEgress_OmitsMessageDeletedDuringModerationOutage(t *testing.T) {
	t.Parallel()
	var asked, deleted atomic.Bool
	a := newAssistantFixture(t, fakemodel.New(), moderationWebhook(t, func(text string) bool {
		if !strings.Contains(text, "I bring") {
			return false
		}
		asked.Store(true)
		return !deleted.Load()
	})...)
	group := a.createGroup(t, "bob")
	secret := a.SendText(t, "bob", group, "The key is under the mat")
	a.SendText(t, "ann", group, "I bring paddles")
	a.grant(t, group)
	question := a.SendText(t, "ann", a.chat, "What is new?")
	a.await(t, "the messages were read", asked.Load)
	a.callOK(t, "bob", "Messages.Revoke", `{"conversation_id":%s,"seq":%d}`, group, secret)
	deleted.Store(true)
	a.awaitAnswer(t, a.chat, question)
	wantContains(t, "the model input", a.lastModelInput(), "paddles", "!under the mat")
}

func TestEgress_ModerationRetryOmitsWithdrawnText(t *testing.T) {
	t.Parallel()
	var asked atomic.Bool
	a := newAssistantFixture(t, fakemodel.New(), moderationWebhook(t, func(text string) bool {
		asked.Store(true)
		return strings.Contains(text, "under the mat")
	})...)
	group := a.createGroup(t, "bob")
	a.forward(t, "ann", group, a.SendText(t, "bob", group, "The key is under the mat"), a.chat)
	question := a.SendText(t, "ann", a.chat, "Where is it?")
	a.await(t, "the reviewer was asked", asked.Load)
	a.callOK(t, "bob", "Privacy.Set", `{"act":"SHOW_TO_ASSISTANT","audience":"NOBODY"}`)
	if got := a.awaitAnswer(t, a.chat, question); got.Label.Ending != "COMPLETE" {
		t.Errorf("answer = %+v, want one to the question alone", got)
	}
}

func TestEgress_ProviderChangeEndsConsent(t *testing.T) {
	t.Parallel()
	model := &fakemodel.Server{Script: func(n int, w http.ResponseWriter, r *http.Request) bool {
		if n == 0 {
			streamThenStall(w, r)
		}
		return n == 0
	}}
	const translator = "tenants.demo.translator.url=http://127.0.0.1:1"
	a := newAssistantFixture(t, model, "assistants.ask.provider=First Ltd", translator)
	a.consent(t, "ann", "translation")
	given := func() int { return strings.Count(a.callOK(t, "ann", "Consents.List", `{}`), `"given"`) }
	a.grant(t, a.createGroup(t))
	open := a.askUntilStreaming(t, "Hello")
	a.Close(t)
	a.testServer = startServer(t, a.dir, append(a.settings, "assistants.ask.provider=Second Ltd")...)
	a.ask(t, "Hello?") // The new question also restarts the unfinished answer.
	if got := a.awaitAnswer(t, a.chat, open); given() != 1 || len(model.Requests()) != 1 || got.Label.Ending != "NO_CONSENT" {
		t.Errorf("%d consents hold, %d requests have left, and the open answer is %+v; want only that to translation, 1 and NO_CONSENT",
			given(), len(model.Requests()), got)
	}
	a.consent(t, "ann", "assistants")
	wantContains(t, "the answer", a.ask(t, "repeat: fine").Text, "fine")
	wantContains(t, "the grants", a.callOK(t, "ann", "Assistants.Grants", `{}`), "!CONVERSATION")
	wantContains(t, "the ledger", a.callOK(t, "ann", "Consents.History", `{"purpose":"assistants"}`), "First Ltd", "Second Ltd")
}

func TestEgress_IncludesTribeCommentsDatesAndLinks(t *testing.T) {
	t.Parallel()
	w := newAIFixture(t, fakemodel.New())
	tribe := w.createHarbourTribe()
	day := time.Now().AddDate(0, 0, 30).Format(time.DateOnly)
	const meetup = `{"conversation_id":%s,"request_id":%q,"title":%[2]q,"starts":"%sT06:00","ends":"%[3]sT07:30","zone":"Asia/Tokyo","address":"canary pier"}`
	w.callOK("ann", "Meetups.Create", meetup, tribe, "Dawn paddle", day)
	w.callOK("ann", "Meetups.Cancel", `{"conversation_id":%s,"seq":%s}`, tribe, w.callOK("ann", "Meetups.Create", meetup, tribe, "Regatta", day).Field("seq"))
	comments := func(user, readers, text string) (post, thread string) {
		post = w.callOK(user, "Messages.Send", `{"conversation_id":%s,"readers":{"kind":%q},"content":{"text":{"text":%q}}}`, tribe, readers, text).Field("seq")
		return post, w.callOK(user, "Comments.Open", `{"conversation_id":%s,"seq":%s}`, tribe, post).Field("conversation_id")
	}
	post, thread := comments("ann", "MEMBERS", "Where shall we meet?")
	comment := w.send("bob-canary", thread, "At the north slipway")
	w.send("cat-canary", thread, "slipway canary")
	_, hidden := comments("bob-canary", "ONLY_ME", "canary")
	w.send("bob-canary", hidden, "slipway canary")
	w.callOK("ann", "Messages.Send", `{"conversation_id":%s,"content":{"post":{"link":{"url":"https://example.com/tides","title":"Tides"}}}}`, tribe)
	w.grant(`"scope":"CONVERSATION","conversation_id":%s`, tribe)

	a := &assistantFixture{testServer: w.testServer, model: w.model}
	talk := a.createConversation(t, "ann", "Directs.Open", `{"user_id":"assistant~sage"}`)
	question := a.SendText(t, "ann", talk, "When is the paddle, and where do we meet?")
	a.awaitUses(t, 1)
	left := strings.ReplaceAll(a.lastModelInput(), `\"`, `"`)
	wantContains(t, "the model input", left, day+" 06:00", day+" 07:30", "Asia/Tokyo", `"comment_on":3`,
		"north slipway", "https://example.com/tides", "!canary")
	if _, after, _ := strings.Cut(left, "Regatta"); strings.Count(left, "cancelled") != 1 || !strings.Contains(after, "cancelled") {
		t.Errorf("the model has got %s, want the second meetup called off", left)
	}
	w.callOK("ann", "Assistants.Receipt", `{"conversation_id":%s,"seq":%d}`, talk, question+2).
		Want(t, 200, fmt.Sprintf(`{"conversation_id":%s,"seq":%s,"parent_id":%s,"post":%s}`, thread, comment, tribe, post)).Want(t, 200, `"left_out":1`)
	w.callOK("ann", "Messages.History", `{"conversation_id":%s,"around":%s,"limit":1}`, thread, comment).Want(t, 200, "north slipway")
	w.wantToolResults("search_messages slipway", `{"source":1,"dialog":1,"chat":"Harbour","from":"Bob","text":"At the north slipway","is_comment":true}`)
}
