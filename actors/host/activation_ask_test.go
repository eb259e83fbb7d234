package host

import (
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	. "kith.example/test/entitytest"
)

// doOn submits acts to a counter from the given device. The result is appended to n.heard.
func (n *node) doOn(device string, counter uint64, acts ...*Act) {
	n.t.Helper()
	c := n.call(&DoRequest{CounterId: counter, Acts: acts})
	c.Caller.Device = device
	n.Submit(c, func(r entity.Result) {
		if r.Err != nil {
			n.heard = append(n.heard, device+" "+r.Err.Code.String())
			return
		}
		reply := r.Reply.(*DoResponse)
		n.heard = append(n.heard, fmt.Sprint(device, " ", reply.Numbers, reply.Texts))
	})
}

func TestAsk_RerunsStepWithAnswers(t *testing.T) {
	n := newNode(t)
	n.numbers(2, Set("a", 3))
	n.numbers(3, Set("a", 4))
	n.heard = nil
	n.doOn("phone", 1, Add("x"), Ask(2), AskMany(3, 2, 9, 3), Add("x"))
	n.run()
	n.commit()
	n.want("before the answer")
	if len(n.queries) != 1 {
		t.Fatalf("%d queries wait, want one", len(n.queries))
	}
	n.wantNumbers("x, before the answer", n.look(1, Get("x")).Reply.(*LookResponse).Numbers, 0)
	n.settle()
	n.want("in the end", "phone [1 3 4 3 0 4 2] []", "flush")
	if len(n.timers) > 0 {
		t.Errorf("%d timers are left", len(n.timers))
	}
}

// A call that waits for an ask delays only later calls from the same device to the same entity.
func TestAsk_KeepsOrderOfDeviceCalls(t *testing.T) {
	n := newNode(t)
	n.doOn("phone", 1, Ask(2), Add("x"))
	n.doOn("phone", 1, Add("x"))
	n.doOn("phone", 1, Ask(3), Add("x"))
	n.doOn("phone", 1, Add("x"))
	n.doOn("laptop", 1, Add("x"))
	n.doOn("phone", 4, Add("x"))
	n.run()
	n.commit()
	slices.Sort(n.heard)
	n.want("meanwhile", "flush", "laptop [1] []", "phone [1] []")
	n.settle()
	slices.Sort(n.heard) // The results may be released in one commit or in several.
	n.heard = slices.DeleteFunc(n.heard, func(s string) bool { return s == "flush" })
	n.want("in the end", "phone [0 2] []", "phone [0 4] []", "phone [3] []", "phone [5] []")
}

func TestAsk_WorksInTellsAndTimers(t *testing.T) {
	n := newNode(t)
	n.numbers(2, Set("a", 3))
	n.submit("teller", 5, Say("x"), To(1, Add("told"), Ask(2), Add("told")), To(1, Add("told"), Add("last")))
	n.settle()
	n.wantNumbers("told, last", n.numbers(1, Get("told"), Get("last")), 3, 1)
	n.numbers(1, Say("x"), Later("k", n.wall.UnixMilli(), Add("fired"), Ask(2), Add("fired")))
	n.pass(time.Second)
	n.Tick()
	n.settle()
	n.wantNumbers("fired", n.numbers(1, Get("fired")), 2)
	n.wantRows("when all is settled", 0, 0, 0)
}

// A duplicate of a tell that waits for an ask must not run after the original has finished and its inbox row is
// deleted.
func TestAsk_DuplicateTellWaitsForFirst(t *testing.T) {
	n := newNode(t)
	n.submit("teller", 5, Say("x"), To(1, Ask(2), Add("told")))
	n.run()
	n.commit()
	n.Redeliver(n.turns[0].job)
	n.settle()
	n.wantNumbers("told", n.numbers(1, Get("told")), 1)
}

func TestAsk_TimeoutRefusesWithoutEffect(t *testing.T) {
	n, o := newFakeConsumer(t)
	n.doOn("phone", 1, Add("x"), Judge("word"), Add("x"))
	n.doOn("phone", 1, Add("x"))
	n.run()
	n.pass(askTimeout - 1)
	n.run()
	n.want("just before the end")
	n.pass(1)
	n.settle()
	n.want("after it", "phone overloaded", "phone [1] []", "flush")
	o.judge("too late", nil)
	n.settle()
	n.want("when the answer comes")

	n.doOn("phone", 1, Judge("word"), Add("x"))
	n.run()
	o.judge("fine", nil)
	n.settle()
	n.want("when it comes in time", "phone [2] [fine]", "flush")
	n.doOn("phone", 1, Judge("bad"), Add("x"))
	n.run()
	o.judge("", &entity.Error{Code: entity.Denied, Msg: "no"})
	n.settle()
	n.want("when it is a refusal", "phone denied", "flush")
}

