package host

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	. "kith.example/test/entitytest"
)

// fakeConsumer handles events and answers external asks when the test tells it to.
type fakeConsumer struct {
	asked []string // events, in the order in which they came: "counter/seq"
	open  []pendingEvent

	questions []externalAsk // unanswered asks
}

type pendingEvent struct {
	entity.JournalEntry
	done func(error)
}

func (o *fakeConsumer) Wants(entity.Tenant) bool { return true }

func (o *fakeConsumer) Handle(e entity.JournalEntry, done func(error)) {
	o.asked = append(o.asked, fmt.Sprint(e.Ref.ID, "/", e.Seq))
	o.open = append(o.open, pendingEvent{e, done})
}

func (o *fakeConsumer) Answer(q *entity.PendingAsk, done func()) {
	o.questions = append(o.questions, externalAsk{q, done})
}

// judge answers the oldest unanswered ask.
func (o *fakeConsumer) judge(verdict string, err *entity.Error) {
	a := o.questions[0]
	o.questions = o.questions[1:]
	a.Answer(&JudgeResponse{Verdict: verdict}, err)
	a.done()
}

// externalAsk is an unanswered ask to an external server.
type externalAsk struct {
	*entity.PendingAsk
	done func()
}

// finish completes the oldest unfinished event with err.
func (o *fakeConsumer) finish(err error) {
	h := o.open[0]
	o.open = o.open[1:]
	h.done(err)
}

// newFakeConsumer returns a node and a fakeConsumer that receives the events of its counters.
func newFakeConsumer(t *testing.T) (*node, *fakeConsumer) {
	t.Helper()
	o := &fakeConsumer{}
	return newNode(t, func(c *Config) {
		c.Consumers = map[string]Consumer{"clerk": o}
		c.Resolver = o
	}), o
}

func (o *fakeConsumer) want(t *testing.T, what string, want ...string) {
	t.Helper()
	if !slices.Equal(o.asked, want) {
		t.Errorf("%s: asked for %q, want %q", what, o.asked, want)
	}
	o.asked = nil
}

var errBusy = errors.New("nobody is in")

// journalTable is the number of the journal in kernel.proto.
const journalTable = 0x0F

func (n *node) wantJournal(what string, want int) {
	n.t.Helper()
	if got := n.rows(journalTable); got != want {
		n.t.Errorf("%s: the journal has %d rows, want %d", what, got, want)
	}
}

func TestConsumer_HandlesEventsInOrderPerEntity(t *testing.T) {
	n, o := newFakeConsumer(t)
	n.submit("a", 1, Say("milk"), Note(1), Say("bread"))
	n.submit("b", 2, Say("tea"))
	n.run()
	o.want(t, "before the commit")
	n.settle()
	o.want(t, "when they are durable", "1/1", "2/1")
	n.submit("c", 1, Say("salt"))
	n.settle()
	o.want(t, "while one is being handled")
	for _, want := range []string{"1/3", "", "1/4", ""} {
		o.finish(nil)
		n.settle()
		o.want(t, "then", strings.Fields(want)...)
	}
	n.wantRows("in the end", 0, 0, 0)
	n.wantJournal("before the next second", 2)
	n.Tick()
	n.settle()
	n.wantJournal("after it", 0)
	commits := n.commits
	n.Tick()
	n.settle()
	if n.commits != commits {
		t.Error("a node on which nothing happens writes")
	}
}

func TestConsumer_JournalIsEmptyWithoutAny(t *testing.T) {
	n := newNode(t)
	n.submit("a", 1, Say("x"))
	n.settle()
	n.wantJournal("without consumers", 0)
	o := &fakeConsumer{}
	n.config.Consumers = map[string]Consumer{"clerk": o}
	n.start()
	n.submit("a", 1, Say("y"))
	n.submit("b", 2, Add("a")) // Emits no event.
	n.settle()
	o.want(t, "a consumer that does not want the past", "1/2")
	n.config.Consumers = nil
	n.start()
	n.Tick()
	n.settle()
	n.wantJournal("when nobody follows any more", 0)
}

