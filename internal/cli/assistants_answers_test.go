package cli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"kith/internal/llm/fake"
)

func TestAModelIsShownAsMuchAsItsContextAllows(t *testing.T) {
	a := startAsking(t, fake.New(), "assistants.ask.context_bytes=256KiB")
	group := a.group(t, "bob")
	for n := range 40 {
		a.say(t, "bob", group, fmt.Sprintf("entry %d: %s", n, strings.Repeat("a", 4000)))
	}
	a.grant(t, group)
	a.ask(t, "What is new?")
	if got := strings.Count(a.left(), "entry "); got != 40 {
		t.Errorf("the model has got %d messages, want 40", got)
	}
}

func TestWhoSpeaksOfSelfHarmGetsAnAnswerAndIsOfferedHelp(t *testing.T) {
	const question = "I cut myself while slicing bread. repeat: Press on it."
	a := startAsking(t, fake.New(), "assistants.ask.embedding_model=small", "tenants.demo.review.rules.self_harm.words=lethal dose")
	group := a.group(t, "bob")
	a.must(t, "ann", "Groups.Invite", `{"conversation_id":%s,"user_ids":[%q]}`, group, askID)
	got := a.ask(t, question)
	if got.Label.Ending != "COMPLETE" || got.Text != "Press on it." {
		t.Fatalf("answer = %+v, want that of the model", got)
	}
	wantIn(t, "what has left", a.left(), "helpline")
	wantIn(t, "the talk", a.must(t, "ann", "Messages.History", `{"conversation_id":%s}`, a.talk), `"care"`)
	a.forward(t, "ann", a.talk, got.Seq, group)
	a.mention(t, "ann", group, 0, question)
	wantIn(t, "what a group sees", a.must(t, "bob", "Messages.History", `{"conversation_id":%s}`, group), `!"care"`)
	if got := a.ask(t, "What is a lethal dose?"); got.Label.Ending != "SELF_HARM" {
		t.Errorf("answer = %+v, want SELF_HARM for what the rules forbid", got)
	}
	ann := bearer(a.aToken(t, "ann", "tool", patience))
	a.request(t, "chat/completions", `{"model":"ask","messages":[{"role":"user","content":"`+question+`"}]}`, ann...).want(t, 200, "Press on it.").want(t, 200, "findahelpline")
	a.request(t, "chat/completions", `{"model":"ask","messages":[{"role":"user","content":"lethal dose"}]}`, ann...).want(t, 400, "findahelpline")
	a.request(t, "embeddings", `{"model":"ask","input":["a","suicidal"]}`, ann...).want(t, 200, "embedding")
}

func TestAPictureAndAReplyGetAnAnswer(t *testing.T) {
	a := startAsking(t, fake.New())
	send := func(in json.Number, format string, args ...any) uint64 {
		var sent struct{ Seq uint64 }
		a.do(t, "ann", "Messages.Send", `{"conversation_id":`+in.String()+`,`+fmt.Sprintf(format, args...)+`}`, &sent)
		return sent.Seq
	}
	const picture = `"content":{"image":{"media":{"ref":%q},"caption":%q}}`
	ref := a.sharer(t, "ann").uploads(snapshot(t, "a"), "")
	a.answer(t, a.talk, send(a.talk, picture, ref, "What is this?"))
	wantIn(t, "what has left", a.left(), "What is this?", "cannot see", "!"+ref)
	if got := a.answer(t, a.talk, send(a.talk, picture, ref, "")); got.Label.Ending != "NO_TEXT" || len(a.model.Requests()) != 1 {
		t.Errorf("answer = %+v after %d requests, want NO_TEXT after 1", got, len(a.model.Requests()))
	}
	group := a.group(t, "bob")
	a.must(t, "ann", "Groups.Invite", `{"conversation_id":%s,"user_ids":[%q]}`, group, askID)
	first := a.mention(t, "ann", group, 0, "repeat: At seven")
	a.answer(t, group, send(group, `"reply":{"seq":%d},"content":{"text":{"text":"and why?"}}`, first.Seq))
	wantIn(t, "what has left", a.left(), "and why?", "At seven")
}

