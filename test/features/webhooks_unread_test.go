package features_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const unreadDelay = 20 * time.Minute

// A digestFixture collects the MessagesUnread events of a pushFixture.
type digestFixture struct {
	*pushFixture
	events []*entity.Event
}

func newDigestFixture(t *testing.T, pol ...any) *digestFixture {
	u := &digestFixture{pushFixture: newPushFixture(t, append([]any{"unread_webhook_delay", unreadDelay}, pol...)...)}
	u.OnEvent = func(e *entity.Event) {
		if _, ok := e.Body.(*pb.MessagesUnread); ok {
			u.events = append(u.events, e)
		}
	}
	return u
}

// wantAfter advances the clock, and compares the deliveries since the last call. Each is "user count text".
func (u *digestFixture) wantAfter(d time.Duration, when string, want ...string) {
	u.T.Helper()
	u.Wait(d)
	var got []string
	for _, e := range u.events {
		shown := u.CallInternal(entity.Caller{Tenant: 1, Number: e.Ref.ID}, "Webhooks.ShowAccount", &pb.ShowAccountWebhookRequest{Seq: e.Seq})
		delivery := shown.Reply.(*pb.ShowWebhookResponse)
		if delivery.Event == nil {
			continue
		}
		body, last := &pb.MessagesUnread{}, &pb.MessageSent{}
		if proto.Unmarshal(delivery.Event.Body, body) != nil || last.UnmarshalVT(body.Last.GetBody()) != nil || delivery.Type != "messages.unread" {
			u.T.Fatalf("%s: the delivery is %v", when, delivery)
		}
		got = append(got, fmt.Sprint(delivery.UserId, " ", body.Unread, " ", last.Content.GetText().GetText()))
	}
	u.events = nil
	slices.Sort(got)
	if !slices.Equal(got, want) {
		u.T.Errorf("%s: delivered %q, want %q", when, got, want)
	}
}

func (u *digestFixture) read(who string, chat, seq uint64) {
	u.run(who, "Receipts.MarkRead", "conversation_id: %d seq: %d", chat, seq)
}

func TestWebhooks_UnreadOncePerStretch(t *testing.T) {
	t.Parallel()
	u := newDigestFixture(t)
	first := u.say("ann", u.direct, "one")
	u.say("ann", u.direct, "two")
	u.wantAfter(unreadDelay-time.Minute, "before the delay")
	u.wantAfter(time.Minute, "after the delay", "bob 2 two")
	u.read("bob", u.direct, first)
	third := u.say("ann", u.direct, "three")
	u.wantAfter(2*unreadDelay, "in the same stretch")

	u.read("bob", u.direct, third)
	u.read("bob", u.direct, u.say("ann", u.direct, "read in time"))
	u.Wait(unreadDelay / 2)
	fifth := u.say("ann", u.direct, "five")
	u.wantAfter(unreadDelay/2, "when the timer of a message that was read fires")
	u.wantAfter(unreadDelay/2, "in the next stretch", "bob 1 five")

	u.run("bob", "Messages.Delete", "conversation_id: %d seqs: %d", u.direct, fifth)
	u.say("ann", u.direct, "six")
	u.wantAfter(unreadDelay, "after the reported message was deleted", "bob 1 six")
}

func TestWebhooks_UnreadRespectsUsersChoices(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(u *digestFixture){
		"mute": func(u *digestFixture) {
			u.run("bob", "Dialogs.SetMuted", "conversation_id: %d until: %d", u.group, 1<<50)
		},
		"mute type": func(u *digestFixture) { u.run("bob", "Push.SetSettings", "settings {muted_types: GROUP}") },
		"hide":      func(u *digestFixture) { u.run("bob", "Dialogs.SetHidden", "conversation_id: %d hidden: true", u.group) },
		"block":     func(u *digestFixture) { u.run("bob", "Privacy.Block", `user_id: "ann"`) },
		"leave":     func(u *digestFixture) { u.run("bob", "Groups.Leave", "conversation_id: %d", u.group) },
		"clear":     func(u *digestFixture) { u.run("bob", "Messages.ClearHistory", "conversation_id: %d", u.group) },
		"read":      func(u *digestFixture) { u.read("bob", u.group, 100) },
		"erase":     func(u *digestFixture) { u.DeleteAccount(caller(1, "bob")) },
	} {
		for _, wait := range []time.Duration{0, unreadDelay} { // The change precedes the timer, or only the delivery.
			u := newDigestFixture(t)
			u.say("ann", u.group, "hi")
			u.Wait(wait)
			change(u)
			u.Wait(unreadDelay - wait)
			if wait == 0 && len(u.events) != 1 {
				t.Errorf("%s: %d events, want only cat's", name, len(u.events))
			}
			u.wantAfter(0, fmt.Sprint(name, " after ", wait), "cat 1 hi")
		}
	}
}

