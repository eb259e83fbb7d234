package features_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/test/sim"
)

const assistant = entity.AssistantPrefix + "ask"

func (s *server) enableAssistant(profile string) {
	pol, _ := policy.Profile(profile)
	pol.Assistants = []*pb.AssistantItem{sim.Assistant("ask")}
	s.SetPolicy(pol)
}

// writeAnswer writes the first piece of an answer.
func (s *server) writeAnswer(in, question uint64, text string, ending pb.Generated_Ending) {
	s.T.Helper()
	doAsServer[*pb.BeginAnswerResponse](s, entity.Caller{Tenant: 1}, &pb.BeginAnswerRequest{ConversationId: in, Question: question})
	doAsServer[*pb.WriteAnswerResponse](s, entity.Caller{Tenant: 1}, &pb.WriteAnswerRequest{
		ConversationId: in, Question: question, Attempt: 1, Text: text, Ending: ending, Receipt: &pb.AnswerReceipt{Model: "small"},
	})
}

func mentionOf(id string) *pb.Content {
	return &pb.Content{Type: &pb.Content_Text{Text: &pb.Text{Text: "@", Entities: []*pb.TextEntity{{Type: "mention", Length: 1, Value: id}}}}}
}

// copyForVerify returns a copy of the store for Verify.
func (s *server) copyForVerify(conversation uint64) verifyFixture {
	rows := s.Rows().Clone()
	rows.Commit([]entity.Write{entity.TenantRow("acme", 1, 0), entity.RevisionRow(1_000_000, entity.CommitMeta{At: time.Now()})})
	return verifyFixture{s.T, rows, s.Registry, entity.Conversation(1, conversation)}
}

func (s *server) rowsByKey() map[string][]byte {
	all := map[string][]byte{}
	if err := s.Rows().Scan(nil, nil, false, func(key, val []byte) bool {
		all[string(key)] = val
		return true
	}); err != nil {
		s.T.Fatal(err)
	}
	return all
}

func TestAssistants_ChatIsErasedEvenIfMessagesAreKept(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	me := caller(1, ann)
	s.enableAssistant("kaliu")
	conversationID := do[*pb.OpenDirectResponse](s, me, "Directs.Open", &pb.OpenDirectRequest{UserId: assistant}).ConversationId
	for _, ending := range []pb.Generated_Ending{pb.Generated_COMPLETE, 0} {
		s.writeAnswer(conversationID, s.Send(me, conversationID, "a secret"), strings.Repeat("a secret", 2000), ending)
	}
	doAsServer[*pb.EraseAccountResponse](s, me, &pb.EraseAccountRequest{})
	for key, val := range s.rowsByKey() {
		if strings.Contains(string(val), "a secret") {
			table, _ := s.Registry.TableOf([]byte(key))
			t.Fatalf("a row of the table %s still has the talk", table)
		}
	}
}

func TestAssistants_VerifyFindsMissingAnswerRows(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	me := caller(1, ann)
	s.enableAssistant("dev")
	conversationID := do[*pb.OpenDirectResponse](s, me, "Directs.Open", &pb.OpenDirectRequest{UserId: assistant}).ConversationId
	s.writeAnswer(conversationID, s.Send(me, conversationID, "why?"), strings.Repeat("because ", 1500), pb.Generated_COMPLETE)
	if got := s.copyForVerify(conversationID).verify(); got != "" {
		t.Fatalf("Verify = %s, want nothing", got)
	}
	noticed := 0
	for key := range s.rowsByKey() {
		if table, _ := s.Registry.TableOf([]byte(key)); table == "AnswerPart" {
			r := s.copyForVerify(conversationID)
			r.rows.Commit([]entity.Write{{Key: []byte(key)}})
			if strings.Contains(r.verify(), "answer") {
				noticed++
			}
		}
	}
	if noticed != 2 {
		t.Errorf("Verify notices %d missing parts, want the two that precede another", noticed)
	}
}

