package host

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	. "kith.example/test/entitytest"
)

// flooded returns a node on which one caller has sent tells to ten counters. Only two of the tells may run at a time.
func flooded(t *testing.T) *node {
	n := newNode(t, func(c *Config) { c.MaxTellsPerCaller = 2 })
	var acts []*Act
	for to := range uint64(10) {
		acts = append(acts, To(10+to, Add("a")))
	}
	n.submit("flooder", 1, acts...)
	n.run()
	n.commit()
	return n
}

func TestOutbox_LimitsConcurrentTellsPerCaller(t *testing.T) {
	n := flooded(t)
	for range 5 {
		if len(n.turns) < 2 || n.outbox.callers[n.call(&DoRequest{CounterId: 1}).Caller.Ref()].running != 2 {
			t.Fatalf("%d jobs, and the floods %v", len(n.turns), n.outbox.callers)
		}
		n.run()
		n.commit()
	}
	n.settle()
	n.wantNumbers("the last", n.numbers(19, Get("a")), 1)
	if len(n.outbox.callers) != 0 || n.PendingTells() != 0 {
		t.Errorf("%d floods and %d tells are left", len(n.outbox.callers), n.PendingTells())
	}
}

func TestOutbox_FloodDoesNotDelayOtherCallers(t *testing.T) {
	n := flooded(t)
	stuck := n.turns
	n.turns = nil
	other := n.callBy(n.caller("acme", "other"), &DoRequest{CounterId: 1, RequestId: "r", Acts: []*Act{To(19, Add("a")), To(20, Add("a"))}})
	n.Submit(other, func(entity.Result) {})
	for range 6 {
		n.run()
		n.commit()
	}
	if left := n.PendingTells(); left != 9 {
		t.Errorf("%d tells are left, want the nine of the flood that nobody else waits for", left)
	}
	n.turns = stuck
	n.settle()
	n.wantNumbers("the counter that both have told", n.numbers(19, Get("a")), 2)
}

func TestOutbox_SharedPairsGetNoExtraTurns(t *testing.T) {
	n := flooded(t)
	stuck := n.turns
	n.turns = nil
	var acts []*Act
	for to := range uint64(10) {
		acts = append(acts, To(10+to, Add("a")))
	}
	n.Submit(n.callBy(n.caller("acme", "accomplice"), &DoRequest{CounterId: 1, RequestId: "r", Acts: acts}), func(entity.Result) {})
	n.run()
	n.commit()
	n.turns = append(stuck, n.turns...)
	if len(n.turns) != 4 {
		t.Errorf("%d tells run, want two for each", len(n.turns))
	}
	n.settle()
	if len(n.outbox.callers) != 0 || n.PendingTells() != 0 {
		t.Errorf("%d floods and %d tells are left", len(n.outbox.callers), n.PendingTells())
	}
	n.wantNumbers("the last", n.numbers(19, Get("a")), 2)
}

func TestOutbox_YieldingMethodIsRefusedWhileQueueIsLong(t *testing.T) {
	n := newNode(t)
	var acts []*Act
	for range 3 * maxQueued {
		acts = append(acts, To(2, Add("a")))
	}
	n.submit("teller", 1, acts...)
	n.run()
	n.commit()
	refused := func(counter uint64) bool {
		call := n.call(&DoRequest{CounterId: counter})
		method := *call.Method
		method.Yields = true
		call.Method = &method
		_, now := n.command(&Job{call: call, done: func(entity.Result) {}})
		return now
	}
	if here, elsewhere := refused(1), refused(3); !here || elsewhere {
		t.Errorf("refused behind the tells: %v, elsewhere: %v", here, elsewhere)
	}
	n.settle()
	if refused(1) {
		t.Error("it is still refused")
	}
	n.settle()
}

func TestBackpressure_RefusesCallerWithBacklog(t *testing.T) {
	var walks, tells []*Act
	for to := range uint64(maxBacklogContinuations) {
		walks, tells = append(walks, GoOn(Add("a"))), append(tells, To(10+to, Add("a")))
	}
	for most, acts := range map[int][]*Act{maxBacklogContinuations: walks, maxBacklogTells: tells} {
		n := newNode(t)
		for range most / len(acts) {
			n.submit("teller", 1, acts...)
		}
		n.run()
		n.commit()
		stuck := n.turns
		n.turns = nil
		refused := func(call *entity.Call) (is bool) {
			n.Submit(call, func(r entity.Result) { is = r.Err == entity.ErrTooManyPendingJobs })
			n.run()
			n.commit()
			return is
		}
		telling := &DoRequest{CounterId: 3, Acts: []*Act{To(4, Add("a"))}}
		urgent := n.call(telling)
		method := *urgent.Method
		method.Urgent = true
		urgent.Method = &method
		got := []bool{
			refused(n.call(telling)), refused(n.call(&DoRequest{CounterId: 3, Acts: []*Act{Say("hello")}})),
			refused(n.callBy(n.caller("acme", "other"), telling)), refused(urgent),
		}
		if want := []bool{true, false, false, false}; !slices.Equal(got, want) {
			t.Errorf("behind %d tells, another one, a message, that of another person and an urgent one are refused: %v, want %v", most, got, want)
		}
		n.turns = append(n.turns, stuck...)
		n.settle()
		if len(n.outbox.backlogs) != 0 || n.outbox.overLimit.Load() != 0 || refused(n.call(telling)) {
			t.Errorf("after %d tells, %v is still owed", most, n.outbox.backlogs)
		}
		n.settle()
	}
}

