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

func (p *pocket) missed(who string, conversation uint64, request string, args ...any) (resp *pb.MissedResponse, said []string) {
	p.t.Helper()
	resp = p.run(who, "Catchup.Missed", "conversation_id: %d %s", conversation, fmt.Sprintf(request, args...)).(*pb.MissedResponse)
	for _, h := range resp.Highlights {
		said = append(said, fmt.Sprint(h.Quote.Text, h.Reasons))
	}
	return resp, said
}

func TestAFloodHidesNoMentionAndNobodyFillsTheHighlights(t *testing.T) {
	p := newPocket(t)
	p.say("ann", p.group, "@bob the key")
	for i := range 600 {
		if p.say("cat", p.group, fmt.Sprintf("who is number %d?", i)); i == 200 {
			p.say("ann", p.group, "dinner at 18:30")
		}
	}
	got, said := p.missed("bob", p.group, "limit: 5")
	if got.Messages != 500 || !got.Partial || said[0] != "@bob the key[MENTIONS_YOU]" || !slices.Contains(said, "dinner at 18:30[NAMES_A_TIME]") {
		t.Errorf("%d messages, partial %t, %q; want 500, partial, and both of ann's", got.Messages, got.Partial, said)
	}
}

func TestLongMessagesEndTheStretchEarlier(t *testing.T) {
	p := newPocket(t)
	for range 200 {
		p.say("ann", p.group, strings.Repeat("長", 4000))
	}
	if got, _ := p.missed("bob", p.group, ""); !got.Partial || got.Messages > 100 {
		t.Errorf("%d messages were read, partial %t; want a megabyte of them", got.Messages, got.Partial)
	}
}

func TestAQuestionInADirectIsAnsweredByWriting(t *testing.T) {
	p := newPocket(t)
	p.say("ann", p.direct, "old")
	p.after(time.Hour)
	since := p.run("ann", "Messages.Send", `conversation_id: %d content {text {text: "are you coming?"}}`, p.direct).(*pb.SendResponse).At
	p.say("bob", p.direct, "yes")
	p.say("ann", p.direct, "with the dog?")
	if _, got := p.missed("bob", p.direct, "since: %d", since); !slices.Equal(got, []string{"with the dog?[UNANSWERED]", "are you coming?[LATEST]"}) {
		t.Errorf("got %q, want only the second question as unanswered", got)
	}
}

func TestWhatWasMissedInATribeIsOnlyWhatThePersonMayRead(t *testing.T) {
	p := newPocket(t)
	tribe := p.tribe()
	p.run("ann", "Gatherings.Create", `conversation_id: %d title: "Walk" zone: "UTC" starts: "2026-01-02T10:00" ends: "2026-01-02T11:00"`, tribe)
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
	if got.Messages != 1 || len(got.Topics) > 0 || len(said) != 1 || !strings.Contains(said[0], "GATHERING") {
		t.Errorf("got %v, want only the gathering", got)
	}
	if got := p.run("bob", "Reminders.List", "").(*pb.ListRemindersResponse).Reminders; len(got) != 1 || got[0].Quote != nil {
		t.Errorf("the reminders are %v, want one without a quote", got)
	}
	p.run("ann", "Privacy.Block", `user_id: "bob"`)
	if got, _ := p.missed("bob", tribe, "from: 1"); got.Messages != 0 || len(got.Writers)+len(got.Highlights) > 0 {
		t.Errorf("after a block he got %v, want nothing", got)
	}
}

func TestAReminderIsPushedOnceAndOnlyWhileItsMessageStands(t *testing.T) {
	p := newPocket(t)
	remind := func(text string) uint64 {
		sent := p.run("ann", "Messages.Send", "conversation_id: %d content {text {text: %q}}", p.group, text).(*pb.SendResponse)
		p.run("bob", "Reminders.Set", "conversation_id: %d seq: %d at: %d", p.group, sent.Seq, sent.At+time.Hour.Milliseconds())
		p.want("before its time")
		return sent.Seq
	}
	p.run("bob", "Dialogs.SetMuted", "conversation_id: %d until: %d", p.group, time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli())
	shown := remind("first")
	p.revoke(p.group, remind("second"))
	p.after(time.Hour + time.Minute)
	p.want("at its time", "Garden|You wanted to be reminded of a message")
	p.after(time.Hour)
	p.want("later")
	p.run("bob", "Reminders.Cancel", "conversation_id: %d seq: %d", p.group, shown)
	p.run("bob/laptop", "Devices.Connect", "")
	p.run("bob/laptop", "Push.SetForeground", "foreground: true")
	p.run("bob/laptop", "Push.SetForeground", "foreground: false")
	p.want("when it was ended elsewhere", "back")
	remind("third")
	p.run("bob", "Dialogs.SetHidden", "conversation_id: %d hidden: true", p.group)
	p.after(time.Hour + time.Minute)
	p.want("in a hidden dialog")
}

func TestAReminderOfACommentIsPushedUnlessItsTribeIsHidden(t *testing.T) {
	p := newPocket(t)
	tribe, _, thread := p.discussion()
	remind := func() {
		sent := p.run("bob", "Messages.Send", `conversation_id: %d content {text {text: "note"}}`, thread).(*pb.SendResponse)
		p.run("bob", "Reminders.Set", "conversation_id: %d seq: %d at: %d", thread, sent.Seq, sent.At+time.Hour.Milliseconds())
	}
	remind()
	p.after(time.Hour + time.Minute)
	p.want("at its time", "|You wanted to be reminded of a message")
	remind()
	p.run("bob", "Dialogs.SetHidden", "conversation_id: %d hidden: true", tribe)
	p.after(time.Hour + time.Minute)
	p.want("in a hidden tribe")
	if got := fmt.Sprint(p.run("bob", "Reminders.List", "")); strings.Contains(got, "note") {
		t.Errorf("the reminders are %s, want no quote from a hidden tribe", got)
	}
}

func TestRemindersAreLimitedAndFitIntoAPage(t *testing.T) {
	p := newPocket(t)
	for range 50 {
		p.run("bob", "Reminders.Set", "conversation_id: %d seq: %d at: 1", p.group, p.say("ann", p.group, strings.Repeat("😀", 1000)))
	}
	if got := entity.Weight(p.run("bob", "Reminders.List", "").(*pb.ListRemindersResponse)); got > entity.MaxPageBytes {
		t.Errorf("the list weighs %d, want at most %d", got, entity.MaxPageBytes)
	}
	seq := p.say("ann", p.group, "one more")
	call, _ := p.reg.OwnCall(caller(1, "bob"), &pb.SetReminderRequest{ConversationId: p.group, Seq: seq, At: 1})
	if out, _ := p.Call(call); out.Err == nil || entity.Public(out.Err).Code != entity.TooLarge {
		t.Errorf("one more got %v, want too_large", out.Err)
	}
}
