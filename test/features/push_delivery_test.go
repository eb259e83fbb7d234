package features_test

import (
	"fmt"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

func TestAPushThatIsGivenUpIsAnEvent(t *testing.T) {
	p, givenUp := newPocket(t), 0
	p.Heard = func(e *entity.Event) {
		if p.hear(e); e.Type.Name == "PushGivenUp" {
			givenUp++
		}
	}
	for i := range 51 {
		group := p.run("ann", "Groups.Create", `request_id: "g%d" name: "Garden" join_rule: OPEN`, i).(*pb.CreateGroupResponse).ConversationId
		p.run("bob", "Groups.Join", "conversation_id: %d", group)
		p.say("ann", group, "hello")
		p.owe() // Nothing is sent.
	}
	if givenUp != 1 {
		t.Errorf("%d of 51 were given up at once, want 1", givenUp)
	}
	for range 27 {
		p.after(time.Hour)
	}
	if givenUp != 51 {
		t.Errorf("%d were given up after a day, want 51", givenUp)
	}
}

func TestANotificationIsTriedUntilItIsADayOld(t *testing.T) {
	p := newPocket(t)
	p.say("ann", p.direct, "hello")
	p.owe() // And the server crashes.
	p.moveTime(time.Minute)
	p.want("after a crash", "Ann Lee|hello")

	p.outcome = pb.SettlePushRequest_FAILED
	p.say("ann", p.direct, "again")
	p.want("the first attempt", "Ann Lee|again")
	attempts := 0
	for range 30 * 6 {
		p.moveTime(10 * time.Minute)
		attempts += len(p.send(p.owe()))
	}
	if p.moveTime(time.Hour); attempts < 20 || attempts > 40 || len(p.owe()) > 0 {
		t.Errorf("%d attempts, want about one an hour, and none after a day", attempts)
	}

	seq := p.say("ann", p.direct, "it may have arrived")
	p.want("no answer", "Ann Lee|it may have arrived")
	p.outcome = 0
	p.revoke(p.direct, seq)
	p.want("within the pause")
	p.moveTime(time.Hour)
	p.want("after it", takenBack)
}

func TestAFailedAttemptIsNotTakenBackUnlessItsMessageIsGone(t *testing.T) {
	p := newPocket(t)
	p.outcome = pb.SettlePushRequest_FAILED
	p.say("ann", p.direct, "hello")
	p.want("the first attempt", "Ann Lee|hello")
	p.run("bob", "Push.SetSettings", "settings {off: true}")
	p.moveTime(time.Minute)
	p.want("he wants none any more")
}

func TestAFailedAttemptIsTakenBackIfItSaidMoreThanIsAllowedNow(t *testing.T) {
	for before, want := range map[string][]string{"PREVIEW_UNSPECIFIED": {blanked}, "NOTHING": nil} {
		p := newPocket(t)
		p.run("bob", "Push.SetSettings", "settings {preview: %s}", before)
		p.outcome = pb.SettlePushRequest_FAILED
		p.say("ann", p.direct, "secret")
		p.rings()
		p.run("bob", "Push.SetSettings", "settings {off: true preview: NOTHING}")
		p.moveTime(time.Minute)
		p.want("after an attempt with the preview "+before, want...)
	}
}

func TestADeviceThatNeverComesGetsOnePushAnHour(t *testing.T) {
	p := newPocket(t, "max_unanswered_pushes", 3)
	for i := range 6 {
		p.say("ann", p.direct, fmt.Sprint(i))
		if got := p.send(p.owe()); (len(got) == 1) != (i < 3) {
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

func TestALivelyGroupSilencesNobodyElseAndDelaysNoTakingBack(t *testing.T) {
	p := newPocket(t, "max_unanswered_pushes", 1)
	p.say("cat", p.group, "tulips")
	p.want("the first", "Garden|cat: tulips")
	p.say("cat", p.group, "roses")
	seq := p.say("ann", p.direct, "fire")
	p.want("another conversation", "Ann Lee|fire")
	p.revoke(p.direct, seq)
	p.want("revoked", takenBack)
	p.moveTime(time.Hour)
	p.want("after an hour", "Garden|cat: roses")
}

func TestANewTokenGetsWhatItsDeviceIsOwed(t *testing.T) {
	p := newPocket(t)
	seq := p.say("ann", p.direct, "insult")
	p.want("before", "Ann Lee|insult")
	p.say("cat", p.group, "owed")
	due := p.owe()
	p.run("bob", "Push.Register", `address {provider: FCM token: "rotated"}`)
	p.wantSent("what was owed", due, "Garden|cat: owed")
	p.revoke(p.direct, seq)
	p.want("revoked", takenBack)
}

func TestATokenEndsWhenItsDeviceBeginsAnew(t *testing.T) {
	p := newPocket(t, "device_life", 30*24*time.Hour)
	wantNone := func(who string) {
		if got := p.run(who, "Push.Get", "").(*pb.GetPushResponse).Registered; got != 0 {
			t.Errorf("the phone of %s has a token of %s", who, got)
		}
	}
	p.run("zoe", "Logins.Enter", `first{id:1 credential{way:MAIL name:"+mail"}} create:true network:"home"`)
	p.register("zoe", `provider: FCM token: "of-a-thief"`)
	p.run("zoe", "Logins.Enter", `first{id:2 credential{way:MAIL name:"+mail"}} network:"home"`)
	wantNone("zoe")
	for range 8 { // Bob's phone leaves the list.
		p.run("bob/laptop", "Devices.Connect", "")
		p.after(5 * 24 * time.Hour)
	}
	p.run("bob", "Devices.Connect", "")
	wantNone("bob")
}

func TestARefusedReplacementLeavesNoRevokedText(t *testing.T) {
	p := newPocket(t)
	seq := p.say("ann", p.direct, "insult")
	p.want("before", "Ann Lee|insult")
	p.revoke(p.direct, seq)
	p.say("ann", p.direct, "next")
	p.outcome = pb.SettlePushRequest_REFUSED
	p.want("both are tried once", "Ann Lee|next", takenBack)
}
