package features_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// after lets time pass, and some seconds more, so that long work can continue.
func (s *server) after(d time.Duration) {
	s.t.Helper()
	for range 10 {
		if err := s.Advance(d); err != nil {
			s.t.Fatal(err)
		}
		d = 2 * time.Second
	}
}

// texts returns the texts that a reader finds in a conversation.
func (s *server) texts(c entity.Caller, conversation uint64) (all []string) {
	s.t.Helper()
	page := do[*pb.HistoryResponse](s, c, "Messages.History", &pb.HistoryRequest{ConversationId: conversation, Limit: 100})
	for _, e := range page.Events {
		sent := &pb.MessageSent{}
		if e.Type == holeType {
			continue
		}
		if err := sent.UnmarshalVT(e.Body); err != nil {
			s.t.Fatal(err)
		}
		all = append(all, sent.Content.GetText().GetText())
	}
	return all
}

// joined creates a group with the given number of members. The first one is its owner.
func (s *server) joined(members int) (team uint64, all []entity.Caller) {
	s.t.Helper()
	for i := range members {
		all = append(all, caller(1, fmt.Sprint("member", i)))
		if i == 0 {
			team = s.openGroup(all[0])
		} else {
			do[*pb.JoinResponse](s, all[i], "Groups.Join", &pb.JoinRequest{ConversationId: team})
		}
	}
	return team, all
}

func TestChangesBetweenMessagesDoNotKeepThemFromExpiring(t *testing.T) {
	s := newServer(t)
	team, who := s.joined(1)
	do[*pb.SetAutoDeleteResponse](s, who[0], "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: team, Seconds: 3600})
	seq := s.send(who[0], team, "first")
	for i := range 1200 {
		req := &pb.ReactRequest{ConversationId: team, Seq: seq}
		if i%2 == 0 {
			req.Emoji = []string{"👍"}
		}
		do[*pb.ReactResponse](s, who[0], "Reactions.React", req)
	}
	s.send(who[0], team, "second")
	s.after(2 * time.Hour)
	if got := s.texts(who[0], team); len(got) != 0 {
		t.Errorf("after an hour, the messages are %q", got)
	}
}

// A device is away while messages are deleted automatically. When it returns, it receives
// their expiry, the other events among them, and the messages that are left.
func TestWhoWasAwayWhileMessagesExpiredRecovers(t *testing.T) {
	s := newServer(t)
	team, who := s.joined(1)
	ann, ref := who[0], entity.Conversation(1, team)
	heard := s.send(ann, team, "heard")
	do[*pb.SetAutoDeleteResponse](s, ann, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: team, Seconds: 3600})
	s.send(ann, team, "for an hour")
	s.send(ann, team, "for an hour")
	do[*pb.JoinResponse](s, caller(1, "bob"), "Groups.Join", &pb.JoinRequest{ConversationId: team})
	s.send(ann, team, "for an hour")
	s.after(2 * time.Hour)
	s.send(ann, team, "alive")

	policy, _ := entity.Profile("dev")
	if p := s.reg.Position(s.Rows(), ref, ann, &policy, 1); heard+1 < p.Floor {
		t.Errorf("a device that has received seq %d cannot recover: the floor is %d", heard, p.Floor)
	}
	for limit := 1; limit < 8; limit++ {
		var got []string
		for at, more := heard, true; more; {
			page := s.reg.Replay(s.Rows(), ref, ann, &policy, at, limit)
			if page.Err != nil || len(page.Events) > limit {
				t.Fatalf("%d events after %d: %v", len(page.Events), at, page.Err)
			}
			for _, e := range page.Events {
				if hole, ok := e.Body.(*pb.Hole); e.Seq != at+1 && (!ok || hole.From != at+1) {
					t.Errorf("%s %d comes after %d", e.Type.Name, e.Seq, at)
				}
				at = e.Seq
				got = append(got, e.Type.Name)
			}
			more = page.More
		}
		if want := "AutoDeleteChanged Hole MemberJoined Hole MessagesExpired MessageSent"; strings.Join(got, " ") != want {
			t.Errorf("in pages of %d they receive %q, want %q", limit, got, want)
		}
	}
}

