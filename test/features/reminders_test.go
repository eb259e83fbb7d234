package features_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func TestReminders_PushedOnceWhileMessageExists(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	remind := func(text string) uint64 {
		sent := p.run("ann", "Messages.Send", "conversation_id: %d content {text {text: %q}}", p.group, text).(*pb.SendResponse)
		p.run("bob", "Reminders.Set", "conversation_id: %d seq: %d at: %d", p.group, sent.Seq, sent.At+time.Hour.Milliseconds())
		p.want("before its time")
		return sent.Seq
	}
	p.run("bob", "Dialogs.SetMuted", "conversation_id: %d until: %d", p.group, time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli())
	shown := remind("first")
	p.revoke(p.group, remind("second"))
	p.WaitAndSettle(time.Hour + time.Minute)
	p.want("at its time", "Garden|Message reminder")
	p.WaitAndSettle(time.Hour)
	p.want("later")
	p.run("bob", "Reminders.Cancel", "conversation_id: %d seq: %d", p.group, shown)
	p.run("bob/laptop", "Devices.Connect", "")
	p.run("bob/laptop", "Push.SetForeground", "foreground: true")
	p.run("bob/laptop", "Push.SetForeground", "foreground: false")
	p.want("when it was ended elsewhere", "back", signInAlert)
	remind("third")
	p.run("bob", "Dialogs.SetHidden", "conversation_id: %d hidden: true", p.group)
	p.WaitAndSettle(time.Hour + time.Minute)
	p.want("in a hidden dialog")
}

func TestReminders_CommentIsPushedUnlessTribeIsHidden(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe, _, thread := p.createMutedThread()
	remind := func() {
		sent := p.run("bob", "Messages.Send", `conversation_id: %d content {text {text: "note"}}`, thread).(*pb.SendResponse)
		p.run("bob", "Reminders.Set", "conversation_id: %d seq: %d at: %d", thread, sent.Seq, sent.At+time.Hour.Milliseconds())
	}
	remind()
	p.WaitAndSettle(time.Hour + time.Minute)
	p.want("at its time", "|Message reminder")
	remind()
	p.run("bob", "Dialogs.SetHidden", "conversation_id: %d hidden: true", tribe)
	p.WaitAndSettle(time.Hour + time.Minute)
	p.want("in a hidden tribe")
	if got := fmt.Sprint(p.run("bob", "Reminders.List", "")); strings.Contains(got, "note") {
		t.Errorf("the reminders are %s, want no quote from a hidden tribe", got)
	}
}

func TestReminders_AreLimitedAndFitPage(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	for range 50 {
		p.run("bob", "Reminders.Set", "conversation_id: %d seq: %d at: 1", p.group, p.say("ann", p.group, strings.Repeat("😀", 1000)))
	}
	if got := entity.EncodedSize(p.run("bob", "Reminders.List", "").(*pb.ListRemindersResponse)); got > entity.MaxPageBytes {
		t.Errorf("the list weighs %d, want at most %d", got, entity.MaxPageBytes)
	}
	seq := p.say("ann", p.group, "one more")
	call, _ := p.Registry.NewInternalCall(caller(1, "bob"), &pb.SetReminderRequest{ConversationId: p.group, Seq: seq, At: 1})
	if out, _ := p.Call(call); out.Err == nil || entity.Public(out.Err).Code != entity.TooLarge {
		t.Errorf("one more got %v, want too_large", out.Err)
	}
}

func TestReminders_CommentReminderCannotOutlastPost(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.SetLimit("message_ttl", 720*time.Hour)
	_, _, thread := p.createMutedThread()
	p.WaitAndSettle(20 * 24 * time.Hour)
	comment := p.say("bob", thread, "nice")
	for days, accepted := range map[int]bool{5: true, 15: false} {
		_, refused := p.Try(caller(1, "bob"), "Reminders.Set", &pb.SetReminderRequest{
			ConversationId: thread,
			Seq:            comment,
			At:             p.Now().AddDate(0, 0, days).UnixMilli(),
		})
		if (refused == nil) != accepted {
			t.Errorf("one in %d days gets %v", days, refused)
		}
	}
}
