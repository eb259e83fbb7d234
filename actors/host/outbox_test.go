package host

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	. "kith.example/test/entitytest"
)

// The tables of the shards, by their numbers in kernel.proto.
const (
	outboxTable = 0x06
	deadTable   = 0x07
)

// wantRows checks the numbers of outbox rows, dead letters and inbox rows.
func (n *node) wantRows(what string, outbox, dead, heard int) {
	n.t.Helper()
	remembered := 0
	err := n.store.Rows().Scan(nil, nil, false, func(key, _ []byte) bool {
		// The key layout is shard(2) tenant(4) kind(1) id(8) table. Table 0x05 is the inbox.
		if len(key) > 15 && key[6] != 0 && key[15] == 0x05 {
			remembered++
		}
		return true
	})
	if err != nil {
		n.t.Fatal(err)
	}
	if o, d := n.rows(outboxTable), n.rows(deadTable); o != outbox || d != dead || remembered != heard {
		n.t.Errorf("%s: %d tells in the outbox, %d dead, %d heard; want %d, %d, %d", what, o, d, remembered, outbox, dead, heard)
	}
}

func TestOutbox_DeliversAfterCommitAndCleansUp(t *testing.T) {
	n := newNode(t)
	n.submit("teller", 1, Say("x"), To(2, Add("a"), Say("told")))
	n.run()
	if n.PendingTells() != 0 || len(n.turns) > 0 {
		t.Error("a tell was delivered before its commit")
	}
	n.wantRows("before the commit", 0, 0, 0)
	n.commit()
	n.wantRows("when it is durable", 1, 0, 0)
	if n.PendingTells() != 1 || len(n.turns) != 1 {
		t.Errorf("%d tells pending, %d turns; want 1 each", n.PendingTells(), len(n.turns))
	}
	n.run()
	n.commit()
	n.wantRows("when it was heard", 1, 0, 1)
	n.commit()
	n.wantRows("when its row is gone", 0, 0, 1)
	n.settle()
	n.wantRows("when it is forgotten", 0, 0, 0)
	n.want("in order", "teller", "Said 1 of 1", "flush", "Said 1 of 2", "flush", "flush", "flush")
	if n.PendingTells() != 0 {
		t.Errorf("%d tells are pending", n.PendingTells())
	}
	n.wantNumbers("a", n.numbers(2, Get("a")), 1)
}

// order returns acts that emit i as an event, so that the log records the order of delivery.
func order(i int) []*Act { return []*Act{Say(fmt.Sprint(i))} }

// texts returns the texts of a counter's events.
func (n *node) texts(counter uint64) (all []string) {
	n.t.Helper()
	for after, more := uint64(0), true; more; {
		n.Replay(n.caller("acme", "ann"), nil, entity.Conversation(n.tenant("acme"), counter), after, 1000, func(p entity.Page) {
			if p.Err != nil {
				n.t.Fatal(p.Err)
			}
			for _, e := range p.Events {
				all = append(all, e.Body.(*Said).Text)
			}
			after = p.Through
			more = p.More
		})
		n.answer()
	}
	return all
}

func TestOutbox_DeliversInOrderPerPair(t *testing.T) {
	n := newNode(t)
	var want []string
	for i := range 20 {
		n.submit("teller", 1, Say("x"), To(2, order(i)...), To(3, order(i)...))
		want = append(want, fmt.Sprint(i))
		if i%3 == 0 {
			n.run()
		}
		if i%7 == 0 {
			n.commit()
		}
		if len(n.turns) > 3 {
			n.run()
		}
	}
	n.settle()
	for _, counter := range []uint64{2, 3} {
		if got := n.texts(counter); !slices.Equal(got, want) {
			t.Errorf("counter %d heard %q", counter, got)
		}
	}
	n.wantRows("when all is settled", 0, 0, 0)
}

func TestOutbox_ResumesAfterRestart(t *testing.T) {
	// Crash after 0, 1, 2 and more commits. No tell may be lost or run twice.
	for crash := range 12 {
		n := newNode(t)
		var want []string
		for i := range 3 {
			n.submit("teller", 1, Say("x"), To(2, order(i)...))
			want = append(want, fmt.Sprint(i))
		}
		n.run()
		n.commit()
		for range crash {
			n.run()
			if !n.commit() {
				break
			}
		}
		n.run() // The crash discards the outcomes of these Steps.
		n.start()
		n.settle()
		if got := n.texts(2); !slices.Equal(got, want) {
			t.Errorf("a crash after %d commits: heard %q", crash, got)
		}
		if got := n.rows(outboxTable); got != 0 || n.PendingTells() != 0 {
			t.Errorf("a crash after %d commits: %d tells are left", crash, got)
		}
	}
}