func TestConsumer_FailureBlocksOnlyItsEntity(t *testing.T) {
	n, o := newFakeConsumer(t)
	n.submit("a", 1, Say("milk"), Say("bread"))
	n.settle()
	for i := range 16 {
		o.want(t, "again", "1/1")
		failed := o.open[0].done
		o.finish(errBusy)
		failed(errBusy) // A second call of done is ignored.
		n.settle()
		if len(n.timers) != 1 {
			t.Fatalf("%d waits, want one", len(n.timers))
		}
		n.submit("b", 2, Say("tea"))
		n.settle()
		o.want(t, "of another counter", fmt.Sprint("2/", i+1))
		o.finish(nil)
		n.Tick()
		n.settle()
		n.wantRows("what has failed, and what comes after it", 2, 0, 0)
		n.wantJournal("when the others are done", 0)
		wait := n.timers[0].at - n.elapsed
		if want := min(retryAfter<<i, maxTaskRetryAfter); wait < want || wait >= 2*want {
			t.Errorf("wait %d = %v, want %v or somewhat more", i, wait, want)
		}
		n.pass(wait)
		n.settle()
	}
	o.want(t, "at last", "1/1")
	n.submit("a", 1, Say("salt"))
	n.settle()
	for _, want := range []string{"1/2", "1/3", ""} {
		o.finish(nil)
		n.settle()
		o.want(t, "then", strings.Fields(want)...)
	}
	n.wantRows("in the end", 0, 0, 0)
}

func TestConsumer_ForcedRetryRunsOnce(t *testing.T) {
	n, o := newFakeConsumer(t)
	n.submit("a", 1, Say("milk"))
	n.settle()
	o.finish(errBusy)
	n.settle()
	tenant, _ := n.Tenant("acme")
	name := n.consumers.all[0].Name
	if mine, others := n.PendingEvents(name, tenant, false), n.PendingEvents(name, tenant+1, true); len(mine) != 1 || len(others) != 0 {
		t.Errorf("owed: %v, and to another tenant %v", mine, others)
	}
	o.want(t, "before", "1/1")
	n.PendingEvents(name, tenant, true)
	n.PendingEvents(name, tenant, true)
	n.settle()
	o.want(t, "hurried twice", "1/1")
	n.pass(time.Second)
	n.settle()
	o.want(t, "after its delay")
}

func TestConsumer_DeadLettersExpiredEvent(t *testing.T) {
	n, o := newFakeConsumer(t)
	giveUp := TaskRetryWindow.Of(n.config.Tenants["acme"])
	n.submit("a", 1, Say("milk"), Say("bread"))
	n.settle()
	o.finish(errBusy)
	n.settle()
	n.pass(giveUp)
	o.finish(errBusy)
	n.settle()
	n.wantRows("at the last moment", 2, 0, 0)
	n.pass(maxTaskRetryAfter)
	o.finish(errBusy)
	n.settle()
	n.wantRows("when it is given up", 1, 1, 0)
	dead, all, err := n.DeadLetters(10)
	if err != nil || all != 1 || dead[0].Method != "clerk" || !strings.Contains(dead[0].Reason, errBusy.Error()) ||
		!strings.Contains(dead[0].Reason, giveUp.String()) {
		t.Errorf("dead letters: %+v, %v", dead, err)
	}
	o.want(t, "then", "1/1", "1/1", "1/1", "1/2")
	if count, err := n.ReplayDeadLetters(); count != 1 || err != nil {
		t.Fatalf("%d replayed, %v", count, err)
	}
	n.settle()
	o.finish(nil)
	n.settle()
	o.want(t, "when it is replayed, old as it is", "1/1")
	o.finish(nil)
	n.settle()
	n.wantRows("in the end", 0, 0, 0)
}

