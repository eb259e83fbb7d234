package features_test

import (
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const paidWithPush = `conversation_id: %d content {custom {type: "payment"}} push {title: "Tutorly" body: "Paid" data {key: "screen" value: "receipt"}}`

// sendWithPush sends a custom message with a server key, and returns its seq.
func (p *pushFixture) sendWithPush(user string, chat uint64) uint64 {
	p.T.Helper()
	reply, err := p.try(entity.KeyCaller(1, "shop", user), "Messages.Send", paidWithPush, chat)
	if err != nil {
		p.T.Fatal(err)
	}
	return reply.(*pb.SendResponse).Seq
}

func TestPush_ContentFollowsPreviewSetting(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ settings, from, want string }{
		{"", "ann", "Tutorly|Paid"},
		{"preview: SENDER", "ann", "Ann Lee|New message"},
		{"preview: NOTHING", "ann", "|New message"},
		{"", "eve", "eve|New message request"},
	} {
		p := newPushFixture(t, "message_requests", true)
		p.run("bob", "Push.SetSettings", "settings {%s}", c.settings)
		p.sendWithPush(c.from, p.run(c.from, "Directs.Open", `user_id: "bob"`).(*pb.OpenDirectResponse).ConversationId)
		devices := p.dueDevices()
		data := p.runAsServer("bob", &pb.ComposePushRequest{DeviceId: "phone"}).(*pb.ComposePushResponse).Notification.GetData()
		if (len(data) > 0) != (c.want == "Tutorly|Paid") {
			t.Errorf("%q has the data %v", c.want, data)
		}
		p.wantSent(c.settings, devices, c.want)
	}
}

func TestPush_ContentIsDeletedWithMessage(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.sendWithPush("", p.group)
	p.want("a system message", "Tutorly|Paid")

	p = newPushFixture(t)
	seq := p.sendWithPush("ann", p.direct)
	p.run("ann", "Messages.Forward", "conversation_id: %d seqs: %d to_conversation_id: %d", p.direct, seq, p.group)
	p.run("ann", "Messages.Edit", `conversation_id: %d seq: %d content {custom {type: "payment" data: "2"}}`, p.direct, seq)
	if got := p.CountRowsWith("Tutorly"); got != 1 {
		t.Errorf("%d rows have the push content, want only the original", got)
	}
	p.revoke(p.direct, seq)
	seq = p.sendWithPush("ann", p.direct)
	p.run("ann", "Messages.Edit", `conversation_id: %d seq: %d content {text {text: "new"}}`, p.direct, seq)
	if p.AnyRowHas([]byte("Tutorly")) {
		t.Error("the push content outlives a revocation or an edit of the text")
	}
}

func TestPush_ContentIsValidated(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	key := entity.KeyCaller(1, "shop", "ann")
	for _, c := range []struct {
		by         entity.Caller
		push, want string
	}{
		{caller(1, "ann"), `title: "Support"`, "push_content_requires_key"},
		{key, `title: "` + strings.Repeat("a", 101) + `"`, "field_too_long"},
		{key, `body: "` + strings.Repeat("a", 501) + `"`, "field_too_long"},
		{key, `data {key: "a" value: "` + strings.Repeat("<", 200) + `"}`, "field_too_large"},
		{key, `data {key: "a"} data {key: "a"}`, "field_invalid"},
		{key, `data {value: "a"}`, "field_invalid"},
	} {
		if _, err := p.try(c.by, "Messages.Send", `conversation_id: %d content {text {text: "hi"}} push {%s}`, p.direct, c.push); err == nil || err.Reason != c.want {
			t.Errorf("%.40s: %v, want %s", c.push, err, c.want)
		}
	}
	if _, err := p.try(key, "Push.Register", `address {provider: FCM token: "a"}`); err == nil || err.Reason != "push_requires_device" {
		t.Errorf("Register with a key: %v, want push_requires_device", err)
	}
}

func TestPush_ContentIsRejectedInEncryptedChat(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	chat := p.run("ann", "Groups.Create", `request_id: "2" name: "Secret" encrypted: true`).(*pb.CreateGroupResponse).ConversationId
	const request = `conversation_id: %d content {encrypted {ciphertext: "c" roster: 2 commitment: %q}} %s`
	for push, isRejected := range map[string]bool{"": false, `push {body: "plain"}`: true} {
		if _, err := p.try(entity.KeyCaller(1, "shop", "ann"), "Messages.Send", request, chat, strings.Repeat("c", 32), push); (err != nil) != isRejected {
			t.Errorf("sending with %q: %v", push, err)
		}
	}
}

func TestPush_DeviceDecryptsOnlyIfPreviewsAreOn(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		settings string
		timer    int
		want     bool
	}{
		{"", 0, true},
		{"preview: SENDER", 0, false},
		{"", 86400, false},
	} {
		p := newPushFixture(t)
		p.run("bob", "Push.SetSettings", "settings {%s}", c.settings)
		chat := p.run("ann", "Groups.Create", `request_id: "2" name: "Secret" encrypted: true join_rule: OPEN`).(*pb.CreateGroupResponse).ConversationId
		p.run("bob", "Groups.Join", "conversation_id: %d", chat)
		p.run("ann", "Timers.SetAutoDelete", "conversation_id: %d seconds: %d", chat, c.timer)
		roster := p.run("ann", "Encryption.Roster", "conversation_id: %d", chat).(*pb.RosterResponse).Version
		p.run("ann", "Messages.Send", `conversation_id: %d content {encrypted {ciphertext: "c" roster: %d commitment: %q}}`, chat, roster, strings.Repeat("c", 32))
		p.dueDevices()
		sent := p.runAsServer("bob", &pb.ComposePushRequest{DeviceId: "phone"}).(*pb.ComposePushResponse).Notification
		if sent.GetConversationId() != chat || sent.Decrypt != c.want {
			t.Errorf("with %q and a timer of %d, the notification is %v", c.settings, c.timer, sent)
		}
	}
}