func TestOutbox_DuplicateTakesEffectOnce(t *testing.T) {
	n := newNode(t)
	n.submit("teller", 1, Say("x"), To(2, Add("a")), To(2, Add("a"), Refuse(overloaded)), To(2, Panic("a bug")), To(2, Add("b")))
	for more := true; more; {
		for len(n.turns) > 0 {
			next := n.turns[0]
			n.turns = n.turns[1:]
			if next.job.IsTell() {
				next.activation.queued++
				n.unreleased.Add(1)
				next.activation.Run(next.job)
			}
			next.activation.Run(next.job)
		}
		more = n.commit() || len(n.turns) > 0
		if !more && len(n.timers) > 0 && n.elapsed < time.Hour {
			n.pass(maxRetryAfter)
			more = true
		}
	}
	if n.PendingTells() != 3 {
		t.Errorf("%d tells are pending, want the overloaded one and two behind it", n.PendingTells())
	}
	if n.fatal != nil || len(n.timers) != 1 {
		t.Errorf("%v, %d timers, want the one of the overloaded tell", n.fatal, len(n.timers))
	}
}

func TestOutbox_RetriesOverloadWithBackoff(t *testing.T) {
	n := newNode(t)
	n.submit("teller", 1, Say("x"), To(2, Add("a"), Refuse(overloaded)), To(2, Add("b")), To(3, Add("c")))
	n.settle()
	var waits []time.Duration
	for range 12 {
		if len(n.timers) != 1 {
			t.Fatalf("%d timers", len(n.timers))
		}
		wait := n.timers[0].at - n.elapsed
		waits = append(waits, wait)
		n.pass(wait)
		n.settle()
	}
	for i, w := range waits {
		want := min(retryAfter<<i, maxRetryAfter)
		if w != want {
			t.Errorf("wait %d = %v, want %v", i, w, want)
		}
	}
	n.wantRows("while it is overloaded", 2, 0, 0)
	n.wantNumbers("c", n.numbers(3, Get("c")), 1) // Tells between other entities are still delivered.
	n.wantNumbers("a, b", n.numbers(2, Get("a"), Get("b")), 0, 0)
}

func TestOutbox_DeadLettersAfterFivePanics(t *testing.T) {
	n := newNode(t)
	tries := 0
	n.config.Observe = func(_ *Activation, j *Job, _ entity.Env, out *entity.Outcome) {
		if j != nil && j.IsTell() && out.Panic != "" {
			tries++
		}
	}
	n.start()
	n.submit("teller", 1, Say("x"), To(2, Add("a")), To(2, Panic("a bug")), To(2, Add("b")))
	n.settle()
	var waited []time.Duration
	for len(n.timers) > 0 {
		wait := n.timers[0].at - n.elapsed
		waited = append(waited, wait)
		n.pass(wait)
		n.settle()
	}
	want := []time.Duration{retryAfter, 2 * retryAfter, 4 * retryAfter, 8 * retryAfter}
	if tries != maxTries || !slices.Equal(waited, want) {
		t.Errorf("%d tries with waits %v, want %d and %v", tries, waited, maxTries, want)
	}
	n.wantRows("when it is parked", 0, 1, 0)
	n.wantNumbers("a, b", n.numbers(2, Get("a"), Get("b")), 1, 1)

	// The tell is replayed after later tells, panics again, and becomes a dead letter again.
	count, err := n.ReplayDeadLetters()
	if err != nil || count != 1 {
		t.Fatalf("%d replayed, %v", count, err)
	}
	n.commit()
	n.wantRows("when it is replayed", 1, 0, 0)
	n.submit("teller", 1, To(2, Add("c")))
	for n.settle(); len(n.timers) > 0; n.settle() {
		n.pass(n.timers[0].at - n.elapsed)
	}
	n.wantRows("when it is parked again", 0, 1, 0)
	n.wantNumbers("c", n.numbers(2, Get("c")), 1)
}