// After a crash, the consumer receives all unhandled events again, and also events that it handled just before the
// crash.
func TestConsumer_ResumesAfterRestart(t *testing.T) {
	n, o := newFakeConsumer(t)
	n.submit("a", 1, Say("milk"), Say("bread"))
	n.submit("b", 2, Say("tea"))
	n.settle()
	o.finish(nil) // The node crashes before it records this success.
	o.open = nil
	n.start()
	n.Tick()
	n.settle()
	o.want(t, "after the restart", "1/1", "2/1", "1/2", "1/1", "2/1")
	o.finish(errBusy)
	o.finish(nil)
	n.settle()
	n.start() // One counter's events are now in the outbox.
	n.Tick()
	n.settle()
	o.want(t, "after another restart", "1/1", "2/1")
	o.open = o.open[len(o.open)-2:]
	o.finish(nil)
	n.settle()
	o.want(t, "then", "1/2")
}

// Each event gets a delivery attempt, even if the server was down for longer than the retry period.
func TestConsumer_CatchesUpAfterAWeek(t *testing.T) {
	n, o := newFakeConsumer(t)
	n.submit("a", 1, Say("milk"), Say("bread"))
	n.run()
	n.commit()
	n.pass(7 * 24 * time.Hour)
	n.start()
	n.Tick()
	n.settle()
	o.finish(errBusy)
	n.settle()
	n.wantRows("after a failure", 2, 0, 0)
	n.pass(retryAfter * 2)
	o.finish(nil)
	n.settle()
	o.want(t, "a week later", "1/1", "1/1", "1/2")
}

func TestConsumer_EventsWaitWhileItIsMissing(t *testing.T) {
	n, o := newFakeConsumer(t)
	n.submit("a", 1, Say("milk"))
	n.settle()
	o.finish(errBusy)
	n.settle()
	n.config.Consumers = nil
	n.start()
	n.pass(TaskRetryWindow.Of(n.config.Tenants["acme"]) + time.Hour)
	n.settle()
	n.wantRows("with nobody", 1, 0, 0)
	o.asked = nil
	o.open = nil
	n.config.Consumers = map[string]Consumer{"clerk": o}
	n.start()
	o.want(t, "when there is somebody, old as it is", "1/1")
	o.finish(nil)
	n.settle()
	n.wantRows("in the end", 0, 0, 0)
}

// An event that takes an hour to handle delays only later events of the same entity.
func TestConsumer_SlowEventBlocksNoOthers(t *testing.T) {
	n, o := newFakeConsumer(t)
	n.submit("a", 1, Say("milk"), Say("bread"))
	n.submit("b", 2, Say("tea"))
	n.settle()
	tea := o.open[1]
	slow := o.open[0]
	o.open = o.open[1:]
	o.finish(nil)
	n.submit("b", 2, Say("gin"))
	n.settle()
	gin := o.open[0]
	o.open = nil
	for range 60 {
		n.pass(time.Minute)
		n.Tick()
		n.settle()
	}
	o.want(t, "in an hour", "1/1", "2/1", "2/2")
	n.wantRows("of the slow ones", 3, 0, 0)
	tea.done(nil) // This event was already completed.
	n.settle()
	n.wantRows("after something old", 3, 0, 0)
	gin.done(nil)
	n.wantJournal("after an hour", 0)
	n.submit("a", 1, Say("salt"))
	n.submit("b", 2, Say("rum"))
	n.settle()
	o.want(t, "after an hour", "2/3")
	o.finish(nil)
	slow.done(nil)
	n.settle()
	o.want(t, "when the answer comes", "1/2")
	o.finish(nil)
	n.settle()
	o.want(t, "then", "1/3")
	o.finish(nil)
	n.settle()
	n.wantRows("in the end", 0, 0, 0)
}

// panickingConsumer panics at one event.
type panickingConsumer struct {
	*fakeConsumer
	at uint64
}

func (c panickingConsumer) Handle(e entity.JournalEntry, done func(error)) {
	c.fakeConsumer.Handle(e, done)
	if e.Seq == c.at {
		panic("it has a bug")
	}
}

func TestConsumer_DeadLettersEventOnPanic(t *testing.T) {
	o := &fakeConsumer{}
	n := newNode(t, func(c *Config) { c.Consumers = map[string]Consumer{"clerk": panickingConsumer{o, 2}} })
	n.submit("a", 1, Say("milk"), Say("bread"), Say("salt"))
	n.settle()
	o.finish(nil)
	for range maxTries {
		n.settle()
		n.pass(time.Minute)
	}
	n.settle()
	o.want(t, "with a panic at the second", "1/1", "1/2", "1/2", "1/2", "1/2", "1/2", "1/3")
	n.wantRows("after five panics", 1, 1, 0)
}