func TestWebhooks_UnreadSkipsHiddenMessages(t *testing.T) {
	t.Parallel()
	u := newDigestFixture(t)
	u.run("bob", "Privacy.Block", `user_id: "cat"`)
	u.say("ann", u.group, "kept")
	u.say("cat", u.group, "blocked")
	u.revoke(u.group, u.say("ann", u.group, "revoked"))
	u.revoke(u.direct, u.say("ann", u.direct, "revoked"))
	u.run("ann", "Messages.Send", `conversation_id: %d content {custom {type: "ping" quiet: true}}`, u.direct)
	u.wantAfter(unreadDelay, "with deleted and blocked messages", "ann 1 blocked", "bob 2 kept", "cat 1 kept")

	u = newDigestFixture(t, "message_requests", true)
	u.say("eve", u.run("eve", "Directs.Open", `user_id: "bob"`).(*pb.OpenDirectResponse).ConversationId, "spam")
	u.wantAfter(unreadDelay, "for a message request", "bob 1 ")
}

func TestWebhooks_UnreadCostsOneTimer(t *testing.T) {
	t.Parallel()
	for delay, want := range map[time.Duration]int{0: 0, unreadDelay: 1} {
		u := newDigestFixture(t, "unread_webhook_delay", delay)
		for i := range 20 { // More than two pages.
			u.joinAs(fmt.Sprint("member", i), u.group)
		}
		timers := u.CountRows("Timer")
		for range 3 {
			u.say("ann", u.group, "hi")
		}
		if got := u.CountRows("Timer") - timers; got != want || u.CountRows("UnreadReported") > 0 {
			t.Errorf("with a delay of %s, sending has set %d timers, want %d and no member's row", delay, got, want)
		}
		u.Wait(unreadDelay)
		if len(u.events) != 22*want || u.AnyRowHas([]byte("Webhooks.FindUnread")) {
			t.Errorf("with a delay of %s: %d events, want %d and no further timer", delay, len(u.events), 22*want)
		}
	}
}

func TestWebhooks_UnreadSkipsLargeGroups(t *testing.T) {
	t.Parallel()
	u := newDigestFixture(t, "large_above", 3)
	u.joinAs("eve", u.group)
	u.say("ann", u.group, "hi")
	u.wantAfter(unreadDelay, "in a large group")
}

func TestWebhooks_UnreadReachesThreadFollowers(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(u *digestFixture, root uint64){
		"read": func(u *digestFixture, root uint64) {
			u.run("bob", "Threads.MarkRead", "conversation_id: %d seq: %d through: 100", u.group, root)
		},
		"mute thread": func(u *digestFixture, root uint64) {
			u.run("bob", "Threads.SetFollowing", "conversation_id: %d seq: %d following: MUTED", u.group, root)
		},
		"mute chat": func(u *digestFixture, _ uint64) {
			u.run("bob", "Dialogs.SetMuted", "conversation_id: %d until: %d", u.group, 1<<50)
		},
		"block": func(u *digestFixture, _ uint64) { u.run("bob", "Privacy.Block", `user_id: "cat"`) },
		"leave": func(u *digestFixture, _ uint64) { u.run("bob", "Groups.Leave", "conversation_id: %d", u.group) },
		"erase": func(u *digestFixture, _ uint64) { u.DeleteAccount(caller(1, "bob")) },
		"":      func(*digestFixture, uint64) {},
	} {
		for _, wait := range []time.Duration{0, unreadDelay} { // The change precedes the timer, or only the delivery.
			u := newDigestFixture(t)
			u.joinAs("eve", u.group) // She does not follow the thread.
			root := u.say("ann", u.group, "root")
			for _, who := range []string{"bob", "cat", "eve"} {
				u.read(who, u.group, root)
			}
			thread := u.run("cat", "Threads.Open", "conversation_id: %d seq: %d", u.group, root).(*pb.GetThreadResponse).Thread.ThreadId
			u.say("cat", thread, "@bob look")
			u.Wait(wait)
			change(u, root)
			want := []string{"ann 1 "}
			if name == "" {
				want = append(want, "bob 1 ")
			}
			u.wantAfter(unreadDelay-wait, fmt.Sprint(name, " after ", wait), want...)
			u.say("cat", thread, "anybody?")
			if name != "read" {
				u.wantAfter(unreadDelay, name+" in the same stretch")
			}
		}
	}
}
