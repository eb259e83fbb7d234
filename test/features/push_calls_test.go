package features_test

import (
	"testing"
	"time"

	"kith.example/actors/pb"
)

const annCalls = "Ann Lee|Incoming voice call"

// ring starts a voice call from ann, and returns its ID.
func (p *pushFixture) ring(conversation uint64) uint64 {
	p.T.Helper()
	return p.run("ann", "Calls.Join", "conversation_id: %d", conversation).(*pb.JoinCallResponse).Call.CallId
}

func TestPushCalls_RingOnAllDevicesUntilAnswered(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.register("bob/tablet", `provider: FCM token: "tablet"`)
	p.register("bob/browser", `provider: WEB_PUSH token: "https://push.example/a" auth: "BTBZMqHH6r4Tts7J_aSIgg"
		p256dh: "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"`)
	p.deliverAll()
	p.run("bob/browser", "Push.SetForeground", "foreground: true")
	id := p.ring(p.direct)
	p.want("with the browser in the foreground", annCalls, "bob/tablet "+annCalls)
	p.run("bob", "Push.SetForeground", "foreground: true")
	p.want("after opening the app")
	p.run("bob", "Calls.Join", "conversation_id: %d call_id: %d", p.direct, id)
	p.want("after the answer", "back Call answered", "bob/tablet back Call answered")
}

func TestPushCalls_Missed(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.ring(p.direct)
	p.want("at the start", annCalls)
	p.WaitAndSettle(time.Minute)
	p.want("without an answer", "Ann Lee|Missed call", "back Call ended")
	p.run("ann", "Calls.Leave", "conversation_id: %d call_id: %d", p.direct, p.ring(p.direct))
	p.want("canceled before the push", "Ann Lee|Missed call")
}

func TestPushCalls_TakePriorityAndExpire(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.say("ann", p.group, "Lunch?")
	p.dueDevices()
	id := p.ring(p.direct)
	p.Wait(10 * time.Second)
	got := p.runAsServer("bob", &pb.ComposePushRequest{DeviceId: "phone"}).(*pb.ComposePushResponse)
	if got.Notification.GetCallId() != id || got.TtlSeconds < 34 || got.TtlSeconds > 35 {
		t.Errorf("first push = %v with a TTL of %d s, want call %d with 35 s", got.Notification, got.TtlSeconds, id)
	}
}

func TestPushCalls_FollowSettings(t *testing.T) {
	t.Parallel()
	for settings, want := range map[string][]string{
		"":                             {annCalls, "Garden|Incoming voice call"},
		"preview: NOTHING":             {"|Incoming voice call", "|Incoming voice call"},
		"muted_types: [DIRECT, GROUP]": {annCalls},
		"off: true":                    nil,
	} {
		p := newPushFixture(t)
		p.run("bob", "Push.SetSettings", "settings {%s}", settings)
		p.ring(p.direct)
		p.ring(p.group)
		p.want("with {"+settings+"}", want...)
	}
}

func TestPushCalls_BlockedCaller(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	p.ring(p.direct)
	p.ring(p.group)
	p.want("at the start")
	p.WaitAndSettle(time.Minute)
	p.want("without an answer")
}
