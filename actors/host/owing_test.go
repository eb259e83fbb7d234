package host

import (
	"slices"
	"testing"

	"kith/actors/entity"
	. "kith/actors/entity/entitytest"
)

func TestNobodyQueuesWorkFasterThanItIsDone(t *testing.T) {
	var walks, tells []*Act
	for to := range uint64(maxOwedWalks) {
		walks, tells = append(walks, GoOn(Add("a"))), append(tells, To(10+to, Add("a")))
	}
	for most, acts := range map[int][]*Act{maxOwedWalks: walks, maxOwedTells: tells} {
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
		if n.settle(); len(n.outbox.owed) != 0 || n.outbox.debtors.Load() != 0 || refused(n.call(telling)) {
			t.Errorf("after %d tells, %v is still owed", most, n.outbox.owed)
		}
		n.settle()
	}
}