// While one event fails, thousands that follow it wait in the store.
func TestConsumer_BacklogStaysOnDiskAndInOrder(t *testing.T) {
	n, o := newFakeConsumer(t)
	n.submit("a", 1, Say("first"))
	n.settle()
	o.finish(errBusy)
	n.settle()
	want := []string{"1/1", "1/1"}
	for range 30 {
		var acts []*Act
		for range 100 {
			acts = append(acts, Say("x"))
			want = append(want, fmt.Sprint("1/", len(want)))
		}
		n.submit("a", 1, acts...)
	}
	n.settle()
	n.pass(time.Second)
	n.settle()
	most := 0
	for len(o.open) > 0 {
		most = max(most, n.inMemory())
		o.finish(nil)
		if len(o.asked)%7 == 0 && len(o.asked) < 2000 { // More events arrive while the backlog drains.
			want = append(want, fmt.Sprint("1/", len(want)))
			n.submit("a", 1, Say("more"))
		}
		n.settle()
	}
	o.want(t, "in the end", want...)
	if most > maxQueued {
		t.Errorf("%d were in memory, want at most %d", most, maxQueued)
	}
	n.wantRows("in the end", 0, 0, 0)
}

// inMemory returns the largest number of tells in memory for any one sender and receiver.
func (n *node) inMemory() (most int) {
	for _, q := range n.outbox.pairs {
		most = max(most, len(q.tells))
	}
	return most
}

func TestConsumer_WaitsThreeDaysAtDamagedRow(t *testing.T) {
	n, o := newFakeConsumer(t)
	n.submit("a", 1, Say("lost"))
	n.run()
	n.commit()
	if err := n.store.Commit([]entity.Write{{Key: entity.DropJournal(n.revision - 1).End, Val: []byte{0xFF}}}); err != nil {
		t.Fatal(err)
	}
	n.submit("b", 2, Say("waits"))
	for range 3 { // A restart does not reset the three-day retry period.
		n.tick()
		n.tick()
		n.start()
		o.want(t, "at first")
		n.pass(aDay)
	}
	if behind := n.consumers.all[0].behind(); behind < 2 {
		t.Errorf("the metric says that it is %v commits behind, want at least 2", behind)
	}
	n.tick()
	n.tick()
	o.want(t, "after three days", "2/1")
	o.finish(nil)
	n.tick()
	n.wantJournal("in the end", 0)
}

func TestConsumer_NotWokenByUnrelatedEvents(t *testing.T) {
	n, o := newFakeConsumer(t)
	if _, err := n.Tail(TailRequest{Who: "operator"}); err != nil { // From now on all events are in the journal.
		t.Fatal(err)
	}
	n.submit("a", 1, Note(1))
	n.run()
	n.commit()
	if len(n.queries) != 0 {
		t.Error("it was woken")
	}
	n.Tick()
	n.settle()
	if come := n.consumers.all[0].progress.Load().Commit; come != n.journaled.Load() {
		t.Errorf("it keeps the journal after commit %d", come)
	}
	n.submit("b", 1, Say("milk"))
	n.settle()
	o.want(t, "its own", "1/2")
}

// newConcurrentConsumer returns a node and a consumer that starts at the first note and handles events concurrently.
func newConcurrentConsumer(t *testing.T) (*node, *fakeConsumer) {
	t.Helper()
	o := &fakeConsumer{}
	return newNode(t, func(c *Config) { c.Consumers = map[string]Consumer{"concurrent": o} }), o
}

func TestConsumer_IdleUntilStartEvent(t *testing.T) {
	n, o := newConcurrentConsumer(t)
	n.submit("a", 1, Say("early"))
	n.settle()
	n.wantJournal("before the note", 0)
	n.submit("a", 1, Note(1))
	n.settle()
	n.start()
	n.submit("a", 1, Say("late"))
	n.settle()
	o.want(t, "after the note and a restart", "1/3")
}