// Once the cause of its failure is fixed, a replayed dead letter runs, even while later tells between the same entities
// are in flight.
func TestDeadLetters_ReplayRunsTell(t *testing.T) {
	n := newNode(t)
	n.submit("teller", 1, Say("x"), To(2, Add("a")))
	n.run()
	n.commit()
	n.park(1)
	n.submit("teller", 1, To(2, Add("b")), To(2, Add("b")))
	n.run()
	n.commit() // The later tells are in flight.
	if count, err := n.ReplayDeadLetters(); count != 1 || err != nil {
		t.Fatalf("%d replayed, %v", count, err)
	}
	n.submit("teller", 1, To(2, Add("b")))
	n.run()
	n.settle()
	n.wantNumbers("a, b", n.numbers(2, Get("a"), Get("b")), 1, 3)
	n.wantRows("when all is settled", 0, 0, 0)
	if count, err := n.ReplayDeadLetters(); count != 0 || err != nil {
		t.Errorf("%d replayed when there are none, %v", count, err)
	}
}

func TestOutbox_DoesNotRetryRefusal(t *testing.T) {
	n := newNode(t)
	n.submit("teller", 1, Say("x"), To(2, Add("a"), Refuse(denied)), To(2, Add("a")))
	n.settle()
	n.wantRows("after refusals", 0, 0, 0)
	n.wantNumbers("a", n.numbers(2, Get("a")), 1)
	if len(n.timers) > 0 {
		t.Error("a refused tell is tried again")
	}
}

func TestOutbox_DeadLettersTellOverStepLimit(t *testing.T) {
	n := newNode(t)
	n.submit("teller", 1, Say("x"), To(2, Write(1<<20)), To(2, Add("a")))
	n.settle()
	n.wantRows("when it is parked", 0, 1, 0)
	n.wantNumbers("a, told after it", n.numbers(2, Get("a")), 1)
}

func TestDeadLetters_OneReplayAtATime(t *testing.T) {
	n := newNode(t)
	n.submit("teller", 1, Say("x"), To(2, Write(1<<20)))
	n.settle()
	if count, err := n.ReplayDeadLetters(); count != 1 || err != nil {
		t.Fatalf("%d replayed, %v", count, err)
	}
	if _, err := n.ReplayDeadLetters(); err == nil {
		t.Error("a second replay began while the first was under way")
	}
	n.settle() // It is dead-lettered again.
	if count, err := n.ReplayDeadLetters(); count != 1 || err != nil {
		t.Errorf("%d replayed when the first was through, %v", count, err)
	}
}

// park turns all tells in the outbox into dead letters, by briefly running the node without their tenant.
func (n *node) park(tells int) {
	n.t.Helper()
	all := n.config.Tenants
	n.config.Tenants = map[string]*policy.Policy{"zeta": all["zeta"]}
	n.start()
	n.settle()
	n.wantRows("without its tenant", 0, tells, 0)
	n.config.Tenants = all
	n.start()
}

// unknowing restarts the node with a registry that has no methods. The returned function restarts it with the original
// registry.
func (n *node) unknowing() (again func()) {
	n.t.Helper()
	nothing, err := entity.NewIn("kith.nothing")
	if err != nil {
		n.t.Fatal(err)
	}
	known := n.config.Registry
	n.config.Registry = nothing
	n.start()
	return func() {
		n.config.Registry = known
		n.start()
	}
}

// wantWaiting checks the operator's list of work that is waiting because this version does not know its method.
func (n *node) wantWaiting(methods ...string) {
	n.t.Helper()
	deadLetters, all, err := n.DeadLetters(10)
	got := []string{}
	for _, l := range deadLetters {
		if l.ParkedAt.IsZero() {
			got = append(got, l.Method)
		}
	}
	if err != nil || all != len(methods) || !slices.Equal(got, methods) || n.countUnknown() != len(methods) {
		n.t.Errorf("%d wait, listed are %q of %d (%v), want %q", n.countUnknown(), got, all, err, methods)
	}
}

// A rolling upgrade or a downgrade must not lose tells that another version has queued.
func TestOutbox_KeepsUnknownMethod(t *testing.T) {
	n := newNode(t)
	n.submit("teller", 1, Say("x"), To(2, Add("a")), To(3, Add("a")))
	n.run()
	n.commit()
	again := n.unknowing()
	for range 60 {
		n.tick()
	}
	n.wantRows("of a method that nobody knows", 2, 0, 0)
	n.wantWaiting("Counters.Told", "Counters.Told")
	if count, err := n.ReplayDeadLetters(); count != 0 || err != nil {
		t.Errorf("%d replayed, %v", count, err)
	}
	again()
	n.settle()
	n.wantWaiting()
	n.wantNumbers("a", n.numbers(2, Get("a")), 1)
	n.wantNumbers("a", n.numbers(3, Get("a")), 1)
	n.wantRows("when it has run", 0, 0, 0)
}