// If the query pool is full or does not answer an ask in time, a call fails as overloaded and a tell is retried.
func TestAsk_UnresponsivePoolRefuses(t *testing.T) {
	n := newNode(t)
	n.doOn("phone", 1, Ask(2), Add("x"))
	n.run()
	n.pass(askTimeout)
	n.run()
	n.commit()
	n.want("when nobody has answered", "phone overloaded", "flush")
	n.answer()
	n.full = true
	n.doOn("phone", 1, Ask(2), Add("x"))
	n.settle()
	n.want("when the pool is full", "phone overloaded", "flush")
	n.submit("teller", 5, Say("x"), To(1, Ask(2), Add("x")))
	n.settle()
	n.full = false
	n.pass(retryAfter)
	n.settle()
	n.wantNumbers("x: a tell is tried again", n.numbers(1, Get("x")), 1)
}

func TestAsk_EnforcesLimits(t *testing.T) {
	n := newNode(t)
	many := make([]uint64, 100_000)
	for i := range many {
		many[i] = uint64(i + 2)
	}
	n.doOn("phone", 1, Add("x"), AskMany(many...))
	n.settle()
	n.want("100,000 questions", "phone too_large", "flush")
	again := []*Act{Add("x")}
	for i := range uint64(maxRounds) {
		again = append(again, Ask(i+2))
	}
	n.doOn("phone", 1, again...)
	n.settle()
	n.want("as many rounds as there may be", "phone [1 0 0 0 0 0 0 0 0] []", "flush")
	n.doOn("phone", 1, append(again, Ask(100))...)
	n.settle()
	n.want("one more", "phone overloaded", "flush")
	n.wantNumbers("x", n.numbers(1, Get("x")), 1)
}

func TestAsk_MutualAsksDoNotDeadlock(t *testing.T) {
	n := newNode(t)
	n.numbers(1, Set("x", 5))
	n.numbers(2, Set("x", 7))
	n.heard = nil
	n.doOn("phone", 1, Ask(2), Add("x"))
	n.doOn("laptop", 2, Ask(1), Add("x"))
	n.settle()
	n.want("both", "phone [7 6] []", "laptop [5 8] []", "flush")
}

func TestAsk_RejectsSelf(t *testing.T) {
	n := newNode(t)
	n.doOn("phone", 1, Add("x"), Ask(1))
	n.settle()
	n.want("itself", "phone internal", "flush")
	n.wantNumbers("x", n.numbers(1, Get("x")), 0)
}

// An ask has the permissions of the original caller, and a refusal is returned to the asking handler.
func TestAsk_RefusalIsAnAnswer(t *testing.T) {
	n := newNode(t)
	n.numbers(2, Set("a", 3))
	ask := func(acts ...*Act) (got entity.Result) {
		n.Submit(n.callBy(n.caller("acme", "eve"), &DoRequest{CounterId: 1, Acts: acts}), func(r entity.Result) { got = r })
		n.settle()
		return got
	}
	if r := ask(Add("x"), Ask(2)); r.Err == nil || r.Err.Code != entity.Denied {
		t.Errorf("it replied %v, %v", r.Reply, r.Err)
	}
	if r := ask(Add("x"), AskMany(2)); r.Err != nil || !slices.Equal(r.Reply.(*DoResponse).Numbers, []uint64{1, 0}) {
		t.Errorf("it replied %v, %v", r.Reply, r.Err)
	}
}

// Rows that are read to answer an ask count toward the cost of the call.
func TestAsk_ChargesCaller(t *testing.T) {
	n := newNode(t)
	n.numbers(2, Write(100))
	var got entity.Result
	n.Submit(n.call(&DoRequest{CounterId: 1, Acts: []*Act{Ask(2)}}), func(r entity.Result) { got = r })
	n.settle()
	if got.Rows < 100 {
		t.Errorf("%d rows were counted, want 100 and more", got.Rows)
	}
}

