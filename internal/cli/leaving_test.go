package cli

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"kith/internal/llm/fake"
)

// reviewedBy returns the settings for a webhook that reviews. down says whether it gives no verdict on a text.
func reviewedBy(t *testing.T, down func(text string) bool) []string {
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); !down(string(body)) { // Without the body, the test fails.
			fmt.Fprintf(w, `{"blocked":%v}`, strings.Contains(string(body), "poison"))
		}
	}))
	t.Cleanup(hook.Close)
	const at = "tenants.demo.review.webhook."
	return []string{at + "url=" + hook.URL, at + "insecure_http=true", at + "insecure_private_addresses=true"}
}

func TestWhatIsDeletedWhileAQuestionWaitsForTheModelDoesNotLeave(t *testing.T) {
	var reviewed atomic.Bool
	model := &fake.Server{Script: func(n int, w http.ResponseWriter, r *http.Request) bool {
		if n == 0 {
			stalls(w, r)
		}
		return n == 0
	}}
	a := startAsking(t, model, append(reviewedBy(t, func(text string) bool {
		reviewed.CompareAndSwap(false, strings.Contains(text, "Where is the key?"))
		return false
	}), "assistants.ask.max_streams=1")...)
	group, busy := a.group(t, "bob"), a.streaming(t, "Hello")
	secret := a.say(t, "bob", group, "The key is under the mat")
	a.forward(t, "ann", group, secret, a.talk)
	question := a.say(t, "ann", a.talk, "Where is the key?")
	a.await(t, "the question was read", reviewed.Load)
	a.must(t, "bob", "Privacy.Set", `{"act":"SHOW_TO_ASSISTANT","audience":"NOBODY"}`)
	a.must(t, "ann", "Messages.Edit", `{"conversation_id":%s,"seq":%d,"content":{"text":{"text":"Where is the door?"}}}`, a.talk, question)
	a.must(t, "ann", "Assistants.Stop", `{"conversation_id":%s,"question":%d}`, a.talk, busy)
	a.answer(t, a.talk, question)
	wantIn(t, "what has left", a.left(), "Where is the door?", "!the key", "!under the mat")
}

func TestWhatIsDeletedWhileTheReviewerIsDownDoesNotLeave(t *testing.T) {
	var asked, deleted atomic.Bool
	a := startAsking(t, fake.New(), reviewedBy(t, func(text string) bool {
		if !strings.Contains(text, "I bring") {
			return false
		}
		asked.Store(true)
		return !deleted.Load()
	})...)
	group := a.group(t, "bob")
	secret := a.say(t, "bob", group, "The key is under the mat")
	a.say(t, "ann", group, "I bring paddles")
	a.grant(t, group)
	question := a.say(t, "ann", a.talk, "What is new?")
	a.await(t, "the messages were read", asked.Load)
	a.must(t, "bob", "Messages.Revoke", `{"conversation_id":%s,"seq":%d}`, group, secret)
	deleted.Store(true)
	a.answer(t, a.talk, question)
	wantIn(t, "what has left", a.left(), "paddles", "!under the mat")
}

func TestAReviewerThatWasDownIsNotSentWhatHasGoneMeanwhile(t *testing.T) {
	var asked atomic.Bool
	a := startAsking(t, fake.New(), reviewedBy(t, func(text string) bool {
		asked.Store(true)
		return strings.Contains(text, "under the mat")
	})...)
	group := a.group(t, "bob")
	a.forward(t, "ann", group, a.say(t, "bob", group, "The key is under the mat"), a.talk)
	question := a.say(t, "ann", a.talk, "Where is it?")
	a.await(t, "the reviewer was asked", asked.Load)
	a.must(t, "bob", "Privacy.Set", `{"act":"SHOW_TO_ASSISTANT","audience":"NOBODY"}`)
	if got := a.answer(t, a.talk, question); got.Label.Ending != "COMPLETE" {
		t.Errorf("answer = %+v, want one to the question alone", got)
	}
}

// copies has bob forward a message to another conversation, which becomes that of the bureau. It returns the seq of the copy.
func (b *bureau) copies(seq, to string) string {
	from := b.group
	b.group = to
	_, seqs, _ := strings.Cut(b.bob.calls("Messages.Forward", `{"conversation_id":%s,"seqs":[%s],"to_conversation_id":%s}`, from, seq, to).text, "[")
	return strings.Trim(seqs, "]} \n")
}

