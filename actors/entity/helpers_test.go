package entity_test

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/storage/kv"
	. "kith.example/test/entitytest"
)

// The tables of the kernel, by the numbers in kernel.proto.
const (
	logTable      = 0x01
	requestTable  = 0x02
	originTable   = 0x03
	headTable     = 0x04
	heardTable    = 0x05
	outboxTable   = 0x06
	deadTable     = 0x07
	timerTable    = 0x0A
	dueTable      = 0x0B
	floorTable    = 0x0C
	accountTable  = 0x28
	reactionTable = 0x50
	countTable    = 0x7F00
)

// fixture is a store with entities. It commits each Step at once, unless the test holds commits
// back.
type fixture struct {
	*testing.T
	reg      *entity.Registry
	store    *Store
	live     map[entity.Ref]*entity.Memory
	revision uint64
	env      entity.Env
	policy   policy.Policy
	views    int // views that are still open

	signed  bool // replies are stored inline; see newSigned
	held    bool // outcomes stay in queue until settle
	queue   []commit
	pending []*entity.Tell
}

type commit struct {
	m   *entity.Memory
	out entity.Outcome
}

func newFixture(t *testing.T, others ...entity.Feature) *fixture {
	t.Helper()
	reg, err := Registry(others...)
	if err != nil {
		t.Fatal(err)
	}
	pol, _ := policy.Profile("dev")
	w := &fixture{T: t, reg: reg, store: &Store{}, live: map[entity.Ref]*entity.Memory{}, policy: pol}
	w.env = entity.Env{Now: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC), Policy: &w.policy}
	t.Cleanup(func() {
		if w.views != 0 {
			t.Errorf("%d views were not given back", w.views)
		}
	})
	return w
}

var (
	one = entity.Conversation(1, 1)
	two = entity.Conversation(1, 2)
	ann = caller("ann")
	bob = caller("bob")
)

func caller(user string) entity.Caller {
	return entity.UserCaller(1, user, "phone")
}

// memory returns an entity's Memory, and creates it if needed.
func (w *fixture) memory(ref entity.Ref) *entity.Memory {
	m := w.live[ref]
	if m == nil {
		m = entity.NewMemory(ref, w.open)
		w.live[ref] = m
	}
	return m
}

func (w *fixture) open() (entity.Reader, func()) {
	w.views++
	return w.store.Rows(), func() { w.views-- }
}

// restart discards all in-memory state.
func (w *fixture) restart() {
	w.settle()
	w.live = map[entity.Ref]*entity.Memory{}
}

// call builds the Call for a request.
func (w *fixture) call(by entity.Caller, req proto.Message) *entity.Call {
	w.Helper()
	method := "Counters." + strings.TrimSuffix(string(req.ProtoReflect().Descriptor().Name()), "Request")
	c, err := w.reg.NewCall(w.reg.ByName(method), by, req)
	if err != nil {
		w.Fatalf("%s: %v", method, err)
	}
	return c
}

// step runs a call and commits its outcome.
func (w *fixture) step(c *entity.Call) entity.Outcome {
	w.Helper()
	m := w.memory(c.To)
	return w.take(m, m.Step(w.reg, c, w.env))
}

// take commits an outcome, or queues it.
func (w *fixture) take(m *entity.Memory, out entity.Outcome) entity.Outcome {
	w.Helper()
	if out.Fault != nil {
		w.Fatalf("a fault: %v", out.Fault)
	}
	w.queue = append(w.queue, commit{m, out})
	if !w.held {
		w.settle()
	}
	return out
}

// settle commits the queued outcomes one at a time.
func (w *fixture) settle() {
	w.Helper()
	for _, c := range w.queue {
		if len(c.out.Writes) > 0 {
			w.revision++
		}
		for i := range c.out.Writes {
			c.out.Writes[i].SetRevision(w.revision)
		}
		for _, e := range c.out.Events {
			e.Revision = w.revision
		}
		if err := w.store.Commit(c.out.Writes); err != nil {
			w.Fatal(err)
		}
		c.m.MarkDurable(c.out.Version)
		w.pending = append(w.pending, c.out.Tells...)
	}
	w.queue = nil
}

// do runs acts on counter 1 as ann.
func (w *fixture) do(acts ...*Act) entity.Outcome {
	w.Helper()
	return w.step(w.call(ann, &DoRequest{CounterId: 1, Acts: acts}))
}