func TestMessagesOfAThousandAuthorsExpire(t *testing.T) {
	s := newServer(t)
	team, who := s.joined(1200)
	s.send(who[0], team, "stays")
	do[*pb.SetAutoDeleteResponse](s, who[0], "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: team, Seconds: 36000})
	seq := uint64(1)
	// Each has read the earlier messages, so their own message counts as their marker.
	for _, c := range who {
		do[*pb.MarkReadResponse](s, c, "Receipts.MarkRead", &pb.MarkReadRequest{ConversationId: team, Seq: seq})
		seq = s.send(c, team, "hi")
	}
	s.after(11 * time.Hour)
	if got := s.texts(who[0], team); strings.Join(got, " ") != "stays" {
		t.Errorf("after their time there are %d messages: %q", len(got), got)
	}
}

func TestWhoChangesTheTimeWithoutSendingCanAlwaysChangeIt(t *testing.T) {
	s := newServer(t)
	team, who := s.joined(1)
	for i := range 100 {
		do[*pb.SetAutoDeleteResponse](s, who[0], "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: team, Seconds: uint32(i%2) * 60})
	}
	for range 50 { // Each setting leaves no row when its messages have expired.
		do[*pb.SetAutoDeleteResponse](s, who[0], "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: team, Seconds: 60})
		s.send(who[0], team, "for a minute")
		do[*pb.SetAutoDeleteResponse](s, who[0], "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: team})
		s.send(who[0], team, "stays")
		s.after(2 * time.Minute)
	}
	if got := s.texts(who[0], team); len(got) != 50 {
		t.Errorf("%d messages stay, want 50", len(got))
	}
}

func TestAsManyMessagesAsAllowedCanBeForwardedIntoALargeGroup(t *testing.T) {
	s := newServer(t)
	team, who := s.joined(400)
	other := do[*pb.CreateGroupResponse](s, who[0], "Groups.Create", &pb.CreateGroupRequest{Name: "other"}).ConversationId
	var seqs, hidden []uint64
	for i := range 300 {
		seqs = append(seqs, s.send(who[0], other, fmt.Sprint(i)))
	}
	seqs, hidden = seqs[:100], seqs[100:]
	for len(hidden) > 0 {
		do[*pb.DeleteResponse](s, who[0], "Messages.Delete", &pb.DeleteRequest{ConversationId: other, Seqs: hidden[:100]})
		hidden = hidden[100:]
	}
	do[*pb.ForwardResponse](s, who[0], "Messages.Forward", &pb.ForwardRequest{ConversationId: other, Seqs: seqs, ToConversationId: team})
	page := do[*pb.HistoryResponse](s, who[1], "Messages.History", &pb.HistoryRequest{ConversationId: team, Limit: 100})
	if len(page.Events) != 100 {
		t.Errorf("%d messages arrived, want 100", len(page.Events))
	}
}

func TestHoweverLargeMessagesAreTheirPinsCanBeListed(t *testing.T) {
	s := newServer(t)
	team, who := s.joined(1)
	for range 20 {
		content := &pb.Content{Type: &pb.Content_Custom{Custom: &pb.Custom{Type: "x", Data: strings.Repeat("x", 20<<10)}}}
		seq := do[*pb.SendResponse](s, who[0], "Messages.Send", &pb.SendRequest{ConversationId: team, Content: content}).Seq
		do[*pb.PinResponse](s, who[0], "Pins.Pin", &pb.PinRequest{ConversationId: team, Seq: seq})
	}
	pins := 0
	for before, more := uint64(0), true; more; {
		page := do[*pb.ListPinsResponse](s, who[0], "Pins.List", &pb.ListPinsRequest{ConversationId: team, Before: before})
		if page.SizeVT() > 128<<10 {
			t.Fatalf("a page has %d bytes", page.SizeVT())
		}
		pins, more = pins+len(page.Pins), page.More
		before = page.Pins[len(page.Pins)-1].Message.Seq
	}
	if pins != 20 {
		t.Errorf("the pages have %d pins, want 20", pins)
	}
}

func TestWhatWaitsToBeSentCanBeListedPageByPage(t *testing.T) {
	s := newServer(t)
	team, who := s.joined(1)
	at := time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
	for range 20 {
		content := &pb.Content{Type: &pb.Content_Custom{Custom: &pb.Custom{Type: "x", Data: strings.Repeat("x", 20<<10)}}}
		do[*pb.ScheduleResponse](s, who[0], "Timers.Schedule", &pb.ScheduleRequest{ConversationId: team, Content: content, At: at})
	}
	found := 0
	for last, more := uint64(0), true; more; {
		page := do[*pb.ScheduledResponse](s, who[0], "Timers.Scheduled", &pb.ScheduledRequest{ConversationId: team, After: last})
		if page.SizeVT() > 128<<10 {
			t.Fatalf("a page has %d bytes", page.SizeVT())
		}
		found, more = found+len(page.Messages), page.More
		last = page.Messages[len(page.Messages)-1].Id
	}
	if found != 20 {
		t.Errorf("the pages have %d messages, want 20", found)
	}
}

func TestWhoeverForwardsAMessageAgainAndAgainIsStopped(t *testing.T) {
	s := newServer(t)
	team, who := s.joined(2)
	seq := s.send(who[0], team, "again")
	forward := func(c entity.Caller, seqs ...uint64) *entity.Error {
		_, refused := s.try(c, "Messages.Forward", &pb.ForwardRequest{ConversationId: team, Seqs: seqs, ToConversationId: team})
		return refused
	}
	for range 99 {
		if refused := forward(who[0], seq); refused != nil {
			t.Fatal(refused)
		}
	}
	// Too many at once: the copies above the limit are revoked.
	if refused := forward(who[0], seq, seq, seq); refused != nil {
		t.Fatal(refused)
	}
	if refused := forward(who[0], seq); refused == nil || refused.Code != entity.TooLarge {
		t.Errorf("the message was forwarded above the limit: %v", refused)
	}
	if refused := forward(who[0], seq+1); refused != nil { // The copies of a copy are not counted.
		t.Fatal(refused)
	}
	if n := s.rowsWith("again"); n != 1+100 {
		t.Errorf("the text is in %d rows, want the message and a hundred copies", n)
	}
	if refused := forward(who[1], seq+1); refused != nil || s.rowsWith("again") != 1+101 {
		t.Errorf("somebody else cannot forward it: %v", refused)
	}
	do[*pb.RevokeResponse](s, who[0], "Messages.Revoke", &pb.RevokeRequest{ConversationId: team, Seq: seq})
	if n := s.rowsWith("again"); n != 0 {
		t.Errorf("the text that was revoked is in %d rows, want 0", n)
	}
}

func TestHoweverManyCopiesThereAreTheyGoWithTheirOriginals(t *testing.T) {
	s := newServer(t)
	s.with(clearing)
	alice, bob := caller(1, "alice"), caller(1, "bob")
	ab, hoard := s.openDirect(alice, bob), s.openGroup(bob)
	for range 10 {
		s.forwardTo(bob, ab, hoard, slices.Repeat([]uint64{s.send(bob, ab, "filler")}, 100)...)
	}
	s.forwardTo(bob, ab, hoard, s.send(alice, ab, "tulips"))
	do[*pb.ClearDirectResponse](s, alice, "Directs.Clear", &pb.ClearDirectRequest{ConversationId: ab})
	if n := s.rowsWith("tulips"); n != 0 {
		t.Errorf("the text is in %d rows, want 0", n)
	}
}

func TestHoweverManyPollsThereAreAConversationCanBeCleared(t *testing.T) {
	s := newServer(t)
	s.with(clearing)
	alice, bob := caller(1, "alice"), caller(1, "bob")
	ab := s.openDirect(alice, bob)
	for range 2000 {
		do[*pb.CreatePollResponse](s, bob, "Polls.Create", &pb.CreatePollRequest{ConversationId: ab, Question: "?", Options: []string{"a"}, Seconds: 2_000_000})
	}
	do[*pb.ClearDirectResponse](s, alice, "Directs.Clear", &pb.ClearDirectRequest{ConversationId: ab})
}

func TestNobodyCanKeepTheOtherFromChangingTheTime(t *testing.T) {
	s := newServer(t)
	alice, bob := caller(1, "alice"), caller(1, "bob")
	ab := s.openDirect(alice, bob)
	for i := range uint32(64) {
		do[*pb.SetAutoDeleteResponse](s, bob, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: ab, Seconds: (365 - i) * 86400})
		s.send(bob, ab, ".")
	}
	if _, refused := s.try(alice, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: ab}); refused != nil {
		t.Errorf("alice gets %v, want to turn it off", refused)
	}
}

func TestADraftIsNoLargerThanAMessage(t *testing.T) {
	s := newServer(t)
	alice := caller(1, "alice")
	mark := []*pb.TextEntity{{Type: "link", Length: 1, Value: strings.Repeat("x", 60<<10)}}
	if _, refused := s.try(alice, "Dialogs.SetDraft", &pb.SetDraftRequest{ConversationId: s.openGroup(alice), Text: "a", Entities: mark}); refused == nil {
		t.Error("a draft of 60 KiB was stored, want a refusal")
	}
}

func TestTheSmallestPolicyErasesMessagesWithMentions(t *testing.T) {
	s := newServer(t)
	s.limit("step_reads", 2000)
	team, all := s.joined(41)
	content := say("tulips")
	for _, m := range all[1:] {
		content.GetText().Entities = append(content.GetText().Entities, &pb.TextEntity{Type: "mention", Length: 1, Value: m.User})
	}
	for range 50 {
		do[*pb.SendResponse](s, all[0], "Messages.Send", &pb.SendRequest{ConversationId: team, Content: content})
	}
	s.deleteAccount(all[0])
	if n := s.rowsWith("tulips"); n != 0 {
		t.Errorf("the text is in %d rows, want 0", n)
	}
}

func TestAnExceptionCanBeEndedAfterTheLimitWasLowered(t *testing.T) {
	s := newServer(t)
	alice := s.signUp("alice")
	for i := range 5 {
		do[*pb.ExceptPrivacyResponse](s, alice, "Privacy.Except", &pb.ExceptPrivacyRequest{Act: pb.Act_SEE_PRESENCE, UserIds: []string{fmt.Sprint("friend", i)}, Rule: pb.ExceptPrivacyRequest_ALLOWED})
	}
	s.limit("max_privacy_exceptions", 2)
	do[*pb.ExceptPrivacyResponse](s, alice, "Privacy.Except", &pb.ExceptPrivacyRequest{Act: pb.Act_SEE_PRESENCE, UserIds: []string{"friend0"}})
}

func TestARunOfHiddenPostsIsPassedInPages(t *testing.T) {
	s := newServer(t)
	eve, bob := caller(1, "eve"), caller(1, "bob")
	tribe := do[*pb.CreateTribeResponse](s, eve, "Tribes.Create", &pb.CreateTribeRequest{RequestId: "1", Name: "Walks", Visibility: pb.Conversation_PUBLIC}).ConversationId
	do[*pb.JoinResponse](s, bob, "Groups.Join", &pb.JoinRequest{ConversationId: tribe})
	for range 6000 {
		do[*pb.SendResponse](s, eve, "Messages.Send", &pb.SendRequest{ConversationId: tribe, Content: pb.TextContent("mine"), Readers: &pb.Readers{Kind: pb.Readers_ONLY_ME}})
	}
	last, at := s.send(eve, tribe, "for all"), uint64(0)
	policy, _ := entity.Profile("dev")
	for more := true; more; {
		page := s.reg.Replay(s.Rows(), entity.Conversation(1, tribe), bob, &policy, at, 64)
		if page.Err != nil || page.Through > at+500 {
			t.Errorf("the page after %d reaches %d (%v)", at, page.Through, page.Err)
		}
		at, more = page.Through, page.More
	}
	if at != last {
		t.Errorf("the recovery ends at %d, want %d", at, last)
	}
	do[*pb.EditResponse](s, eve, "Messages.Edit", &pb.EditRequest{ConversationId: tribe, Seq: last - 1, Content: pb.TextContent("still mine")})
	if page := s.reg.Replay(s.Rows(), entity.Conversation(1, tribe), bob, &policy, last, 64); page.Hidden != 1 {
		t.Errorf("the edit of a hidden post counts as %d", page.Hidden)
	}
	if page := do[*pb.HistoryResponse](s, bob, "Messages.History", &pb.HistoryRequest{ConversationId: tribe, Where: &pb.HistoryRequest_At{At: 1}}); !page.MoreAfter {
		t.Errorf("the history from a time on does not lead to the last post: %v", page)
	}
}
