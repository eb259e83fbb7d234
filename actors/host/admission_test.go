package host

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	. "kith.example/test/entitytest"
)

// admits submits a command whose method has the given pace, and reports whether it was queued. Each counter has its own
// caller.
func (n *node) admits(counter uint64, pace time.Duration) bool {
	return n.admitsFrom(n.caller("acme", fmt.Sprint("user", counter)), counter, pace)
}

func (n *node) admitsFrom(caller entity.Caller, counter uint64, pace time.Duration) bool {
	call := n.callBy(caller, &DoRequest{CounterId: counter})
	call.Method = new(*call.Method)
	call.Method.Pace = pace
	_, rejected := n.command(&Job{call: call, done: func(entity.Result) {}})
	return !rejected
}

func TestAdmission_LimitsOnlyStandingQueue(t *testing.T) {
	const burst = minQueueLimit + 10
	for _, c := range []struct {
		name            string
		delays          []time.Duration // of the last interval's commands
		paced, admitted int
	}{
		{"idle", nil, burst, burst},
		{"some slow commands", []time.Duration{time.Second, 0}, burst, burst},
		{"one fast command", append(slices.Repeat([]time.Duration{targetDelay}, 20), 0), minQueueLimit / pacedShare, minQueueLimit},
		{"only slow commands", []time.Duration{targetDelay}, minQueueLimit / pacedShare, minQueueLimit},
	} {
		for pace, want := range map[time.Duration]int{time.Second: c.paced, 0: c.admitted} {
			n := newNode(t)
			got := 0
			// A tenant can fill the queue only if the node has no other tenant.
			n.Served.Update(nil, []entity.Tenant{n.tenant("zeta")})
			for _, delay := range c.delays {
				n.admits(1, 0)
				n.pass(delay)
				n.settle()
			}
			n.admission.tick()
			for i := range burst {
				if n.admits(uint64(1+i), pace) {
					got++
				}
			}
			if got != want {
				t.Errorf("%s, pace %v: admitted %d calls, want %d", c.name, pace, got, want)
			}
			n.settle()
			n.Tick()
			if limited, overflowed := n.admission.limit.Load() != 0, want == minQueueLimit; limited != overflowed {
				t.Errorf("%s, pace %v: limited = %v after fast commands, want %v", c.name, pace, limited, overflowed)
			}
			n.Tick()
			if n.admission.limit.Load() != 0 {
				t.Errorf("%s: the limit outlasts the overload", c.name)
			}
		}
	}
}

func TestAdmission_FloodLeavesRoomForOthers(t *testing.T) {
	n := newNode(t)
	n.admits(1, 0)
	n.pass(targetDelay)
	n.settle()
	n.admission.tick()
	for i := range uint64(2 * minQueueLimit) {
		n.admits(1+i, 0)
	}
	for _, c := range []struct {
		device string
		want   *entity.Error
	}{{"phone", limiter.ErrShareExceeded}, {"", entity.ErrServerOverloaded}} {
		flooder := entity.UserCaller(n.tenant("acme"), "user1", c.device)
		if r, _ := n.command(&Job{call: n.callBy(flooder, &DoRequest{CounterId: 1})}); r.Err != c.want {
			t.Errorf("device %q: the flooding tenant gets %v, want %v", c.device, r.Err, c.want)
		}
	}
	if !n.admitsFrom(n.caller("zeta", "zoe"), 1, 0) {
		t.Error("another tenant's command was rejected")
	}
	n.settle()
	if used := n.admission.slots.Stats().Used; used != 0 {
		t.Errorf("%d slots are still held, want none", used)
	}
}

func TestCommit_DeferrableWaitsForNextCommit(t *testing.T) {
	n := newNode(t, func(c *Config) { c.CommitDelay = time.Millisecond })
	submitDeferrable := func() {
		call := n.call(&DoRequest{CounterId: 1, Acts: []*Act{Say("x")}})
		call.Method = new(*call.Method)
		call.Method.Deferrable = true
		n.Submit(call, func(entity.Result) { n.heard = append(n.heard, "deferred") })
		n.run()
		if n.commit() {
			t.Fatal("a deferrable command started a commit")
		}
		n.want("before the commit")
	}
	n.settle()
	for range 2 {
		n.heard = nil
		submitDeferrable()
		n.submit("other", 2, Say("y"))
		n.run()
		if !n.commit() || !n.Idle() {
			t.Fatalf("the next commit released only %q", n.heard)
		}
		n.heard = nil
		submitDeferrable()
		wakes := n.wakes
		n.pass(time.Millisecond)
		if n.wakes == wakes || !n.commit() || !n.Idle() {
			t.Fatal("no commit started after CommitDelay")
		}
	}
}

func TestCommit_DeferrableTellStartsNone(t *testing.T) {
	for deferrable, want := range map[bool]int{false: 3, true: 1} { // The command, the tell, and its removal.
		n := newNode(t, func(c *Config) {
			c.CommitDelay = time.Millisecond
			c.Observe = func(_ *Activation, _ *Job, _ entity.Env, out *entity.Outcome) {
				for _, tell := range out.Tells {
					tell.Call.Method = new(*tell.Call.Method)
					tell.Call.Method.Deferrable = deferrable
				}
			}
		})
		n.settle()
		n.submit("teller", 1, Say("x"), To(2, Add("a")))
		started := 0
		for range 5 {
			n.run()
			if n.commit() {
				started++
				continue
			}
			n.pass(time.Millisecond)
			n.commit()
		}
		if started != want || !n.Idle() {
			t.Errorf("deferrable %v: %d commits started at once, want %d; idle: %v", deferrable, started, want, n.Idle())
		}
	}
}