func TestBackpressure_DefersYieldingTimers(t *testing.T) {
	n := newNode(t)
	for _, m := range n.Registry.Methods() {
		m.Yields = m.Internal
	}
	const walks = 3 * maxYielding
	for walk := range walks {
		n.submit("set", 1, Later(fmt.Sprint(walk), n.in(time.Minute), slices.Repeat([]*Act{To(2, Add("a"))}, yieldFrom)...))
	}
	n.settle()
	n.pass(time.Minute)
	for range 3 {
		n.Tick()
		n.run()
		n.commit()
	}
	if left := n.rows(dueTable); left != walks-maxYielding {
		t.Errorf("%d of %d timers are left while the tells of the first %d wait", left, walks, maxYielding)
	}
	n.pass(maxYield)
	n.Tick()
	n.run()
	n.commit()
	if n.rows(dueTable) != walks-maxYielding-1 {
		t.Errorf("after a long wait %d are left, want one fewer", n.rows(dueTable))
	}
	for range 3 {
		n.Tick()
		n.settle()
	}
	n.wantNumbers("in the end", n.numbers(2, Get("a")), walks*yieldFrom)
}

func TestOutbox_LongQueueStaysOnDiskAndInOrder(t *testing.T) {
	const all, crashAt = 3000, 1000
	n := newNode(t)
	var want []string
	for i := range all / 100 {
		var acts []*Act
		for j := range 100 {
			acts = append(acts, To(2, order(i*100+j)...))
			want = append(want, fmt.Sprint(i*100+j))
		}
		n.submit("a", 1, append(acts, Say("x"))...)
	}
	most := 0
	for i := 0; ; i++ {
		n.run()
		if !n.commit() {
			break
		}
		most = max(most, n.inMemory())
		if i == crashAt {
			n.run()
			n.start()
		}
	}
	if most > maxQueued {
		t.Errorf("%d were in memory, want at most %d", most, maxQueued)
	}
	got := n.texts(2)
	for i := range got {
		if i < len(want) && got[i] != want[i] {
			t.Fatalf("tell %s came where %s was due", got[i], want[i])
		}
	}
	if len(got) != all {
		t.Errorf("%d were heard, want %d", len(got), all)
	}
	n.wantRows("in the end", 0, 0, 0)
}

// Dead letters are replayed while their sender and receiver have more pending tells than fit in memory.
func TestDeadLetters_ReplayedOnceInLongQueue(t *testing.T) {
	n := newNode(t)
	const dead, all = 5, 300
	tell := func(from, through int) {
		var acts []*Act
		for i := from; i < through; i++ {
			acts = append(acts, To(2, order(i)...))
		}
		n.submit("a", 1, append(acts, Say("x"))...)
		n.run()
		n.commit()
	}
	tell(0, dead)
	n.park(dead)
	tell(dead, all)
	if count, err := n.ReplayDeadLetters(); count != dead || err != nil {
		t.Fatalf("%d replayed, %v", count, err)
	}
	n.commit()
	n.run()
	n.start() // The restart interrupts the replay.
	n.settle()
	var before, later []string
	for _, text := range n.texts(2) {
		if len(text) == 1 && text < fmt.Sprint(dead) {
			before = append(before, text)
		} else {
			later = append(later, text)
		}
	}
	for i, text := range later {
		if text != fmt.Sprint(dead+i) {
			t.Fatalf("tell %s came where %d was due", text, dead+i)
		}
	}
	if len(later) != all-dead || !slices.Equal(before, []string{"0", "1", "2", "3", "4"}) {
		t.Errorf("%d later ones were heard, want %d; of the dead %q", len(later), all-dead, before)
	}
	n.wantRows("in the end", 0, 0, 0)
	if count, err := n.ReplayDeadLetters(); count != 0 || err != nil {
		t.Errorf("%d replayed when there are none, %v", count, err)
	}
}

// A dead-lettered timer is replayed as a tell from the entity to itself. Its number is higher than the numbers of
// pending tells, which must still run.
func TestDeadLetters_ReplayedTimerSkipsNoTell(t *testing.T) {
	n := newNode(t)
	const all = 3 * maxQueued
	acts := []*Act{Say("x"), Later("a", n.in(time.Second), Write(1<<20))}
	for range all {
		acts = append(acts, GoOn(Add("a")))
	}
	n.submit("a", 1, acts...)
	n.run()
	n.commit()
	first := n.turns // The entity's first tell to itself.
	n.turns = nil
	n.pass(time.Second)
	n.Tick()
	for n.run(); n.commit(); n.run() {
	}
	n.wantRows("when the timer is parked", all, 1, 0)
	if count, err := n.ReplayDeadLetters(); count != 1 || err != nil {
		t.Fatalf("%d replayed, %v", count, err)
	}
	n.commit()
	n.turns = append(n.turns, first...)
	n.settle()
	n.wantRows("in the end", 0, 1, 0)
	n.wantNumbers("a", n.numbers(1, Get("a")), all)
}
