package features_test

import (
	"testing"
	"time"

	"kith.example/actors/pb"
)

func TestPush_BlockAppliesInTribe(t *testing.T) {
	t.Parallel()
	found := func(p *pushFixture, how string) uint64 {
		return p.run("bob", "Tribes.Create", `request_id: "2" name: "Paddlers" %s`, how).(*pb.CreateTribeResponse).ConversationId
	}
	for name, prepare := range map[string]func(p *pushFixture) (pester func()){
		"requests to join": func(p *pushFixture) func() {
			tribe := found(p, "visibility: LISTED")
			return func() {
				p.run("eve", "Groups.AskToJoin", "conversation_id: %d", tribe)
				p.run("eve", "Groups.WithdrawRequest", "conversation_id: %d", tribe)
			}
		},
		"reports": func(p *pushFixture) func() {
			tribe := found(p, "visibility: PUBLIC")
			p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
			p.mute(tribe)
			return func() {
				seq := p.run("cat", "Messages.Send", `conversation_id: %d content {text {text: "hi"}} readers {kind: PUBLIC}`, tribe).(*pb.SendResponse).Seq
				p.run("eve", "Reports.Send", "conversation_id: %d seq: %d reason: SPAM", tribe, seq)
			}
		},
	} {
		p := newPushFixture(t)
		pester := prepare(p)
		p.run("bob", "Privacy.Block", `user_id: "eve"`)
		for range 8 {
			pester()
			p.deliverAll()
			p.WaitAndSettle(time.Hour + time.Minute)
		}
		if p.rung > 0 {
			t.Errorf("%s: it has rung %d times in a night", name, p.rung)
		}
	}
}

func TestPush_CommentDoesNotRepeatEarlierMention(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe, _, thread := p.createMutedThread()
	p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
	p.say("ann", thread, "@bob one")
	p.want("a mention", mentioned)
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	p.WaitAndSettle(2 * time.Hour)
	p.say("cat", thread, "plain")
	p.want("a comment in a muted tribe")
}

func TestPush_BlockDropsNoRetraction(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe, _, thread := p.createMutedThread()
	p.say("ann", thread, "@bob one")
	p.want("a mention", mentioned)
	p.run("bob", "Groups.Leave", "conversation_id: %d", tribe)
	p.run("bob", "Privacy.Block", `user_id: "eve"`)
	if got := p.deliver(p.dueDevices()); len(got) == 0 {
		t.Error("the mention stays on the phone")
	}
}

func TestPush_BlockDropsFailedMention(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	_, _, thread := p.createMutedThread()
	p.outcome = pb.RecordPushResultRequest_FAILED
	p.say("ann", thread, "@bob one")
	p.deliver(p.dueDevices())
	p.outcome = 0
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	p.WaitAndSettle(time.Minute)
	p.want("after the block", retracted)
}

func TestPush_BlockDropsThrottledNotification(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe, _, thread := p.createMutedThread()
	p.say("ann", thread, "@bob one")
	p.want("a mention", mentioned)
	p.say("ann", thread, "@bob two")
	p.want("another one, before he has looked")
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	p.WaitAndSettle(time.Hour)
	p.want("an hour after the block", retracted)
	p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
	p.say("cat", thread, "@bob three")
	p.WaitAndSettle(time.Hour)
	p.want("a mention by somebody else", mentioned)
}

func TestPush_BlockedMentionStaysRetractedAfterRevoke(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	_, _, thread := p.createMutedThread()
	p.say("ann", thread, "@bob one")
	p.want("a mention", mentioned)
	second := p.say("ann", thread, "@bob two")
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	p.WaitAndSettle(time.Minute)
	p.run("ann", "Messages.Revoke", "conversation_id: %d seq: %d", thread, second)
	p.WaitAndSettle(time.Hour)
	p.want("an hour after the block", retracted)
}