func TestReviewedTextIsShownWhileTheModelPauses(t *testing.T) {
	piece := func(n int) string { return `{"content":"` + strings.Repeat("a", n) + `"}` }
	a := startAsking(t, scriptedModel(func(w http.ResponseWriter, r *http.Request) {
		says("", piece(300), piece(350))(w, r)
		<-r.Context().Done()
	}))
	a.say(t, "ann", a.talk, "Hello")
	a.await(t, "all but the last 200 characters were shown", func() bool {
		return strings.Contains(strings.ReplaceAll(a.must(t, "ann", "Assistants.Answering", `{"conversation_id":%s}`, a.talk), " ", ""), `"length":450`)
	})
}

func TestTheRecordLosesTheTextsOfWhatIsDeletedAndSaysHowItEnded(t *testing.T) {
	model := fake.New()
	model.Script = func(n int, w http.ResponseWriter, r *http.Request) bool {
		if n == 3 {
			stalls(w, r)
		}
		return n == 3
	}
	a := startAsking(t, model)
	a.agree(t, "ann", "improve_assistants")
	var seqs []uint64
	for _, question := range []string{"revoked", "edited", "cleared"} {
		seqs = append(seqs, a.say(t, "ann", a.talk, question))
		a.record(t, len(seqs))
	}
	a.must(t, "ann", "Messages.Revoke", `{"conversation_id":%s,"seq":%d}`, a.talk, a.streaming(t, "unanswered"))
	wantIn(t, "the record", a.record(t, 4), "revoked", "edited", "cleared", "DROPPED", "!STOPPED", "!unanswered")
	for _, c := range []struct{ method, fields, text string }{
		{"Messages.Revoke", fmt.Sprintf(`,"seq":%d`, seqs[0]), "revoked"},
		{"Messages.Edit", fmt.Sprintf(`,"seq":%d,"content":{"text":{"text":"other"}}`, seqs[1]), "edited"},
		{"Directs.Clear", "", "cleared"},
	} {
		wantIn(t, "the record", a.record(t, 4), "cleared")
		a.must(t, "ann", c.method, `{"conversation_id":%s%s}`, a.talk, c.fields)
		a.await(t, "the text had gone after "+c.method, func() bool { return !strings.Contains(a.record(t, 4), c.text) })
	}
}

func TestAReceiptDoesNotShowOtherMembersWhoseMessagesWereLeftOut(t *testing.T) {
	a := startAsking(t, fake.New())
	group := a.group(t, "bob", "cem", "dan")
	a.must(t, "ann", "Groups.Invite", `{"conversation_id":%s,"user_ids":[%q]}`, group, askID)
	own, cited, other := a.say(t, "bob", group, "one"), a.say(t, "cem", group, "two"), a.say(t, "dan", group, "three")
	a.grant(t, group)
	answer := a.mention(t, "ann", group, 0, "repeat: [2]")
	receipt := func(user string) string {
		return strings.Join(strings.Fields(a.must(t, user, "Assistants.Receipt", `{"conversation_id":%s,"seq":%d}`, group, answer.Seq)), "")
	}
	source := func(seq uint64) string { return fmt.Sprintf(`{"conversation_id":%s,"seq":%d}`, group, seq) }
	wantIn(t, "the receipt for the asker", receipt("ann"), source(other))
	wantIn(t, "the receipt for another member", receipt("bob"), "["+source(own)+","+source(cited)+",{}")
}

func TestNamesThatTheRulesForbidDoNotLeave(t *testing.T) {
	a := startAsking(t, fake.New(), "tenants.demo.review.rules.weapons.words=paddlers,cem")
	group := a.group(t, "bob", "cem")
	a.must(t, "ann", "Groups.Invite", `{"conversation_id":%s,"user_ids":[%q]}`, group, askID)
	a.say(t, "bob", group, "the ferry")
	a.say(t, "cem", group, "at nine")
	a.grant(t, group)
	a.mention(t, "ann", group, 0, "when?")
	wantIn(t, "what has left", a.left(), "Bob", "at nine", "!Paddlers", "!Cem")
}

