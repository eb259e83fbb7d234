package host

import (
	"math/rand/v2"
	"testing"

	"kith/actors/entity"
	. "kith/actors/entity/entitytest"
)

// A backfillConsumer handles events in any order that a Follower allows, and checks theirs.
type backfillConsumer struct {
	*fakeConsumer
	t    *testing.T
	last map[entity.Ref]uint64 // the newest event of each log that it has handled
	most int                   // events that were being handled at once
}

func (r *backfillConsumer) Handle(e entity.JournalEntry, done func(error)) {
	if e.Seq > r.last[e.Ref]+1 {
		r.t.Fatalf("event %d of %s came after %d", e.Seq, e.Ref, r.last[e.Ref])
	}
	r.fakeConsumer.Handle(e, func(err error) {
		r.last[e.Ref] = max(r.last[e.Ref], e.Seq)
		done(err)
	})
	r.most = max(r.most, len(r.open))
}

// A new follower that wants the past finds thousands of logs, while more is said, and while the power
// goes again and again.
func TestConsumer_BackfillsWhileHandlingNewEvents(t *testing.T) {
	const logs, long = 2000, 7
	n := newNode(t)
	rng := rand.New(rand.NewPCG(1, 2))
	say := func(counter uint64, times int) {
		var acts []*Act
		for range times {
			acts = append(acts, Say("x"))
		}
		n.submit("a", counter, acts...)
	}
	for i := range uint64(logs) {
		say(i+1, 1+rng.IntN(4))
	}
	say(long, 5*maxBackfillEvents) // One log does not fit into the memory.
	n.settle()
	r := &backfillConsumer{fakeConsumer: &fakeConsumer{}, t: t, last: map[entity.Ref]uint64{}}
	n.config.Consumers = map[string]Consumer{"historian": r}
	n.start()
	for i := 0; i < 3000 || len(r.open) > 0; i++ {
		if i%500 == 499 && i < 2000 {
			r.open, r.asked = nil, nil
			n.start()
		}
		if i < 2000 {
			say(1+rng.Uint64N(2*logs), 1)
		}
		for range min(len(r.open), 1+rng.IntN(8)) {
			at := rng.IntN(len(r.open))
			r.open[0], r.open[at] = r.open[at], r.open[0]
			r.finish(nil)
		}
		if i%10 == 0 {
			n.Tick()
		}
		n.pass(backfillPause)
		n.settle()
	}
	for i := range uint64(2 * logs) {
		ref := entity.Conversation(n.tenant("acme"), i+1)
		if got, want := r.last[ref], n.look(i+1).Reply.(*LookResponse).Head; got != want {
			t.Errorf("%s: the last event that came is %d, want %d", ref, got, want)
		}
	}
	if r.most > maxBackfillEvents+maxBackfillEvents/2 {
		t.Errorf("%d events of the past were in memory", r.most)
	}
	if f := n.consumers.byName["historian"]; f.progress.Load().Read != nil {
		t.Error("it still reads the logs")
	}
	n.Tick()
	n.settle()
	n.wantJournal("in the end", 0)
	n.wantRows("in the end", 0, 0, 0)
	r.asked = nil
	n.start()
	n.Tick()
	n.settle()
	r.want(t, "after another start")
}