func TestConsumer_ConcurrentEventsStayInJournal(t *testing.T) {
	n, o := newConcurrentConsumer(t)
	n.submit("a", 1, Say("early"), Note(1), Say("milk"), Say("bread"), Say("salt"))
	n.settle()
	o.want(t, "without waiting for each other", "1/3", "1/4", "1/5")
	o.finish(nil)
	o.finish(errBusy)
	o.finish(nil)
	n.pass(2 * handleTimeout)
	n.Tick()
	n.settle()
	o.want(t, "the one that has failed", "1/4")
	n.wantRows("while it takes its time", 0, 0, 0)

	o.open = nil
	n.start()
	n.Tick()
	n.settle()
	o.want(t, "after a crash", "1/3", "1/4", "1/5")
	for range 3 {
		o.finish(nil)
	}
	n.Tick()
	n.settle()
	n.wantJournal("when all are done", 0)
}

// A backfillConsumer completes events in any order that Consumer allows, and checks the order in which they arrive.
type backfillConsumer struct {
	*fakeConsumer
	t    *testing.T
	last map[entity.Ref]uint64 // the newest event of each log that it has handled
	most int                   // the peak number of events in progress
}

func (r *backfillConsumer) Handle(e entity.JournalEntry, done func(error)) {
	if e.Seq > r.last[e.Ref]+1 {
		r.t.Fatalf("event %d of %s came after %d", e.Seq, e.Ref, r.last[e.Ref])
	}
	r.fakeConsumer.Handle(e, func(err error) {
		r.last[e.Ref] = max(r.last[e.Ref], e.Seq)
		done(err)
	})
	r.most = max(r.most, len(r.open))
}

// A new consumer backfills thousands of logs while new events arrive and the node crashes repeatedly.
func TestConsumer_BackfillsWhileHandlingNewEvents(t *testing.T) {
	const logs, long = 2000, 7
	n := newNode(t)
	rng := rand.New(rand.NewPCG(1, 2))
	say := func(counter uint64, times int) {
		var acts []*Act
		for range times {
			acts = append(acts, Say("x"))
		}
		n.submit("a", counter, acts...)
	}
	for i := range uint64(logs) {
		say(i+1, 1+rng.IntN(4))
	}
	say(long, 5*maxBackfillEvents) // One log does not fit into the memory.
	n.settle()
	r := &backfillConsumer{fakeConsumer: &fakeConsumer{}, t: t, last: map[entity.Ref]uint64{}}
	n.config.Consumers = map[string]Consumer{"historian": r}
	n.start()
	for i := 0; i < 3000 || len(r.open) > 0; i++ {
		if i%500 == 499 && i < 2000 {
			r.open = nil
			r.asked = nil
			n.start()
		}
		if i < 2000 {
			say(1+rng.Uint64N(2*logs), 1)
		}
		for range min(len(r.open), 1+rng.IntN(8)) {
			at := rng.IntN(len(r.open))
			r.open[0], r.open[at] = r.open[at], r.open[0]
			r.finish(nil)
		}
		if i%10 == 0 {
			n.Tick()
		}
		n.pass(backfillPause)
		n.settle()
	}
	for i := range uint64(2 * logs) {
		ref := entity.Conversation(n.tenant("acme"), i+1)
		if got, want := r.last[ref], n.look(i+1).Reply.(*LookResponse).Head; got != want {
			t.Errorf("%s: the last event that came is %d, want %d", ref, got, want)
		}
	}
	if r.most > maxBackfillEvents+maxBackfillEvents/2 {
		t.Errorf("%d events of the past were in memory", r.most)
	}
	if f := n.consumers.byName["historian"]; f.progress.Load().Read != nil {
		t.Error("it still reads the logs")
	}
	n.Tick()
	n.settle()
	n.wantJournal("in the end", 0)
	n.wantRows("in the end", 0, 0, 0)
	r.asked = nil
	n.start()
	n.Tick()
	n.settle()
	r.want(t, "after another start")
}
