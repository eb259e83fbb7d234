package server_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"kith.example/internal/demo/fakemodel"
	"kith.example/internal/server/servertest"
)

func TestAssistants_FillModelContext(t *testing.T) {
	t.Parallel()
	a := newAssistantFixture(t, fakemodel.New(), "assistants.ask.context_bytes=256KiB")
	group := a.createGroup(t, "bob")
	for n := range 40 {
		a.SendText(t, "bob", group, fmt.Sprintf("entry %d: %s", n, strings.Repeat("a", 4000)))
	}
	a.grant(t, group)
	a.ask(t, "What is new?")
	if got := strings.Count(a.lastModelInput(), "entry "); got != 40 {
		t.Errorf("the model has got %d messages, want 40", got)
	}
}

func TestAssistants_OfferHelpOnSelfHarm(t *testing.T) {
	t.Parallel()
	const question = "I cut myself while slicing bread. repeat: Press on it."
	a := newAssistantFixture(t, fakemodel.New(), "assistants.ask.embedding_model=small", "tenants.demo.review.rules.self_harm.words=lethal dose")
	group := a.createGroup(t, "bob")
	a.callOK(t, "ann", "Groups.Invite", `{"conversation_id":%s,"user_ids":[%q]}`, group, assistantID)
	got := a.ask(t, question)
	if got.Label.Ending != "COMPLETE" || got.Text != "Press on it." {
		t.Fatalf("answer = %+v, want that of the model", got)
	}
	wantContains(t, "the model input", a.lastModelInput(), "helpline")
	wantContains(t, "the talk", a.callOK(t, "ann", "Messages.History", `{"conversation_id":%s}`, a.chat), `"care"`)
	a.forward(t, "ann", a.chat, got.Seq, group)
	a.mention(t, "ann", group, 0, question)
	wantContains(t, "what a group sees", a.callOK(t, "bob", "Messages.History", `{"conversation_id":%s}`, group), `!"care"`)
	if got := a.ask(t, "What is a lethal dose?"); got.Label.Ending != "SELF_HARM" {
		t.Errorf("answer = %+v, want SELF_HARM for what the rules forbid", got)
	}
	ann := bearer(a.DeviceToken(t, "ann", "tool", servertest.Timeout))
	a.Post(t, "chat/completions", `{"model":"ask","messages":[{"role":"user","content":"`+question+`"}]}`, ann...).
		Want(t, 200, "Press on it.").Want(t, 200, "findahelpline")
	a.Post(t, "chat/completions", `{"model":"ask","messages":[{"role":"user","content":"lethal dose"}]}`, ann...).Want(t, 400, "findahelpline")
	a.Post(t, "embeddings", `{"model":"ask","input":["a","suicidal"]}`, ann...).Want(t, 200, "embedding")
}

func TestAssistants_AnswerImagesAndReplies(t *testing.T) {
	t.Parallel()
	a := newAssistantFixture(t, fakemodel.New())
	send := func(in json.Number, format string, args ...any) uint64 {
		var sent struct{ Seq uint64 }
		a.MustCall(t, "ann", "Messages.Send", `{"conversation_id":`+in.String()+`,`+fmt.Sprintf(format, args...)+`}`, &sent)
		return sent.Seq
	}
	const imageContent = `"content":{"image":{"media":{"ref":%q},"caption":%q}}`
	ref := a.clientFor(t, "ann").upload(jpegWithMetadata(t, "a"), "")
	a.awaitAnswer(t, a.chat, send(a.chat, imageContent, ref, "What is this?"))
	wantContains(t, "the model input", a.lastModelInput(), "What is this?", "cannot see", "!"+ref)
	if got := a.awaitAnswer(t, a.chat, send(a.chat, imageContent, ref, "")); got.Label.Ending != "NO_TEXT" || len(a.model.Requests()) != 1 {
		t.Errorf("answer = %+v after %d requests, want NO_TEXT after 1", got, len(a.model.Requests()))
	}
	group := a.createGroup(t, "bob")
	a.callOK(t, "ann", "Groups.Invite", `{"conversation_id":%s,"user_ids":[%q]}`, group, assistantID)
	first := a.mention(t, "ann", group, 0, "repeat: At seven")
	a.awaitAnswer(t, group, send(group, `"reply":{"seq":%d},"content":{"text":{"text":"and why?"}}`, first.Seq))
	wantContains(t, "the model input", a.lastModelInput(), "and why?", "At seven")
}