func TestAssistants_PendingAnswersAreLimitedAndExpire(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	owner := caller(1, ann)
	s.enableAssistant("dev")
	team := s.CreateGroup(owner)
	do[*pb.InviteResponse](s, owner, "Groups.Invite", &pb.InviteRequest{ConversationId: team, UserIds: []string{assistant}})
	do[*pb.SetAutoDeleteResponse](s, owner, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: team, Seconds: 86400})
	for i := range 32 {
		who := caller(1, fmt.Sprint("user", i/4))
		do[*pb.JoinResponse](s, who, "Groups.Join", &pb.JoinRequest{ConversationId: team})
		seq := do[*pb.SendResponse](s, who, "Messages.Send", &pb.SendRequest{ConversationId: team, Content: mentionOf(assistant)}).Seq
		s.writeAnswer(team, seq, strings.Repeat("a secret", 16<<10), 0)
	}
	_, refused := s.Try(owner, "Messages.Send", &pb.SendRequest{ConversationId: team, Content: mentionOf(assistant)})
	if refused == nil || refused.Code != entity.TooLarge {
		t.Errorf("the 33rd question gets %v, want too_large", refused)
	}
	for range 2 { // Answers that fail on the first day are kept for another day.
		if err := s.Advance(25 * time.Hour); err != nil {
			t.Fatal(err)
		}
	}
	for key, val := range s.rowsByKey() {
		if table, _ := s.Registry.TableOf([]byte(key)); strings.Contains(string(val), "a secret") || strings.Contains(table, "Answer") {
			t.Fatalf("a row of the table %s has stayed", table)
		}
	}
}

func TestAssistants_GrantsAndOpenQuestionsAreLimited(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	me := caller(1, ann)
	s.enableAssistant("dev")
	do[*pb.GiveConsentResponse](s, me, "Consents.Give", &pb.GiveConsentRequest{Purpose: "assistants", Version: 1})
	for n := uint64(1); n <= 21; n++ {
		_, refused := s.Try(me, "Assistants.Grant", &pb.GrantRequest{Assistant: assistant, Scope: pb.Grant_CONVERSATION, ConversationId: n, Seconds: 3600})
		if (refused != nil) != (n > 20) {
			t.Errorf("grant %d gets %v", n, refused)
		}
	}
	admit := func() pb.Generated_Ending {
		return doAsServer[*pb.AdmitQuestionResponse](s, me, &pb.AdmitQuestionRequest{Assistant: assistant}).Refusal
	}
	for n := 1; n <= 17; n++ {
		if got := admit(); (got == pb.Generated_BUSY) != (n > 16) {
			t.Errorf("question %d gets %v", n, got)
		}
	}
	if err := s.Advance(32 * time.Minute); err != nil {
		t.Fatal(err)
	}
	if got := admit(); got != 0 {
		t.Errorf("after the longest time of an answer, a question gets %v", got)
	}
}

func TestAssistants_GroupAnswersFollowErasurePolicy(t *testing.T) {
	t.Parallel()
	for profile, stays := range map[string]bool{"dev": false, "kaliu": true} {
		s := newServer(t)
		owner := caller(1, ann)
		asker := caller(1, "bob")
		s.enableAssistant(profile)
		team := s.CreateGroup(owner)
		do[*pb.InviteResponse](s, owner, "Groups.Invite", &pb.InviteRequest{ConversationId: team, UserIds: []string{assistant}})
		do[*pb.JoinResponse](s, asker, "Groups.Join", &pb.JoinRequest{ConversationId: team})
		ask := func(who entity.Caller) *pb.AnswerReceiptRequest {
			seq := do[*pb.SendResponse](s, who, "Messages.Send", &pb.SendRequest{ConversationId: team, Content: mentionOf(assistant)}).Seq
			doAsServer[*pb.BeginAnswerResponse](s, entity.Caller{Tenant: 1}, &pb.BeginAnswerRequest{ConversationId: team, Question: seq})
			doAsServer[*pb.WriteAnswerResponse](s, entity.Caller{Tenant: 1}, &pb.WriteAnswerRequest{
				ConversationId: team, Question: seq, Attempt: 1, Text: "Yes", Ending: pb.Generated_COMPLETE,
				Receipt: &pb.AnswerReceipt{Fields: []pb.AnswerReceipt_Field{pb.AnswerReceipt_QUESTION}},
			})
			return &pb.AnswerReceiptRequest{ConversationId: team, Seq: seq + 2}
		}
		answers := map[*pb.AnswerReceiptRequest]bool{ask(owner): true}
		for range 25 { // More answers than one step can revoke.
			answers[ask(asker)] = stays
		}
		doAsServer[*pb.EraseAccountResponse](s, asker, &pb.EraseAccountRequest{})
		for req, want := range answers {
			reply, refused := s.Try(owner, "Assistants.Receipt", req)
			if (refused == nil) != want || want && len(reply.(*pb.AnswerReceipt).Fields) == 0 {
				t.Fatalf("%s: the receipt of message %d is %v, %v; want it to stay: %v", profile, req.Seq, reply, refused, want)
			}
		}
	}
}