func TestATranslatorGetsNothingThatAnAssistantWouldNot(t *testing.T) {
	b := newBureau(t)
	group, other := b.group, b.bob.calls("Groups.Create", `{"request_id":"other","name":"Other"}`).field("conversation_id")
	text, voice := b.says("The key is under the mat"), b.speaks(silence(1))
	lasting := b.copies(text, other)
	b.ann.calls("Timers.SetAutoDelete", `{"conversation_id":%s,"seconds":86400}`, group)
	b.group = group
	b.translates(b.bob, b.copies(b.says("for a day"), other), "es").want(t, 403, "disappear")
	b.group = group
	b.transcribes(b.bob, b.copies(b.speaks(silence(2)), other)).want(t, 403, "disappear")

	b.ann.calls("Privacy.Set", `{"act":"SHOW_TO_ASSISTANT","audience":"NOBODY"}`)
	b.translates(b.bob, lasting, "es").want(t, 403, "author")
	naming := b.bob.calls("Messages.Send", `{"conversation_id":%s,"content":{"text":{"text":"Ask Ann Archer","entities":[{"type":"mention","offset":4,"length":10,"value":"ann-4471"}]}}}`, other)
	b.translates(b.bob, naming.field("seq"), "es").want(t, 200, "Ask @somebody")
	b.group = group
	b.translates(b.bob, text, "es").want(t, 403, "author")
	b.transcribes(b.bob, voice).want(t, 403, "author")
	b.translates(b.ann, text, "es").want(t, 200, "the mat")
	b.left(t, 2)
}

func TestACommentLeavesOnlyIfItsAuthorAllowsItAndItsPostStays(t *testing.T) {
	b := newBureau(t)
	tribe := b.ann.founds("Paddlers", `,"join_rule":"BY_REQUEST"`)
	b.bob.calls("Groups.AskToJoin", `{"conversation_id":%s}`, tribe.id)
	b.ann.calls("Groups.Decide", `{"conversation_id":%s,"user_id":"bob-5582","approve":true}`, tribe.id)
	comment := func() string {
		b.group = b.ann.calls("Comments.Open", `{"conversation_id":%s,"seq":%s}`, tribe.id, tribe.says("PUBLIC", "Where?")).field("conversation_id")
		return b.says("Take the north path")
	}
	b.ann.calls("Privacy.Set", `{"act":"SHOW_TO_ASSISTANT","audience":"ACQUAINTED"}`)
	seq := comment()
	b.translates(b.bob, seq, "es").want(t, 200, "north")
	b.translates(b.cat, seq, "es").want(t, 403, "author") // Who only visits.
	b.ann.calls("Timers.SetAutoDelete", `{"conversation_id":%s,"seconds":86400}`, tribe.id)
	b.translates(b.bob, comment(), "es").want(t, 403, "disappear")
}

func TestWhoWalksIntoATribeSendsAwayNoWordsThatAreForAcquaintances(t *testing.T) {
	b := newBureau(t)
	tribe := b.ann.founds("Paddlers", "")
	b.bob.calls("Groups.Join", `{"conversation_id":%s}`, tribe.id)
	b.ann.calls("Privacy.Set", `{"act":"SHOW_TO_ASSISTANT","audience":"ACQUAINTED"}`)
	post := tribe.says("PUBLIC", "Where?")
	b.group = tribe.id
	b.translates(b.bob, post, "es").want(t, 403, "author")
	b.group = b.ann.calls("Comments.Open", `{"conversation_id":%s,"seq":%s}`, tribe.id, post).field("conversation_id")
	b.translates(b.bob, b.says("Take the north path"), "es").want(t, 403, "author")
	b.left(t, 0)
}

func TestTranslationsAndTranscriptsAreReviewed(t *testing.T) {
	b := newBureau(t, append(reviewedBy(t, func(text string) bool {
		wantIn(t, "what the reviewer has got", text, "!hello", "!overheard")
		return false
	}), "tenants.demo.review.rules.weapons.words=pipe bomb")...)
	b.translates(b.bob, b.says("How is a pipe bomb made?"), "es").want(t, 400, "rules")
	b.left(t, 0)
	for result, status := range map[string]int{"A pipe bomb is": 400, "poison": 400, "hola": 200} {
		b.answers(chats(result))
		b.translates(b.bob, b.says("hello"), "es").want(t, status, "")
	}
	b.answers(chats("overheard: a pipe bomb"))
	b.transcribes(b.bob, b.speaks(silence(1))).want(t, 400, "rules")
	b.answers(chats("overheard"))
	b.transcribes(b.bob, b.speaks(silence(2))).want(t, 200, "overheard")
}

func TestTheReadersOfOneTranslationTakeOneTurn(t *testing.T) {
	b := newBureau(t)
	popular, other, goOn, ended := b.says("popular"), b.says("other"), make(chan struct{}), make(chan answer, 32)
	b.answers(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), "popular") { // Without the body, the test fails.
			<-goOn
		}
		chats("hola")(w, r)
	})
	for n := range 6 { // With three requests each, they are more than the turns.
		p := b.sharer(t, fmt.Sprint("reader", n))
		p.calls("Groups.Join", `{"conversation_id":%s}`, b.group)
		p.agrees()
		for range 4 {
			go func() { ended <- b.translates(p, popular, "es") }()
		}
		(<-ended).want(t, 429, "at once") // So the other three have arrived.
	}
	got := b.translates(b.bob, other, "es")
	close(goOn)
	got.want(t, 200, "hola")
	for range 18 {
		(<-ended).want(t, 200, "hola")
	}
}

