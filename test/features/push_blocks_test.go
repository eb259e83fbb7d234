package features_test

import (
	"testing"
	"time"

	"kith/actors/pb"
)

func TestWhoIsBlockedRingsNoPhoneThroughATribe(t *testing.T) {
	found := func(p *pocket, how string) uint64 {
		return p.run("bob", "Tribes.Create", `request_id: "2" name: "Paddlers" %s`, how).(*pb.CreateTribeResponse).ConversationId
	}
	for name, prepare := range map[string]func(p *pocket) (pester func()){
		"requests to join": func(p *pocket) func() {
			tribe := found(p, "visibility: LISTED")
			return func() {
				p.run("eve", "Groups.AskToJoin", "conversation_id: %d", tribe)
				p.run("eve", "Groups.WithdrawRequest", "conversation_id: %d", tribe)
			}
		},
		"reports": func(p *pocket) func() {
			tribe := found(p, "visibility: PUBLIC")
			p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
			p.mute(tribe)
			return func() {
				seq := p.run("cat", "Messages.Send", `conversation_id: %d content {text {text: "hi"}} readers {kind: PUBLIC}`, tribe).(*pb.SendResponse).Seq
				p.run("eve", "Reports.Send", "conversation_id: %d seq: %d reason: SPAM", tribe, seq)
			}
		},
	} {
		p := newPocket(t)
		pester := prepare(p)
		p.run("bob", "Privacy.Block", `user_id: "eve"`)
		for range 8 {
			pester()
			p.rings()
			p.after(time.Hour + time.Minute)
		}
		if p.rung > 0 {
			t.Errorf("%s: it has rung %d times in a night", name, p.rung)
		}
	}
}

func TestAPlainCommentDoesNotRingAnEarlierMentionAgain(t *testing.T) {
	p := newPocket(t)
	tribe, _, thread := p.discussion()
	p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
	p.say("ann", thread, "@bob one")
	p.want("a mention", mentioned)
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	p.after(2 * time.Hour)
	p.say("cat", thread, "plain")
	p.want("a comment in a muted tribe")
}

func TestABlockDropsNoTakeBack(t *testing.T) {
	p := newPocket(t)
	tribe, _, thread := p.discussion()
	p.say("ann", thread, "@bob one")
	p.want("a mention", mentioned)
	p.run("bob", "Groups.Leave", "conversation_id: %d", tribe)
	p.run("bob", "Privacy.Block", `user_id: "eve"`)
	if got := p.send(p.owe()); len(got) == 0 {
		t.Error("the mention stays on the phone")
	}
}

func TestAMentionWhosePushHasFailedDoesNotRingAfterABlock(t *testing.T) {
	p := newPocket(t)
	_, _, thread := p.discussion()
	p.outcome = pb.SettlePushRequest_FAILED
	p.say("ann", thread, "@bob one")
	p.send(p.owe())
	p.outcome = 0
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	p.after(time.Minute)
	p.want("after the block", takenBack)
}

func TestWhatWaitsForItsPaceDoesNotRingAfterABlock(t *testing.T) {
	p := newPocket(t)
	tribe, _, thread := p.discussion()
	p.say("ann", thread, "@bob one")
	p.want("a mention", mentioned)
	p.say("ann", thread, "@bob two")
	p.want("another one, before he has looked")
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	p.after(time.Hour)
	p.want("an hour after the block", takenBack)
	p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
	p.say("cat", thread, "@bob three")
	p.after(time.Hour)
	p.want("a mention by somebody else", mentioned)
}

func TestDeletingACommentDoesNotBringBackARingThatABlockHasDropped(t *testing.T) {
	p := newPocket(t)
	_, _, thread := p.discussion()
	p.say("ann", thread, "@bob one")
	p.want("a mention", mentioned)
	second := p.say("ann", thread, "@bob two")
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	p.after(time.Minute)
	p.run("ann", "Messages.Revoke", "conversation_id: %d seq: %d", thread, second)
	p.after(time.Hour)
	p.want("an hour after the block", takenBack)
}