// A crash drops a call that waits for an ask. The call has no effect, and can be retried.
func TestAsk_CrashDropsSuspendedJobs(t *testing.T) {
	n := newNode(t)
	n.submitAs("lost", "r1", 1, Add("x"), Ask(2))
	n.run()
	n.start()
	n.settle()
	n.want("after the crash")
	n.submitAs("again", "r1", 1, Add("x"), Ask(2))
	n.settle()
	n.submitAs("repeated", "r1", 1, Add("x"), Ask(2))
	n.settle()
	n.want("in the end", "again", "flush", "repeated", "flush")
	n.wantNumbers("x", n.numbers(1, Get("x")), 1)
}

// This test runs asks on a real Host, with real goroutines.
func TestAsk_Concurrent(t *testing.T) {
	reg, err := Registry()
	if err != nil {
		t.Fatal(err)
	}
	bench, _ := policy.Profile("bench")
	h, err := Start(Config{
		Registry: reg, Storage: &Store{}, Log: slog.New(slog.DiscardHandler),
		Tenants: map[string]*policy.Policy{"acme": &bench}, Fatal: func(err error) { t.Error(err) },
	})
	if err != nil {
		t.Fatal(err)
	}
	tenant, _ := h.Tenant("acme")
	const users, calls = 8, 40
	var all sync.WaitGroup
	for user := range users {
		caller := entity.Caller{Tenant: tenant, User: fmt.Sprint("u", user), Number: uint64(user + 1), Device: "phone"}
		last := uint64(0)
		for i := range calls {
			acts := []*Act{Add(caller.User)}
			if i%3 == 0 {
				acts = append(acts, Ask(uint64(user+2)), AskMany(20, 21))
			}
			call, refused := reg.NewCall(reg.ByName("Counters.Do"), caller, &DoRequest{CounterId: 1, Acts: acts})
			if refused != nil {
				t.Fatal(refused)
			}
			all.Add(1)
			h.Submit(call, func(r entity.Result) { // Callbacks run in order, on one goroutine.
				defer all.Done()
				if r.Err != nil {
					t.Errorf("refused: %v", r.Err)
				} else if got := r.Reply.(*DoResponse).Numbers[0]; got != last+1 {
					t.Errorf("%s: %d after %d", caller.User, got, last)
				} else {
					last = got
				}
			})
		}
	}
	all.Wait()
	if err := h.Stop(t.Context()); err != nil {
		t.Error(err)
	}
}

// Each call waits for the previous call's ask, so calls arrive faster than they finish.
func TestAsk_HeldCallsAreBoundedAndTimeOut(t *testing.T) {
	n, _ := newFakeConsumer(t)
	for range n.MaxMailbox {
		n.doOn("phone", 1, Judge("word"))
		n.run()
	}
	n.doOn("laptop", 1, Add("x"))
	n.run()
	n.commit()
	if !slices.Contains(n.heard, "laptop [1] []") {
		t.Errorf("another sender is not heard: %v", slices.Compact(n.heard))
	}
	for range 5 {
		n.pass(askTimeout)
		n.run()
	}
	n.settle()
	if n.unreleased.Load() != 0 {
		t.Errorf("%d calls still wait", n.unreleased.Load())
	}
}

// An ask must not wait behind its caller's queries. A tell asks on behalf of its caller, so the wait would also delay
// other users' tells.
func TestAsk_DoesNotQueueBehindCallersQueries(t *testing.T) {
	n := newNode(t)
	for range maxLaneLength {
		n.Submit(n.call(&LookRequest{CounterId: 2}), func(entity.Result) {})
	}
	n.doOn("phone", 1, Ask(2))
	n.run()
	n.settle()
	n.want("with a full line of queries", "phone [0] []", "flush")
}

func TestAsk_DoesNotBlockSweep(t *testing.T) {
	n := newNode(t)
	n.doOn("phone", 1, Ask(2), Add("x"))
	n.run()
	swept := false
	n.post(n.call(&DoRequest{CounterId: 1}).To, &Job{isSweep: true, done: func(entity.Result) { swept = true }}, 0)
	n.run()
	n.commit()
	if !swept {
		t.Error("the sweep did not finish while a call was waiting for its ask")
	}
	n.settle()
}