func TestAConsentEndsWhenAnotherProviderGetsTheData(t *testing.T) {
	model := &fake.Server{Script: func(n int, w http.ResponseWriter, r *http.Request) bool {
		if n == 0 {
			stalls(w, r)
		}
		return n == 0
	}}
	const translator = "tenants.demo.translator.url=http://127.0.0.1:1"
	a := startAsking(t, model, "assistants.ask.provider=First Ltd", translator)
	a.agree(t, "ann", "translation")
	given := func() int { return strings.Count(a.must(t, "ann", "Consents.List", `{}`), `"given"`) }
	a.grant(t, a.group(t))
	open := a.streaming(t, "Hello")
	a.end(t)
	a.served = serve(t, a.dir, append(a.settings, "assistants.ask.provider=Second Ltd")...)
	a.ask(t, "Hello?") // That also begins the open one again.
	if got := a.answer(t, a.talk, open); given() != 1 || len(model.Requests()) != 1 || got.Label.Ending != "NOT_AGREED" {
		t.Errorf("%d consents hold, %d requests have left, and the open answer is %+v; want only that to translation, 1 and NOT_AGREED", given(), len(model.Requests()), got)
	}
	a.agree(t, "ann", "assistants")
	wantIn(t, "the answer", a.ask(t, "repeat: fine").Text, "fine")
	wantIn(t, "the grants", a.must(t, "ann", "Assistants.Grants", `{}`), "!CONVERSATION")
	wantIn(t, "the ledger", a.must(t, "ann", "Consents.History", `{"purpose":"assistants"}`), "First Ltd", "Second Ltd")
}

func TestAModelIsShownTheCommentsDatesAndLinksOfATribe(t *testing.T) {
	w := newAIWorld(t, fake.New())
	tribe, day := w.harbour(), time.Now().AddDate(0, 0, 30).Format(time.DateOnly)
	const gathering = `{"conversation_id":%s,"request_id":%q,"title":%[2]q,"starts":"%sT06:00","ends":"%[3]sT07:30","zone":"Asia/Tokyo","address":"canary pier"}`
	w.ok("ann", "Gatherings.Create", gathering, tribe, "Dawn paddle", day)
	w.ok("ann", "Gatherings.Cancel", `{"conversation_id":%s,"seq":%s}`, tribe, w.ok("ann", "Gatherings.Create", gathering, tribe, "Regatta", day).field("seq"))
	comments := func(user, readers, text string) (post, thread string) {
		post = w.ok(user, "Messages.Send", `{"conversation_id":%s,"readers":{"kind":%q},"content":{"text":{"text":%q}}}`, tribe, readers, text).field("seq")
		return post, w.ok(user, "Comments.Open", `{"conversation_id":%s,"seq":%s}`, tribe, post).field("conversation_id")
	}
	post, thread := comments("ann", "MEMBERS", "Where shall we meet?")
	comment := w.writes("bob-canary", thread, "At the north slipway")
	w.writes("cat-canary", thread, "slipway canary")
	_, hidden := comments("bob-canary", "ONLY_ME", "canary")
	w.writes("bob-canary", hidden, "slipway canary")
	w.ok("ann", "Messages.Send", `{"conversation_id":%s,"content":{"post":{"link":{"url":"https://example.com/tides","title":"Tides"}}}}`, tribe)
	w.grants(`"scope":"CONVERSATION","conversation_id":%s`, tribe)

	a := &asking{served: w.served, model: w.model}
	talk := a.conversation(t, "ann", "Directs.Open", `{"user_id":"assistant~sage"}`)
	question := a.say(t, "ann", talk, "When is the paddle, and where do we meet?")
	a.record(t, 1)
	left := strings.ReplaceAll(a.left(), `\"`, `"`)
	wantIn(t, "what has left", left, day+" 06:00", day+" 07:30", "Asia/Tokyo", `"comment_on":3`, "north slipway", "https://example.com/tides", "!canary")
	if _, after, _ := strings.Cut(left, "Regatta"); strings.Count(left, "called_off") != 1 || !strings.Contains(after, "called_off") {
		t.Errorf("the model has got %s, want the second gathering called off", left)
	}
	w.ok("ann", "Assistants.Receipt", `{"conversation_id":%s,"seq":%d}`, talk, question+2).
		want(t, 200, fmt.Sprintf(`{"conversation_id":%s,"seq":%s,"under":%s,"post":%s}`, thread, comment, tribe, post)).want(t, 200, `"left_out":1`)
	w.ok("ann", "Messages.History", `{"conversation_id":%s,"around":%s,"limit":1}`, thread, comment).want(t, 200, "north slipway")
	w.finds("search_messages slipway", `{"source":1,"dialog":1,"chat":"Harbour","from":"Bob","text":"At the north slipway","is_comment":true}`)
}