func TestAssistants_AnswerExpiresWithQuestion(t *testing.T) {
	t.Parallel()
	const day = 86400
	for _, c := range []struct {
		asked, answered uint32 // auto-delete setting at the time of the question and of the answer
		kept            bool
	}{{day, 0, false}, {day, 2 * day, false}, {day, day, true}, {2 * day, day, true}, {0, day, true}} {
		s := newServer(t)
		owner := caller(1, ann)
		s.enableAssistant("dev")
		team := s.CreateGroup(owner)
		do[*pb.InviteResponse](s, owner, "Groups.Invite", &pb.InviteRequest{ConversationId: team, UserIds: []string{assistant}})
		do[*pb.SetAutoDeleteResponse](s, owner, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: team, Seconds: c.asked})
		question := do[*pb.SendResponse](s, owner, "Messages.Send", &pb.SendRequest{ConversationId: team, Content: mentionOf(assistant)}).Seq
		do[*pb.SetAutoDeleteResponse](s, owner, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: team, Seconds: c.answered})
		s.writeAnswer(team, question, "your secret", pb.Generated_COMPLETE)
		kept := false
		for _, val := range s.rowsByKey() {
			kept = kept || strings.Contains(string(val), "your secret")
		}
		if kept != c.kept {
			t.Errorf("with a timer of %d s and then of %d s, the text of the answer is kept: %v, want %v", c.asked, c.answered, kept, c.kept)
		}
	}
}

func TestAssistants_DirectChatCountsAsAcquaintanceForEgress(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 2)
	reader, author := d.people[0], d.people[1]
	do[*pb.SetPrivacyResponse](d.server, author, "Privacy.Set", &pb.SetPrivacyRequest{
		Act:      pb.PrivacyAction_SHOW_TO_ASSISTANT,
		Audience: pb.Audience_ACQUAINTED,
	})
	req := &pb.OriginalRequest{ConversationId: d.tribe, Seq: d.Send(author, d.tribe, "canary")}
	leaves := func() bool {
		call, _ := d.Registry.NewInternalCall(reader, req)
		out, _ := d.Call(call)
		return out.Err == nil
	}
	chat := do[*pb.OpenDirectResponse](d.server, reader, "Directs.Open", &pb.OpenDirectRequest{UserId: author.User}).ConversationId
	d.Send(reader, chat, "hello")
	unanswered := leaves()
	d.Send(author, chat, "hi")
	if unanswered || !leaves() {
		t.Errorf("the post leaves = %v before its author has answered in a chat, and %v afterwards", unanswered, leaves())
	}
}

func TestAssistants_DoNotAnswerUsersBots(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.enableAssistant("dev")
	owner := s.SignUp("ann")
	s.CallInternal(entity.BotCaller(1, "bot~shop_bot", "ann"), "Bots.Init", &pb.InitBotRequest{
		BotId: "bot~shop_bot", Bot: &pb.Bot{OwnerId: "ann", Info: &pb.BotInfo{BotId: "bot~shop_bot", Settings: &pb.BotSettings{}}},
	})
	group := s.CreateGroup(owner)
	do[*pb.InviteResponse](s, owner, "Groups.Invite", &pb.InviteRequest{ConversationId: group, UserIds: []string{assistant, "bot~shop_bot"}})
	for want, asker := range []entity.Caller{entity.BotCaller(1, "bot~shop_bot", "ann"), owner} {
		do[*pb.SendResponse](s, asker, "Messages.Send", &pb.SendRequest{ConversationId: group, Content: mentionOf(assistant)})
		if got := s.CountRows("OpenAnswer"); got != want {
			t.Errorf("after a question by %s, %d answers are open, want %d", asker.User, got, want)
		}
	}
}
