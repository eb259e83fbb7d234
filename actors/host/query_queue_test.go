package host

import (
	"fmt"
	"testing"
	"time"

	"kith.example/actors/entity"
	. "kith.example/test/entitytest"
)

// asks submits a query as a user. The result is appended to n.heard.
func (n *node) asks(tenant, user string, gone func() bool) {
	call := n.callBy(n.caller(tenant, user), &LookRequest{CounterId: 1, Acts: []*Act{Get("a")}})
	call.Canceled = gone
	n.Submit(call, func(r entity.Result) {
		said := "ok"
		if r.Err != nil {
			said = r.Err.Code.String()
		}
		n.heard = append(n.heard, user+" "+said)
	})
}

// turnsUntil runs queries until one has the given result, and returns how many ran before it.
func (n *node) turnsUntil(said string) int {
	n.t.Helper()
	for turns := 0; len(n.queries) > 0; turns++ {
		f := n.queries[0]
		n.queries = n.queries[1:]
		n.heard = nil
		f()
		if len(n.heard) > 0 && n.heard[len(n.heard)-1] == said {
			return turns
		}
	}
	n.t.Fatalf("nobody hears %q", said)
	return 0
}

// 26 users overload the query pool. An occasional user waits for at most one query from each of them, instead of their
// whole backlog.
func TestFairQueue_HeavyUserDelaysNoOthers(t *testing.T) {
	const greedy, calls = 26, 7
	n := newNode(t)
	n.numbers(1, Say("x"))
	ask := func() {
		for i := range greedy {
			for range 20 {
				n.asks("acme", fmt.Sprint("greedy", i), nil)
			}
		}
	}
	ask()
	for range calls {
		n.asks("acme", "ann", nil)
		if got := n.turnsUntil("ann ok"); got > greedy {
			t.Errorf("%d questions were answered before ann's, want one of each of the %d others at most", got, greedy)
		}
	}
	// A login takes one turn, and does not wait behind the same user's queries.
	before := 0
	stood := false
	n.Positions(n.caller("acme", "greedy0"), nil, []entity.Ref{entity.Conversation(n.tenant("acme"), 1)}, func(all []entity.Position) {
		stood = all[0].Err == nil
	})
	for ; !stood && len(n.queries) > 0; before++ {
		f := n.queries[0]
		n.queries = n.queries[1:]
		f()
	}
	if !stood || before > greedy+1 {
		t.Errorf("the login was answered: %v, after %d questions", stood, before)
	}
	// Tenants take turns too, so another tenant's user waits for at most one query.
	n.asks("zeta", "zoe", nil)
	if got := n.turnsUntil("zoe ok"); got > 1 {
		t.Errorf("%d questions of another tenant were answered before, want 1 at most", got)
	}
	n.answer()
	if !n.Idle() || n.queue.waiting != 0 || n.queue.turns != 0 || len(n.queue.tenants) != 0 {
		t.Errorf("something is left: %+v", &n.queue)
	}
}

func TestFairQueue_BoundedButAdmitsIdleUser(t *testing.T) {
	n := newNode(t)
	n.numbers(1, Say("x"))
	n.heard = nil
	for range maxLaneLength {
		n.asks("acme", "one", nil)
	}
	n.want("as many as one may", []string(nil)...)
	n.asks("acme", "one", nil)
	n.want("one more", "one exhausted")
	for i := range 2000 {
		for range 10 {
			n.asks("acme", fmt.Sprint("greedy", i%400), nil)
		}
	}
	if n.queue.waiting > maxWaiting*3/4 {
		t.Errorf("%d questions of one tenant wait", n.queue.waiting)
	}
	n.heard = nil
	n.asks("zeta", "zoe", nil)
	n.want("somebody of another tenant", []string(nil)...)
	if len(n.queries) > maxWaiting {
		t.Errorf("the pool was asked for %d turns", len(n.queries))
	}
	n.answer()
	if !n.Idle() || n.queue.waiting != 0 {
		t.Errorf("something is left: %+v", &n.queue)
	}
}

// A client that repeatedly sends queries and disconnects must not delay other clients.
func TestFairQueue_SkipsCanceledQueries(t *testing.T) {
	n := newNode(t)
	n.numbers(1, Say("x"))
	left := false
	for range 100 {
		n.asks("acme", "fickle", func() bool { return left })
	}
	ref := entity.Conversation(n.tenant("acme"), 1)
	n.Replay(n.caller("acme", "fickle"), func() bool { return left }, ref, 0, 9, func(p entity.Page) {
		if p.Err == nil {
			t.Error("a page was read for nobody")
		}
	})
	n.Positions(n.caller("acme", "fickle"), func() bool { return left }, []entity.Ref{ref}, func(all []entity.Position) {
		if all[0].Err == nil {
			t.Error("a position was read for nobody")
		}
	})
	left = true
	n.asks("acme", "fickle", nil) // The client reconnects.
	n.asks("acme", "ann", nil)
	if got := n.turnsUntil("fickle ok"); got > 1 {
		t.Errorf("%d turns went to who has gone", got)
	}
	n.answer()
	if !n.Idle() || n.queue.waiting != 0 || n.queue.turns != 0 {
		t.Errorf("something is left: %+v", &n.queue)
	}
	for range 3 * maxWaiting { // The turns of canceled queries go to later queries.
		n.asks("acme", "fickle", func() bool { return true })
		n.asks("acme", "ann", nil)
		n.queries[0]()
		n.queries = n.queries[1:]
	}
	if len(n.queries) > 2 {
		t.Errorf("%d turns of the pool are left over", len(n.queries))
	}
}