func TestAssistants_ShowModeratedTextWhileModelPauses(t *testing.T) {
	t.Parallel()
	piece := func(n int) string { return `{"content":"` + strings.Repeat("a", n) + `"}` }
	a := newAssistantFixture(t, scriptedModel(func(w http.ResponseWriter, r *http.Request) {
		streamDeltas("", piece(300), piece(350))(w, r)
		<-r.Context().Done()
	}))
	a.SendText(t, "ann", a.chat, "Hello")
	a.await(t, "all but the last 200 characters were shown", func() bool {
		return strings.Contains(strings.ReplaceAll(a.callOK(t, "ann", "Assistants.OpenAnswers", `{"conversation_id":%s}`, a.chat), " ", ""), `"length":450`)
	})
}

func TestAssistants_UsageLogDropsDeletedTexts(t *testing.T) {
	t.Parallel()
	model := fakemodel.New()
	model.Script = func(n int, w http.ResponseWriter, r *http.Request) bool {
		if n == 3 {
			streamThenStall(w, r)
		}
		return n == 3
	}
	a := newAssistantFixture(t, model)
	a.consent(t, "ann", "improve_assistants")
	var seqs []uint64
	for _, question := range []string{"revoked", "edited", "cleared"} {
		seqs = append(seqs, a.SendText(t, "ann", a.chat, question))
		a.awaitUses(t, len(seqs))
	}
	a.callOK(t, "ann", "Messages.Revoke", `{"conversation_id":%s,"seq":%d}`, a.chat, a.askUntilStreaming(t, "unanswered"))
	wantContains(t, "the record", a.awaitUses(t, 4), "revoked", "edited", "cleared", "DROPPED", "!STOPPED", "!unanswered")
	for _, c := range []struct{ method, fields, text string }{
		{"Messages.Revoke", fmt.Sprintf(`,"seq":%d`, seqs[0]), "revoked"},
		{"Messages.Edit", fmt.Sprintf(`,"seq":%d,"content":{"text":{"text":"other"}}`, seqs[1]), "edited"},
		{"Directs.Clear", "", "cleared"},
	} {
		wantContains(t, "the record", a.awaitUses(t, 4), "cleared")
		a.callOK(t, "ann", c.method, `{"conversation_id":%s%s}`, a.chat, c.fields)
		a.await(t, "the text had gone after "+c.method, func() bool { return !strings.Contains(a.awaitUses(t, 4), c.text) })
	}
}

func TestAssistants_ReceiptHidesOmittedAuthors(t *testing.T) {
	t.Parallel()
	a := newAssistantFixture(t, fakemodel.New())
	group := a.createGroup(t, "bob", "cem", "dan")
	a.callOK(t, "ann", "Groups.Invite", `{"conversation_id":%s,"user_ids":[%q]}`, group, assistantID)
	own := a.SendText(t, "bob", group, "one")
	cited := a.SendText(t, "cem", group, "two")
	other := a.SendText(t, "dan", group, "three")
	a.grant(t, group)
	answer := a.mention(t, "ann", group, 0, "repeat: [2]")
	receipt := func(user string) string {
		return strings.Join(strings.Fields(a.callOK(t, user, "Assistants.Receipt", `{"conversation_id":%s,"seq":%d}`, group, answer.Seq)), "")
	}
	source := func(seq uint64) string { return fmt.Sprintf(`{"conversation_id":%s,"seq":%d}`, group, seq) }
	wantContains(t, "the receipt for the asker", receipt("ann"), source(other))
	wantContains(t, "the receipt for another member", receipt("bob"), "["+source(own)+","+source(cited)+",{}")
}

func TestAssistants_OmitForbiddenNames(t *testing.T) {
	t.Parallel()
	a := newAssistantFixture(t, fakemodel.New(), "tenants.demo.review.rules.weapons.words=paddlers,cem")
	group := a.createGroup(t, "bob", "cem")
	a.callOK(t, "ann", "Groups.Invite", `{"conversation_id":%s,"user_ids":[%q]}`, group, assistantID)
	a.SendText(t, "bob", group, "the ferry")
	a.SendText(t, "cem", group, "at nine")
	a.grant(t, group)
	a.mention(t, "ann", group, 0, "when?")
	wantContains(t, "the model input", a.lastModelInput(), "Bob", "at nine", "!Paddlers", "!Cem")
}

