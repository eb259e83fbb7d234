package host

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	. "kith.example/test/entitytest"
)

// A node is a Core that the test drives step by step on one goroutine. It also acts as the Core's scheduler, clock and
// listener.
type node struct {
	t *testing.T
	*Core
	store   *Store
	config  Config
	commits int

	turns   []turn
	queries []func()
	timers  []*timer
	wakes   int
	full    bool // the query pool rejects new work
	fatal   error

	wall        time.Time
	elapsed     time.Duration
	clockStatus ClockStatus

	heard []string // released results and events, in order
}

type turn struct {
	activation *Activation
	job        *Job
}

type timer struct {
	at time.Duration
	f  func()
}

func newNode(t *testing.T, change ...func(*Config)) *node {
	t.Helper()
	n := &node{t: t, store: &Store{}, wall: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)}
	reg, err := Registry()
	if err != nil {
		t.Fatal(err)
	}
	dev, _ := policy.Profile("dev")
	bench, _ := policy.Profile("bench")
	n.config = Config{
		Registry: reg, Storage: commitCounter{n.store, n}, Clock: n, Scheduler: n, Listener: n,
		Log:     slog.New(slog.NewTextHandler(io.Discard, nil)),
		Tenants: map[string]*policy.Policy{"acme": &dev, "zeta": &bench},
		Fatal:   func(err error) { n.fatal = errors.Join(n.fatal, err) },
	}
	for _, c := range change {
		c(&n.config)
	}
	n.start()
	return n
}

// start starts the node. If the node ran before, uncommitted writes are lost, as in a crash.
func (n *node) start() {
	n.t.Helper()
	n.turns = nil
	n.queries = nil
	n.timers = nil
	core, err := NewCore(n.config)
	if err != nil {
		n.t.Fatal(err)
	}
	n.Core = core
}

// commitCounter wraps a node's store and counts its commits.
type commitCounter struct {
	*Store
	n *node
}

func (w commitCounter) Commit(group []entity.Write) error {
	w.n.commits++
	return w.Store.Commit(group)
}

// The scheduler.

func (n *node) Spawn(b *Activation) { b.Handle = n }

func (n *node) Send(b *Activation, j *Job) {
	if b.Handle == nil {
		n.t.Errorf("a job for %v, which has been put away", b.Ref())
	}
	n.turns = append(n.turns, turn{b, j})
}

func (n *node) Stop(b *Activation) {
	b.Handle = nil
	if slices.ContainsFunc(n.turns, func(t turn) bool { return t.activation == b }) {
		n.t.Errorf("%v is put away with jobs queued", b.Ref())
	}
}

func (n *node) Wake() { n.wakes++ }

func (n *node) Query(f func()) bool {
	if n.full {
		return false
	}
	n.queries = append(n.queries, f)
	return true
}

func (n *node) After(d time.Duration, f func()) (stop func() bool) {
	t := &timer{n.elapsed + d, f}
	n.timers = append(n.timers, t)
	return func() bool {
		t.f = nil
		n.timers = slices.DeleteFunc(n.timers, func(other *timer) bool { return other == t })
		return true
	}
}

// The clock.

func (n *node) Now() time.Time         { return n.wall } // The system time, unlike n.Core.Now.
func (n *node) Elapsed() time.Duration { return n.elapsed }
func (n *node) Status() ClockStatus    { return n.clockStatus }

// pass advances the wall clock and the monotonic clock, and fires the timers that are due.
func (n *node) pass(d time.Duration) {
	n.wall = n.wall.Add(d)
	n.elapsed = n.elapsed + d
	n.clockStatus.Uptime = n.clockStatus.Uptime + d
	due := n.timers
	n.timers = nil
	for _, t := range due {
		switch {
		case t.f == nil: // An earlier timer stopped this one.
		case t.at <= n.elapsed:
			t.f()
		default:
			n.timers = append(n.timers, t)
		}
	}
}

// The listener.

func (n *node) Published(e *entity.Event) {
	n.heard = append(n.heard, fmt.Sprintf("%s %d of %d", e.Type.Name, e.Seq, e.Ref.ID))
	if e.Seq != 0 && e.Revision == 0 {
		n.t.Errorf("event %d was published without a revision", e.Seq)
	}
}

func (n *node) Released() { n.heard = append(n.heard, "flush") }

// run runs jobs until the queue is empty.
func (n *node) run() {
	for len(n.turns) > 0 {
		t := n.turns[0]
		n.turns = n.turns[1:]
		t.activation.Run(t.job)
	}
}

// commit makes one batch durable and releases its results. It returns false if there was nothing to commit.
func (n *node) commit() bool {
	n.t.Helper()
	g := n.Take()
	if g == nil {
		return false
	}
	if err := n.Sync(g); err != nil {
		n.t.Fatal(err)
	}
	n.Release(g)
	return true
}

