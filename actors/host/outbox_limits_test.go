package host

import (
	"testing"

	"kith/actors/entity"
	. "kith/actors/entity/entitytest"
)

// flooded has somebody tell ten counters, of which two may run at a time.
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
	if n.turns = append(stuck, n.turns...); len(n.turns) != 4 {
		t.Errorf("%d tells run, want two for each", len(n.turns))
	}
	if n.settle(); len(n.outbox.callers) != 0 || n.PendingTells() != 0 {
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
		method.Yields, call.Method = true, &method
		_, now := n.command(&Job{call: call, done: func(entity.Result) {}})
		return now
	}
	if here, elsewhere := refused(1), refused(3); !here || elsewhere {
		t.Errorf("refused behind the tells: %v, elsewhere: %v", here, elsewhere)
	}
	if n.settle(); refused(1) {
		t.Error("it is still refused")
	}
	n.settle()
}
