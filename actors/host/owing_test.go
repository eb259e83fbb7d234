package host

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"kith/actors/entity"
	. "kith/actors/entity/entitytest"
)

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
			n.Submit(call, func(r entity.Result) { is = r.Err != nil && r.Err.Code == entity.Overloaded })
			n.run()
			n.commit()
			return is
		}
		telling := &DoRequest{CounterId: 3, Acts: []*Act{To(4, Add("a"))}}
		urgent := n.call(telling)
		method := *urgent.Method
		method.Urgent, urgent.Method = true, &method
		got := []bool{
			refused(n.call(telling)), refused(n.call(&DoRequest{CounterId: 3, Acts: []*Act{Say("hello")}})),
			refused(n.callBy(n.caller("acme", "other"), telling)), refused(urgent),
		}
		if want := []bool{true, false, false, false}; !slices.Equal(got, want) {
			t.Errorf("behind %d tells, another one, a message, that of another person and an urgent one are refused: %v, want %v", most, got, want)
		}
		n.turns = append(n.turns, stuck...)
		if n.settle(); len(n.outbox.backlogs) != 0 || n.outbox.overLimit.Load() != 0 || refused(n.call(telling)) {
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
	if n.commit(); n.rows(dueTable) != walks-maxYielding-1 {
		t.Errorf("after a long wait %d are left, want one fewer", n.rows(dueTable))
	}
	for range 3 {
		n.Tick()
		n.settle()
	}
	n.wantNumbers("in the end", n.numbers(2, Get("a")), walks*yieldFrom)
}