// answer runs the pending queries.
func (n *node) answer() {
	for len(n.queries) > 0 {
		f := n.queries[0]
		n.queries = n.queries[1:]
		f()
	}
}

// settle runs everything until nothing is left but timers.
func (n *node) settle() {
	n.t.Helper()
	for more := true; more; {
		n.run()
		n.answer()
		more = n.commit() || len(n.turns)+len(n.queries) > 0
	}
	if n.fatal != nil {
		n.t.Fatalf("fatal: %v", n.fatal)
	}
	if !n.Idle() {
		n.t.Error("everything has run, and the core is not idle")
	}
}

func (n *node) tenant(name string) entity.Tenant {
	t, _ := n.Tenant(name)
	return t
}

func (n *node) caller(tenant, user string) entity.Caller {
	t := n.tenant(tenant)
	return entity.UserCaller(t, user, "phone")
}

// call builds the Call for a request from ann.
func (n *node) call(req proto.Message) *entity.Call {
	n.t.Helper()
	return n.callBy(n.caller("acme", "ann"), req)
}

func (n *node) callBy(by entity.Caller, req proto.Message) *entity.Call {
	n.t.Helper()
	name := "Counters." + strings.TrimSuffix(string(req.ProtoReflect().Descriptor().Name()), "Request")
	c, err := n.Registry.NewCall(n.Registry.ByName(name), by, req)
	if err != nil {
		n.t.Fatal(err)
	}
	return c
}

// submit submits acts to a counter. When the result is released, name is appended to n.heard, with the error code if
// the call failed.
func (n *node) submit(name string, counter uint64, acts ...*Act) {
	n.t.Helper()
	n.submitAs(name, "", counter, acts...)
}

func (n *node) submitAs(name, requestID string, counter uint64, acts ...*Act) {
	n.t.Helper()
	n.Submit(n.call(&DoRequest{CounterId: counter, RequestId: requestID, Acts: acts}), func(r entity.Result) {
		if r.Err != nil {
			name += " " + r.Err.Code.String()
		}
		n.heard = append(n.heard, name)
	})
}

// numbers runs acts on a counter and returns the numbers in the reply.
func (n *node) numbers(counter uint64, acts ...*Act) []uint64 {
	n.t.Helper()
	var result entity.Result
	n.Submit(n.call(&DoRequest{CounterId: counter, Acts: acts}), func(r entity.Result) { result = r })
	n.settle()
	if result.Err != nil {
		n.t.Fatalf("refused: %v", result.Err)
	}
	return result.Reply.(*DoResponse).Numbers
}

// look runs a query on a counter and returns its result.
func (n *node) look(counter uint64, acts ...*Act) (got entity.Result) {
	n.t.Helper()
	n.Submit(n.call(&LookRequest{CounterId: counter, Acts: acts}), func(r entity.Result) { got = r })
	n.answer()
	return got
}

// activations counts the entities in memory.
func (n *node) activations() (count int) {
	for i := range n.shards {
		count += len(n.shards[i].activations)
	}
	return count
}

// want checks the results and events that were released since the last check.
func (n *node) want(what string, want ...string) {
	n.t.Helper()
	if !slices.Equal(n.heard, want) {
		n.t.Errorf("%s: released\n %q, want\n %q", what, n.heard, want)
	}
	n.heard = nil
}

func (n *node) wantNumbers(what string, got []uint64, want ...uint64) {
	n.t.Helper()
	if !slices.Equal(got, want) {
		n.t.Errorf("%s = %d, want %d", what, got, want)
	}
}

// sharing returns three counter IDs: a and b are in the same shard, and c is in a different shard.
func (n *node) sharing() (a, b, c uint64) {
	shard := func(id uint64) uint16 { return entity.Conversation(n.tenant("acme"), id).Shard() }
	a = 1
	b = 2
	c = 2
	for shard(b) != shard(a) {
		b++
	}
	for shard(c) == shard(a) {
		c++
	}
	return a, b, c
}

// rows counts the rows of a per-shard kernel table, such as the outbox or the dead letters.
func (n *node) rows(table byte) (count int) {
	err := n.store.Rows().Scan(nil, nil, false, func(key, _ []byte) bool {
		// The key layout is shard(2) tenant(4) kind(1) table. A shard's own rows have tenant 0 and kind 0.
		if len(key) > 7 && string(key[2:7]) == "\x00\x00\x00\x00\x00" && key[7] == table {
			count++
		}
		return true
	})
	if err != nil {
		n.t.Fatal(err)
	}
	return count
}
