package features_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/actors/pb"
)

func (p *pushFixture) missed(who string, conversation uint64, request string, args ...any) (resp *pb.MissedResponse, said []string) {
	p.T.Helper()
	resp = p.run(who, "Catchup.Missed", "conversation_id: %d %s", conversation, fmt.Sprintf(request, args...)).(*pb.MissedResponse)
	for _, h := range resp.Highlights {
		said = append(said, fmt.Sprint(h.Quote.Text, h.Reasons))
	}
	return resp, said
}

func TestCatchup_FloodHidesNoMentionOrHighlight(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.say("ann", p.group, "@bob the key")
	for i := range 600 {
		p.say("cat", p.group, fmt.Sprintf("who is number %d?", i))
		if i == 200 {
			p.say("ann", p.group, "dinner at 18:30")
		}
	}
	got, said := p.missed("bob", p.group, "limit: 5")
	if got.Messages != 500 || !got.Partial || said[0] != "@bob the key[MENTIONS_YOU]" || !slices.Contains(said, "dinner at 18:30[NAMES_A_TIME]") {
		t.Errorf("%d messages, partial %t, %q; want 500, partial, and both of ann's", got.Messages, got.Partial, said)
	}
}

func TestCatchup_LongMessagesShortenRange(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	for range 200 {
		p.say("ann", p.group, strings.Repeat("長", 4000))
	}
	if got, _ := p.missed("bob", p.group, ""); !got.Partial || got.Messages > 100 {
		t.Errorf("%d messages were read, partial %t; want a megabyte of them", got.Messages, got.Partial)
	}
}

func TestCatchup_ReplyAnswersDirectQuestion(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.say("ann", p.direct, "old")
	p.WaitAndSettle(time.Hour)
	since := p.run("ann", "Messages.Send", `conversation_id: %d content {text {text: "are you coming?"}}`, p.direct).(*pb.SendResponse).At
	p.say("bob", p.direct, "yes")
	p.say("ann", p.direct, "with the dog?")
	if _, got := p.missed("bob", p.direct, "since: %d", since); !slices.Equal(got, []string{"with the dog?[UNANSWERED]", "are you coming?[LATEST]"}) {
		t.Errorf("got %q, want only the second question as unanswered", got)
	}
}

func TestCatchup_TribeSummaryRespectsVisibility(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	p.run("ann", "Meetups.Create", `conversation_id: %d title: "Walk" zone: "UTC" starts: "2026-01-02T10:00" ends: "2026-01-02T11:00"`, tribe)
	var narrowed uint64
	for range 2 {
		p.run("ann", "Messages.Send", `conversation_id: %d content {text {text: "secret plans"}} readers {kind: ONLY_ME}`, tribe)
		narrowed = p.say("ann", tribe, "hasty words")
	}
	p.run("bob", "Reminders.Set", "conversation_id: %d seq: %d at: 1", tribe, narrowed)
	p.run("ann", "Pins.Pin", "conversation_id: %d seq: %d", tribe, narrowed)
	for _, seq := range []uint64{narrowed - 2, narrowed} {
		p.run("ann", "Posts.Change", "conversation_id: %d seq: %d readers {kind: ONLY_ME}", tribe, seq)
	}
	got, said := p.missed("bob", tribe, "from: 1")
	if got.Messages != 1 || len(got.Topics) > 0 || len(said) != 1 || !strings.Contains(said[0], "MEETUP") {
		t.Errorf("got %v, want only the meetup", got)
	}
	if got := p.run("bob", "Reminders.List", "").(*pb.ListRemindersResponse).Reminders; len(got) != 1 || got[0].Quote != nil {
		t.Errorf("the reminders are %v, want one without a quote", got)
	}
	p.run("ann", "Privacy.Block", `user_id: "bob"`)
	if got, _ := p.missed("bob", tribe, "from: 1"); got.Messages != 0 || len(got.Writers)+len(got.Highlights) > 0 {
		t.Errorf("after a block he got %v, want nothing", got)
	}
}
