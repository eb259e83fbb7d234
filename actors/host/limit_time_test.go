package host

import (
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	. "kith.example/test/entitytest"
)

func TestTimeBudget_ChargesSlowStepsImmediately(t *testing.T) {
	for told, want := range map[bool][]bool{false: {true, true, false, false}, true: {true, false, false, false}} {
		usual, _ := policy.Profile("kaliu")
		n := newNode(t, func(c *Config) { c.Tenants["acme"] = &usual })
		n.Observe = func(_ *Activation, j *Job, _ entity.Env, out *entity.Outcome) {
			if j != nil && !j.clearsInbox && j.IsTell() == told && out.Err == nil {
				n.elapsed += time.Second
			}
		}
		telling := &DoRequest{CounterId: 1, Acts: []*Act{Say("x"), GoOn(Add("a"))}}
		for range 15 {
			n.Submit(n.call(telling), func(entity.Result) {})
		}
		n.settle()
		if !told && n.elapsed > 5*time.Second {
			t.Errorf("a burst has run for %v", n.elapsed)
		}
		n.Observe = nil
		refused := func(call *entity.Call) (is bool) {
			n.Submit(call, func(r entity.Result) { is = r.Err != nil })
			n.settle()
			return is
		}
		got := []bool{
			refused(n.call(telling)),
			refused(n.call(&DoRequest{CounterId: 3, Acts: []*Act{To(4, Add("a"))}})),
			refused(n.callBy(n.caller("acme", "other"), telling)),
		}
		n.pass(maxPenalty)
		got = append(got, refused(n.call(telling)))
		if !slices.Equal(got, want) {
			t.Errorf("slow tells: %t. Another tell, one elsewhere, that of another person and a later one are refused: %v, want %v", told, got, want)
		}
	}
}