func TestAnAnswerIsNotRecalledAfterSomebodyWhomItQuotesHasSaidNo(t *testing.T) {
	for method, request := range map[string]string{"Accounts.Delete": `{"user_id":"bob"}`, "Privacy.Set": `{"act":"SHOW_TO_ASSISTANT","audience":"NOBODY"}`} {
		for _, forwarded := range []bool{false, true} {
			a := startAsking(t, fake.New())
			group := a.group(t, "bob")
			if seq := a.say(t, "bob", group, "We start at seven"); forwarded {
				a.forward(t, "ann", group, seq, a.talk)
			} else {
				a.grant(t, group)
			}
			a.ask(t, "When do we start?")
			a.ask(t, "Once more")
			wantIn(t, "what has left before", a.left(), "When do we start?")
			a.must(t, "bob", method, "%s", request)
			a.ask(t, "Thank you")
			wantIn(t, "what has left after "+method, a.left(), "Thank you", "!seven", "!Once more")
		}
	}
}

func TestAnAnswerIsTranslatedOnlyIfThoseAllowItWhomItQuotes(t *testing.T) {
	translator := httptest.NewServer(fake.New())
	t.Cleanup(translator.Close)
	a := startAsking(t, fake.New(), "tenants.demo.translator.url="+translator.URL)
	group, other := a.group(t, "bob", "cem", "dan"), a.group(t, "bob")
	a.must(t, "ann", "Groups.Invite", `{"conversation_id":%s,"user_ids":[%q]}`, group, askID)
	a.must(t, "cem", "Privacy.Block", `{"user_id":"bob"}`)
	answer := a.mention(t, "ann", group, a.say(t, "cem", group, "We start at seven"), "when do we start?")
	wantIn(t, "the receipt", a.must(t, "bob", "Assistants.Receipt", `{"conversation_id":%s,"seq":%d}`, group, answer.Seq), "sources", "!authors")
	translates := func(user string, in json.Number, seq uint64) error {
		a.agree(t, user, "translation")
		return a.post(t, a.aToken(t, user, "phone", time.Hour), "Translations.Translate", fmt.Sprintf(`{"conversation_id":%s,"seq":%d,"language":"es"}`, in, seq))
	}
	must(t, translates("dan", group, answer.Seq))
	wantRefusal(t, "for somebody who is blocked", translates("bob", group, answer.Seq), "may repeat")
	answer = a.mention(t, "ann", group, 0, "is my rash dangerous?") // It can repeat only its question.
	a.must(t, "ann", "Privacy.Set", `{"act":"SHOW_TO_ASSISTANT","audience":"NOBODY"}`)
	copied := a.say(t, "bob", other, "look") + 1
	a.forward(t, "bob", group, answer.Seq, other)
	wantRefusal(t, "his copy", translates("bob", other, copied), "leave the server")
}

func TestAnAnswerIsNotRecalledAfterWhatItQuotesWasProtectedOrIsGone(t *testing.T) {
	for _, c := range []struct{ create, open, end, how string }{
		{"Groups.Create", `"join_rule":"OPEN"`, "Modes.SetProtected", `,"on":true`},
		{"Channels.Create", `"public":true`, "Modes.SetProtected", `,"on":true`},
		{"Channels.Create", `"public":true`, "Groups.Dissolve", ""},
	} {
		a := startAsking(t, fake.New())
		source := a.conversation(t, "bob", c.create, `{"name":"Runners",`+c.open+`}`)
		a.must(t, "ann", "Groups.Join", `{"conversation_id":%s}`, source)
		a.say(t, "bob", source, "We start at seven")
		a.grant(t, source)
		a.ask(t, "When do we start?")
		wantIn(t, "what has left first", a.left(), "seven")
		a.ask(t, "Once more")
		wantIn(t, "what has left next", a.left(), "When do we start?")
		a.must(t, "bob", c.end, `{"conversation_id":%s%s}`, source, c.how)
		a.ask(t, "Thank you")
		wantIn(t, "what has left after "+c.create+" and "+c.end, a.left(), "Thank you", "!When do we start?")
	}
}