// A dead letter with an unknown method is kept, and does not block the replay of other dead letters.
func TestDeadLetters_UnknownMethodStays(t *testing.T) {
	n := newNode(t)
	n.submit("teller", 1, Say("x"), To(2, Add("a")))
	n.run()
	n.commit()
	n.park(1)
	again := n.unknowing()
	for range 2 {
		if count, err := n.ReplayDeadLetters(); count != 0 || err != nil {
			t.Errorf("%d replayed, %v", count, err)
		}
	}
	n.wantRows("of a method that nobody knows", 0, 1, 0)
	again()
	if count, err := n.ReplayDeadLetters(); count != 1 || err != nil {
		t.Errorf("%d replayed, %v", count, err)
	}
}

func TestOutbox_DeadLettersTellOfRemovedTenant(t *testing.T) {
	n := newNode(t)
	n.submit("teller", 1, Say("x"), To(2, Add("a")))
	n.run()
	n.commit()
	n.park(1)
	if count, err := n.ReplayDeadLetters(); count != 1 || err != nil {
		t.Errorf("%d replayed, %v", count, err)
	}
	n.settle()
	n.wantNumbers("a", n.numbers(2, Get("a")), 1)
}

func TestOutbox_TellMaySendTells(t *testing.T) {
	n := newNode(t)
	n.submit("teller", 1, Say("x"), To(2, Add("a"), To(3, Add("a"), To(1, Add("a")), To(2, Add("a")))))
	n.settle()
	n.wantRows("when all is settled", 0, 0, 0)
	for counter, want := range map[uint64]uint64{1: 1, 2: 2, 3: 1} {
		n.wantNumbers(fmt.Sprint("a of ", counter), n.numbers(counter, Get("a")), want)
	}
}

// outboxProbe inspects the outbox whenever an event is published.
type outboxProbe struct {
	Listener
	pending func() int
	saw     []int
}

func (e *outboxProbe) Published(event *entity.Event) {
	e.saw = append(e.saw, e.pending())
	e.Listener.Published(event)
}

// A device that connects just after an event is published misses the event, and must wait for the same Step's tells.
// The tells must therefore be queued first.
func TestOutbox_QueuesTellsBeforePublishing(t *testing.T) {
	e := &outboxProbe{}
	n := newNode(t, func(c *Config) {
		e.Listener = c.Listener
		c.Listener = e
	})
	e.pending = func() int { return n.PendingTells() }
	n.submit("teller", 1, Say("x"), To(2, Add("a")))
	n.run()
	n.commit()
	if !slices.Equal(e.saw, []int{1}) {
		t.Errorf("when it was published, %v tells were expected, want 1", e.saw)
	}
}

func TestInbox_CleanedUpAfterCrash(t *testing.T) {
	for crash := range 12 {
		n := newNode(t)
		for i := range 3 {
			n.submit("teller", uint64(10+i), To(2, order(i)...), To(uint64(3+i), Say("told")))
		}
		for range crash {
			n.run()
			n.commit()
		}
		n.start()
		resumed := len(n.turns)
		n.Tick()
		n.turns = slices.Concat(n.turns[resumed:], n.turns[:resumed]) // Run the sweep before the redelivered tells.
		n.settle()
		n.wantRows(fmt.Sprintf("a crash after %d commits", crash), 0, 0, 0)
		if got := n.texts(2); len(got) != 3*min(crash, 1) {
			t.Errorf("a crash after %d commits: heard %q, want each once", crash, got)
		}
	}
}

func TestInbox_SweptInBatches(t *testing.T) {
	n := newNode(t, func(c *Config) { c.MaxTellsPerCaller = 1000 })
	for i := range uint64(seeksPerTick) {
		n.submit("teller", 1, To(2+i, Say("told")))
	}
	for range 3 {
		n.run()
		n.commit()
	}
	n.start()
	n.wantRows("after the crash", 0, 0, seeksPerTick)
	ticks := 0
	for ; !n.sweeper.inboxScan.Done; ticks++ {
		n.Tick()
		n.settle()
	}
	n.wantRows("after the sweep", 0, 0, 0)
	if ticks < 2 || ticks > 5 {
		t.Errorf("the sweep took %d ticks, want 2 to 5", ticks)
	}
}