// A Result reports the rows and bytes that the call read and wrote, including the reads of its asks.
func TestResult_ReportsCost(t *testing.T) {
	n := newNode(t)
	n.numbers(1, Say("x"), Set("a", 1))
	n.numbers(2, Say("x"), Set("a", 1))
	one := n.look(1, Get("a"))
	asking := n.look(1, Get("a"), Ask(2))
	if one.Rows == 0 || one.Bytes == 0 || asking.Rows <= one.Rows || asking.Bytes <= one.Bytes {
		t.Errorf("one entity: %d rows, %d bytes; with another: %d, %d", one.Rows, one.Bytes, asking.Rows, asking.Bytes)
	}
	var wrote entity.Result
	n.Submit(n.call(&DoRequest{CounterId: 1, Acts: []*Act{Write(50), Say("x"), To(2, Add("a"))}}), func(r entity.Result) { wrote = r })
	n.settle()
	if wrote.Rows < 50 || wrote.Bytes < 50 {
		t.Errorf("50 rows were written, and the result says %d, %d bytes", wrote.Rows, wrote.Bytes)
	}
	if wrote.Written < 50 || wrote.Effects != 2 {
		t.Errorf("Written = %d, Effects = %d, want at least 50, and 2", wrote.Written, wrote.Effects)
	}
}

// A query may skip entities that have not changed since a revision. If an entity's last write is unknown, it must
// therefore count as just written.
func TestLastWrites_NeverUnderestimates(t *testing.T) {
	n := newNode(t)
	one := entity.Conversation(n.tenant("acme"), 1)
	two := entity.Conversation(n.tenant("acme"), 2)
	n.numbers(1, Say("x"))
	first := n.revision
	n.numbers(2, Say("x"))
	if got := n.lastWrites.last(one); got != first {
		t.Errorf("the last commit of the first = %d, want %d", got, first)
	}
	if got := n.lastWrites.last(two); got != n.revision {
		t.Errorf("the last commit of the second = %d, want %d", got, n.revision)
	}
	n.start()
	if got := n.lastWrites.last(one); got != n.revision {
		t.Errorf("after a restart = %d, want %d: nobody knows", got, n.revision)
	}
}

// To simulate slowness, each query of the greedy user runs the rest of the pool before it returns.
func TestFairQueue_SlowUserLeavesWorkersFree(t *testing.T) {
	n := newNode(t)
	n.numbers(1, Say("x"))
	n.queue.maxRunning = 2
	running := 0
	most := 0
	answered := 0
	work := func() {
		for len(n.queries) > 0 {
			f := n.queries[0]
			n.queries = n.queries[1:]
			f()
		}
	}
	for range 8 {
		n.enqueueRead(n.caller("acme", "greedy"), forQueries, nil, func(*entity.Error) {
			running++
			most = max(most, running)
			n.heard = nil
			n.asks("acme", "ann", nil)
			work()
			if len(n.heard) == 0 {
				t.Error("ann waits for a slow question of somebody else")
			}
			running--
			answered++
		})
	}
	work()
	if most != 2 || answered != 8 || !n.Idle() || len(n.queue.tenants) != 0 {
		t.Errorf("%d ran at once and %d were answered, want 2 and 8; left: %+v", most, answered, &n.queue)
	}
}

func TestResult_ReportsStepTime(t *testing.T) {
	n := newNode(t)
	n.Observe = func(*Activation, *Job, entity.Env, *entity.Outcome) { n.elapsed += time.Second }
	var took time.Duration
	n.Submit(n.callBy(n.caller("acme", "ann"), &DoRequest{CounterId: 1, Acts: []*Act{Say("x")}}), func(r entity.Result) { took = r.Took })
	n.settle()
	if took != time.Second {
		t.Errorf("Took = %v, want 1s", took)
	}
}

// Queries are charged only after they run. Without expiry, a queue of slow queries could run for minutes before any
// limit applies.
func TestFairQueue_SkipsExpiredQueries(t *testing.T) {
	n := newNode(t)
	var got entity.Result
	c := n.call(&LookRequest{CounterId: 1})
	c.Canceled = func() bool { return false }
	n.Submit(c, func(r entity.Result) { got = r })
	n.pass(maxQueryTime + 1)
	n.settle()
	if got.Err != entity.ErrServerOverloaded {
		t.Errorf("it gets %v, %v", got.Reply, got.Err)
	}
}