// must is like do, but fails the test on an error. It returns the numbers in the reply.
func (w *fixture) must(acts ...*Act) []uint64 {
	w.Helper()
	out := w.do(acts...)
	if out.Err != nil {
		w.Fatalf("refused: %v %s", out.Err, out.Panic)
	}
	return out.Reply.(*DoResponse).Numbers
}

// ask runs a query as ann on the durable view of counter 1.
func (w *fixture) ask(req *LookRequest) *LookResponse {
	w.Helper()
	req.CounterId = 1
	out := w.reg.Query(w.store.Rows(), w.call(ann, req), w.env)
	if out.Err != nil {
		w.Fatalf("the query was refused: %v %v %s", out.Err, out.Fault, out.Panic)
	}
	return out.Reply.(*LookResponse)
}

// replay reads a log for a viewer.
func (w *fixture) replay(viewer entity.Caller, after uint64, limit int) entity.Page {
	return w.reg.Replay(w.store.Rows(), one, viewer, &w.policy, after, limit)
}

// event reads one event as stored.
func (w *fixture) event(seq uint64) *entity.Event {
	w.Helper()
	page := w.replay(ann, seq-1, 1)
	if page.Err != nil || len(page.Events) != 1 {
		w.Fatalf("event %d: %d events, %v", seq, len(page.Events), page.Err)
	}
	return page.Events[0]
}

// rows counts the rows of a table of an entity.
func (w *fixture) rows(ref entity.Ref, table uint32) int {
	return w.store.Rows().Count(entity.Range(ref, table))
}

// system counts the rows of a table that belongs to the shards.
func (w *fixture) system(table uint32) (n int) {
	for shard := range uint16(entity.Shards) {
		n += w.store.Rows().Count(entity.System(shard, table))
	}
	return n
}

// dump formats all rows in the store.
func (w *fixture) dump() string {
	var b strings.Builder
	err := w.store.Rows().Scan(nil, nil, false, func(key, val []byte) bool {
		fmt.Fprintf(&b, "%s=%s\n", hex.EncodeToString(key), hex.EncodeToString(val))
		return true
	})
	if err != nil {
		w.Fatal(err)
	}
	return b.String()
}

// spell formats an outcome for comparison, including its encoded bytes.
func spell(out entity.Outcome) string {
	var b bytes.Buffer
	fmt.Fprintf(&b, "err %v repeat %v heard %v panic %v bound %q\n", out.Err, out.Repeat, out.Duplicate, out.Panic != "", out.ExceededLimit)
	if out.Reply != nil {
		fmt.Fprintf(&b, "reply %x\n", encode(out.Reply))
	}
	for _, row := range out.Writes {
		if row.HasRevision { // Ignore the revision, which the committer sets after the Step.
			row.Val = bytes.Clone(row.Val)
			kv.PutRevision(row.Val, 0)
		}
		fmt.Fprintf(&b, "write %x %x %x %v\n", row.Key, row.Val, row.End, row.HasRevision)
	}
	for _, e := range slices.Concat(out.Events, out.Signals) {
		fmt.Fprintf(&b, "event %v %d %d %s %s %v %x %+v\n", e.Ref, e.Seq, e.At, e.By, e.Type.Name, e.Audience.Users, encode(e.Body), entity.HeaderOf(e))
	}
	for _, t := range out.Tells {
		fmt.Fprintf(&b, "tell %v %v %d %s %x\n", t.From, t.Call.To, t.Number, t.Call.Method.Name, encode(t.Call.Req))
	}
	return b.String()
}

func encode(m proto.Message) []byte {
	b, err := entity.Marshal(m)
	if err != nil {
		panic(err)
	}
	return b
}

func wantCode(t *testing.T, err *entity.Error, code entity.Code) {
	t.Helper()
	if err == nil || err.Code != code {
		t.Errorf("refused by %v, want code %v", err, code)
	}
}

func wantNumbers(t *testing.T, what string, got []uint64, want ...uint64) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s = %d, want %d", what, got, want)
	}
}

// seqs returns the seqs of a page's events. A hole appears as its negated first seq, followed by its last seq.
func seqs(page entity.Page) (all []int) {
	for _, e := range page.Events {
		if hole, ok := e.Body.(*pb.Hole); ok {
			all = append(all, -int(hole.From))
		}
		all = append(all, int(e.Seq))
	}
	return all
}

func text(e *entity.Event) string {
	said, _ := e.Body.(*Said)
	return said.GetText()
}
