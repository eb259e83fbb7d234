package features_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"kith.example/actors/pb"
)

// onlyHandoff runs a round that must hand off one notification and queue none.
func (p *pushFixture) onlyHandoff() userHandoff {
	p.T.Helper()
	devices, handoffs := p.round(true)
	if len(devices) != 0 || len(handoffs) != 1 {
		p.T.Fatalf("%q are due and %d notifications were handed off, want none and 1", devices, len(handoffs))
	}
	return handoffs[0]
}

func TestPush_HandoffNeedsNoResult(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	seq := p.say("ann", p.group, "tulips")
	p.onlyHandoff()
	p.WaitAndSettle(time.Hour)
	p.want("after an hour")
	p.revoke(p.group, seq)
	p.want("revoked", retracted)
}

func TestPush_OnlyANewRunRepeatsAHandoff(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	seq := p.say("ann", p.group, "tulips")
	p.onlyHandoff()
	repeat := func() { p.news[p.group] = &pb.PushLogRange{After: seq - 1, Through: seq} }
	repeat()
	p.want("the same run")
	p.serviceRun++
	repeat()
	p.want("a new run", "Garden|Ann Lee: tulips (silent)")
	p.serviceRun++
	p.say("cat", p.group, "roses")
	p.want("the next message", "Garden|cat: roses")
}

func TestPush_RequeuedHandoffKeepsTheEarlierNotification(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	first := p.say("ann", p.direct, "first")
	p.want("the first", "Ann Lee|first")
	second := p.say("ann", p.direct, "second")
	p.requeue(p.onlyHandoff())
	p.WaitAndSettle(time.Minute)
	p.want("by the timer", "Ann Lee|second")

	p.revoke(p.direct, first)
	third := p.say("ann", p.direct, "third")
	p.requeue(p.onlyHandoff())
	p.revoke(p.direct, third)
	p.want("the unsent one is revoked")
	p.revoke(p.direct, second)
	p.want("the shown one is revoked", retracted)
}

func TestPush_AttemptInFlightAtARestartIsRetracted(t *testing.T) {
	t.Parallel()
	for what, start := range map[string]func(p *pushFixture){
		"handed off": func(p *pushFixture) { p.onlyHandoff() },
		"requeued":   func(p *pushFixture) { p.requeue(p.onlyHandoff()) },
		"queued":     func(p *pushFixture) { p.dueDevices() },
	} {
		p := newPushFixture(t)
		seq := p.say("ann", p.direct, "insult")
		start(p)
		p.serviceRun++
		p.revoke(p.direct, seq)
		p.want(what, retracted)
	}
}

func TestPush_AttemptInFlightAtARestartIsRetractedAfterLeaving(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.say("ann", p.group, "tulips")
	p.requeue(p.onlyHandoff())
	p.serviceRun++
	p.run("bob", "Groups.Leave", "conversation_id: %d", p.group)
	p.want("he has left", blanked)
}

func TestPush_UnknownOutcomeIsRetractedAfterReading(t *testing.T) {
	t.Parallel()
	for what, attempt := range map[string]func(p *pushFixture){
		"failed": func(p *pushFixture) {
			p.outcome = pb.RecordPushResultRequest_FAILED
			p.deliverAll()
			p.outcome = 0
		},
		"in flight at a restart": func(p *pushFixture) {
			p.requeue(p.onlyHandoff())
			p.serviceRun++
		},
	} {
		p := newPushFixture(t)
		seq := p.say("ann", p.direct, "insult")
		attempt(p)
		p.run("bob", "Receipts.MarkRead", "conversation_id: %d seq: %d", p.direct, seq)
		p.moveTime(time.Minute)
		p.want(what + ", and read")
		p.revoke(p.direct, seq)
		p.want(what+", read and revoked", retracted)
	}
}

func TestPush_LostHandoffLeavesNoEarlierNotification(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.say("ann", p.direct, "first")
	p.want("the first", "Ann Lee|first")
	second := p.say("ann", p.direct, "second")
	p.onlyHandoff()
	p.serviceRun++
	p.run("bob", "Push.SetSettings", "settings {off: true}")
	p.news[p.direct] = &pb.PushLogRange{After: second - 1, Through: second}
	p.want("the repeated round cannot tell which one the device shows", blanked)
}

