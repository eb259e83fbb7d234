package features_test

import (
	"fmt"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func TestPush_GivingUpEmitsEvent(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	givenUp := 0
	p.OnEvent = func(e *entity.Event) {
		p.onEvent(e)
		if e.Type.Name == "PushGivenUp" {
			givenUp++
		}
	}
	for i := range 51 {
		group := p.run("ann", "Groups.Create", `request_id: "g%d" name: "Garden" join_rule: OPEN`, i).(*pb.CreateGroupResponse).ConversationId
		p.run("bob", "Groups.Join", "conversation_id: %d", group)
		p.say("ann", group, "hello")
		p.dueDevices() // Nothing is sent.
	}
	if givenUp != 1 {
		t.Errorf("%d of 51 were given up at once, want 1", givenUp)
	}
	for range 27 {
		p.WaitAndSettle(time.Hour)
	}
	if givenUp != 51 {
		t.Errorf("%d were given up after a day, want 51", givenUp)
	}
}

func TestPush_RetriesForOneDay(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.say("ann", p.direct, "hello")
	p.dueDevices() // Simulates a crash before delivery.
	p.moveTime(time.Minute)
	p.want("after a crash", "Ann Lee|hello")

	p.outcome = pb.RecordPushResultRequest_FAILED
	p.say("ann", p.direct, "again")
	p.want("the first attempt", "Ann Lee|again")
	attempts := 0
	for range 30 * 6 {
		p.moveTime(10 * time.Minute)
		attempts += len(p.deliver(p.dueDevices()))
	}
	p.moveTime(time.Hour)
	if attempts < 20 || attempts > 40 || len(p.dueDevices()) > 0 {
		t.Errorf("%d attempts, want about one an hour, and none after a day", attempts)
	}

	seq := p.say("ann", p.direct, "it may have arrived")
	p.want("no answer", "Ann Lee|it may have arrived")
	p.outcome = 0
	p.revoke(p.direct, seq)
	p.want("within the pause")
	p.moveTime(time.Hour)
	p.want("after it", retracted)
}

func TestPush_FailedAttemptIsRetractedOnlyAfterDeletion(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.outcome = pb.RecordPushResultRequest_FAILED
	p.say("ann", p.direct, "hello")
	p.want("the first attempt", "Ann Lee|hello")
	p.run("bob", "Push.SetSettings", "settings {off: true}")
	p.moveTime(time.Minute)
	p.want("he wants none any more")
}

func TestPush_FailedAttemptIsRetractedAfterStricterPreview(t *testing.T) {
	t.Parallel()
	for before, want := range map[string][]string{"PREVIEW_UNSPECIFIED": {blanked}, "NOTHING": nil} {
		p := newPushFixture(t)
		p.run("bob", "Push.SetSettings", "settings {preview: %s}", before)
		p.outcome = pb.RecordPushResultRequest_FAILED
		p.say("ann", p.direct, "secret")
		p.deliverAll()
		p.run("bob", "Push.SetSettings", "settings {off: true preview: NOTHING}")
		p.moveTime(time.Minute)
		p.want("after an attempt with the preview "+before, want...)
	}
}

func TestPush_InactiveDeviceGetsOnePerHour(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t, "max_unanswered_pushes", 3)
	for i := range 6 {
		p.say("ann", p.direct, fmt.Sprint(i))
		if got := p.deliver(p.dueDevices()); (len(got) == 1) != (i < 3) {
			t.Errorf("message %d: pushed %q, want only the first three", i, got)
		}
	}
	if p.slowed != 3 {
		t.Errorf("%d are counted as slowed, want 3", p.slowed)
	}
	p.moveTime(time.Hour)
	p.want("after an hour", "Ann Lee|5")
	p.say("ann", p.direct, "more")
	p.want("the next")
	p.run("bob", "Devices.Connect", "")
	p.want("it has connected", "Ann Lee|more")
}

func TestPush_BusyGroupDelaysNothingElse(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t, "max_unanswered_pushes", 1)
	p.say("cat", p.group, "tulips")
	p.want("the first", "Garden|cat: tulips")
	p.say("cat", p.group, "roses")
	seq := p.say("ann", p.direct, "fire")
	p.want("another conversation", "Ann Lee|fire")
	p.revoke(p.direct, seq)
	p.want("revoked", retracted)
	p.moveTime(time.Hour)
	p.want("after an hour", "Garden|cat: roses")
}

func TestPush_NewTokenGetsPendingNotifications(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	seq := p.say("ann", p.direct, "insult")
	p.want("before", "Ann Lee|insult")
	p.say("cat", p.group, "owed")
	due := p.dueDevices()
	p.run("bob", "Push.Register", `address {provider: FCM token: "rotated"}`)
	p.wantSent("what was owed", due, "Garden|cat: owed")
	p.revoke(p.direct, seq)
	p.want("revoked", retracted)
}

func TestPush_DeviceResetEndsToken(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t, "device_ttl", 30*24*time.Hour)
	wantNone := func(who string) {
		if got := p.run(who, "Push.Get", "").(*pb.GetPushResponse).Registered; got != 0 {
			t.Errorf("the phone of %s has a token of %s", who, got)
		}
	}
	p.run("zoe", "Logins.SignInDevice", `first{id:1 credential{method:MAIL name:"+mail"}} create:true network:"home"`)
	p.register("zoe", `provider: FCM token: "of-a-thief"`)
	p.run("zoe", "Logins.SignInDevice", `first{id:2 credential{method:MAIL name:"+mail"}} network:"home"`)
	wantNone("zoe")
	for range 8 { // Bob's phone leaves the list.
		p.run("bob/laptop", "Devices.Connect", "")
		p.WaitAndSettle(5 * 24 * time.Hour)
	}
	p.run("bob", "Devices.Connect", "")
	wantNone("bob")
}

func TestPush_RefusedReplacementLeavesNoRevokedText(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	seq := p.say("ann", p.direct, "insult")
	p.want("before", "Ann Lee|insult")
	p.revoke(p.direct, seq)
	p.say("ann", p.direct, "next")
	p.outcome = pb.RecordPushResultRequest_REFUSED
	p.want("both are tried once", "Ann Lee|next", retracted)
}