func TestAssistants_ForgetAnswerAfterQuotedUserOptsOut(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	for method, request := range map[string]string{"Accounts.Delete": `{"user_id":"bob"}`, "Privacy.Set": `{"act":"SHOW_TO_ASSISTANT","audience":"NOBODY"}`} {
		for _, forwarded := range []bool{false, true} {
			a := newAssistantFixture(t, fakemodel.New())
			group := a.createGroup(t, "bob")
			if seq := a.SendText(t, "bob", group, "We start at seven"); forwarded {
				a.forward(t, "ann", group, seq, a.chat)
			} else {
				a.grant(t, group)
			}
			a.ask(t, "When do we start?")
			a.ask(t, "Once more")
			wantContains(t, "the model input before", a.lastModelInput(), "When do we start?")
			a.callOK(t, "bob", method, "%s", request)
			a.ask(t, "Thank you")
			wantContains(t, "the model input after "+method, a.lastModelInput(), "Thank you", "!seven", "!Once more")
		}
	}
}

func TestAssistants_TranslationNeedsQuotedUsersPermission(t *testing.T) {
	t.Parallel()
	translator := httptest.NewServer(fakemodel.New())
	t.Cleanup(translator.Close)
	a := newAssistantFixture(t, fakemodel.New(), "tenants.demo.translator.url="+translator.URL)
	group, other := a.createGroup(t, "bob", "cem", "dan"), a.createGroup(t, "bob")
	a.callOK(t, "ann", "Groups.Invite", `{"conversation_id":%s,"user_ids":[%q]}`, group, assistantID)
	a.callOK(t, "cem", "Privacy.Block", `{"user_id":"bob"}`)
	answer := a.mention(t, "ann", group, a.SendText(t, "cem", group, "We start at seven"), "when do we start?")
	wantContains(t, "the receipt", a.callOK(t, "bob", "Assistants.Receipt", `{"conversation_id":%s,"seq":%d}`, group, answer.Seq), "sources", "!authors")
	translates := func(user string, in json.Number, seq uint64) error {
		a.consent(t, user, "translation")
		return a.callWithToken(t, a.DeviceToken(t, user, "phone", time.Hour), "Translations.Translate",
			fmt.Sprintf(`{"conversation_id":%s,"seq":%d,"language":"es"}`, in, seq))
	}
	must(t, translates("dan", group, answer.Seq))
	servertest.WantError(t, "for somebody who is blocked", translates("bob", group, answer.Seq), "may quote")
	answer = a.mention(t, "ann", group, 0, "is my rash dangerous?") // This answer can quote only ann's question.
	a.callOK(t, "ann", "Privacy.Set", `{"act":"SHOW_TO_ASSISTANT","audience":"NOBODY"}`)
	copied := a.SendText(t, "bob", other, "look") + 1
	a.forward(t, "bob", group, answer.Seq, other)
	servertest.WantError(t, "his copy", translates("bob", other, copied), "sent to AI or translation services")
}

func TestAssistants_ForgetAnswerAfterSourceIsProtectedOrGone(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	for _, c := range []struct{ create, open, end, how string }{
		{"Groups.Create", `"join_rule":"OPEN"`, "Modes.SetProtected", `,"on":true`},
		{"Channels.Create", `"public":true`, "Modes.SetProtected", `,"on":true`},
		{"Channels.Create", `"public":true`, "Groups.Dissolve", ""},
	} {
		a := newAssistantFixture(t, fakemodel.New())
		source := a.createConversation(t, "bob", c.create, `{"name":"Runners",`+c.open+`}`)
		a.callOK(t, "ann", "Groups.Join", `{"conversation_id":%s}`, source)
		a.SendText(t, "bob", source, "We start at seven")
		a.grant(t, source)
		a.ask(t, "When do we start?")
		wantContains(t, "the model input first", a.lastModelInput(), "seven")
		a.ask(t, "Once more")
		wantContains(t, "the model input next", a.lastModelInput(), "When do we start?")
		a.callOK(t, "bob", c.end, `{"conversation_id":%s%s}`, source, c.how)
		a.ask(t, "Thank you")
		wantContains(t, "the model input after "+c.create+" and "+c.end, a.lastModelInput(), "Thank you", "!When do we start?")
	}
}