func TestPush_ChangeAfterReceiversStopsTheHandoff(t *testing.T) {
	t.Parallel()
	for what, between := range map[string]func(p *pushFixture, seq uint64){
		"removed": func(p *pushFixture, _ uint64) {
			p.run("ann", "Groups.Remove", `conversation_id: %d user_id: "bob"`, p.group)
		},
		"discreet": func(p *pushFixture, _ uint64) {
			p.run("bob", "Modes.SetDiscreet", "conversation_id: %d on: true", p.group)
		},
		"reviewed": func(p *pushFixture, seq uint64) {
			p.revoke(p.group, seq)
			p.runAsServer("bob", &pb.ReviewPushRequest{ConversationId: p.group})
		},
	} {
		p := newPushFixture(t)
		seq := p.say("ann", p.group, "secret")
		p.afterReceivers = func() { between(p, seq) }
		if got := p.deliverAll(); slices.Contains(got, "Garden|Ann Lee: secret") {
			t.Errorf("%s: pushed %q", what, got)
		}
	}
}

func TestPush_NamesOnlyAVisibleUsername(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.run("cat", "Profiles.ClaimName", `username: "catherine"`)
	p.run("cat", "Privacy.Set", "act: SEND_MESSAGE audience: NOBODY")
	p.say("cat", p.group, "tulips")
	p.want("hidden", "Garden|cat: tulips")
	p.run("cat", "Privacy.Set", "act: SEND_MESSAGE audience: EVERYBODY")
	p.say("cat", p.group, "roses")
	p.want("visible", "Garden|catherine: roses")
}

// One server hands notifications off, and the other queues them all.
func TestPush_HandoffsEqualTheQueue(t *testing.T) {
	t.Parallel()
	const stepTime = 2 * time.Hour // Every backoff ends between two steps.
	for seed := range uint64(8) {
		direct, queued := newPushFixture(t), newPushFixture(t)
		direct.register("cat", `provider: FCM token: "the-token-of-cat"`)
		queued.register("cat", `provider: FCM token: "the-token-of-cat"`)
		rng := rand.New(rand.NewPCG(seed, 0))
		start := direct.Now()
		var sent []uint64
		for step := range 60 {
			action, number := rng.IntN(10), rng.IntN(1000)
			var seq uint64
			for _, p := range []*pushFixture{direct, queued} {
				p.WaitAndSettle(start.Add(time.Duration(step) * stepTime).Sub(p.Now())) // Each call also takes time.
				seq = p.randomAction(action, number, sent)
			}
			if seq != 0 {
				sent = append(sent, seq)
			}
			if action == 0 && len(sent) > 0 {
				sent = slices.Delete(sent, number%len(sent), number%len(sent)+1)
			}
			if rng.IntN(2) == 0 {
				continue
			}
			direct.outcome = []pb.RecordPushResultRequest_Outcome{0, 0, 0, pb.RecordPushResultRequest_FAILED}[rng.IntN(4)]
			queued.outcome = direct.outcome
			if got, want := direct.deliverAll(), queued.deliver(queued.dueDevices()); !slices.Equal(got, want) {
				t.Fatalf("seed %d, step %d: pushed %q, want %q", seed, step, got, want)
			}
		}
	}
}

// randomAction changes the group or bob's settings. sent has the seqs of ann's messages. It returns the seq of a new one.
func (p *pushFixture) randomAction(action, number int, sent []uint64) uint64 {
	p.T.Helper()
	switch {
	case action == 0 && len(sent) > 0:
		p.revoke(p.group, sent[number%len(sent)])
	case action == 1 && len(sent) > 0:
		p.run("ann", "Messages.Edit", `conversation_id: %d seq: %d content {text {text: "edit %d"}}`, p.group, sent[len(sent)-1], number)
	case action == 2 && len(sent) > 0:
		p.run("bob/laptop", "Receipts.MarkRead", "conversation_id: %d seq: %d", p.group, sent[len(sent)-1])
	case action == 3:
		p.run("bob", "Push.SetSettings", "settings {preview: %d}", number%3)
	case action == 4:
		p.run("bob/laptop", "Push.SetForeground", "foreground: %t", number%3 == 0)
	case action == 5:
		p.run("bob", "Dialogs.SetMuted", "conversation_id: %d until: %d", p.group, number%2*9e12)
	case action == 6:
		p.say("cat", p.group, fmt.Sprint("@bob ", number))
	default:
		return p.say("ann", p.group, fmt.Sprint(number))
	}
	return 0
}
