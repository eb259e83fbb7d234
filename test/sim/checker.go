package sim

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/storage/kv"
	"kith.example/test/mutant"
)

// checker verifies a world against two models of the store: the current model, which includes every Step's
// writes, and the durable model. It reruns each Step with a cold cache on the current model, and each
// query on the durable model.
//
// After a crash, the disk must match the durable model plus either all or none of the group that was being
// synced. It must also contain every write whose result was sent to a client or an entity.
type checker struct {
	w *world

	current  *Model      // includes unsynced writes
	durable  *Model      // synced writes only
	queued   commitState // since the last Take
	inFlight commitState // being synced

	steps        map[entity.Ref]int // number of Steps that wrote rows, by entity
	durableSteps map[entity.Ref]int // like steps, but counting only durable Steps
	claims       map[any]claim      // keyed by *entity.Call or *entity.Event
	sent         map[sender][]*entity.Call
	released     []claim // claims whose reply or event has been delivered

	heads        map[entity.Ref]uint64 // seq of the last event published
	oracle       *oracle
	files        fileModel
	deletions    deletionModel
	oracleOff    bool   // the oracle is disabled
	commits      int    // commits so far
	guardianCode string // unused guardian invitation code, if any
}

// A commitState holds the writes and effects that become durable with one fsync.
type commitState struct {
	writes  []entity.Write
	effects []func()
	steps   map[entity.Ref]int
}

// A sender is a device that calls an entity. The entity processes its calls in order.
type sender struct {
	caller entity.Caller
	to     entity.Ref
}

// claim is the durability guarantee implied by a reply or an event: the entity's writes up to the given
// step must survive a crash.
type claim struct {
	ref  entity.Ref
	step int
	what string
}

func newChecker(w *world) *checker {
	return &checker{
		w: w, current: NewModel(), durable: NewModel(),
		steps: map[entity.Ref]int{}, durableSteps: map[entity.Ref]int{}, claims: map[any]claim{}, sent: map[sender][]*entity.Call{},
		heads: map[entity.Ref]uint64{}, oracle: newOracle(w),
		deletions: newDeletionModel(),
		files:     fileModel{objects: map[string]bool{}, overtaken: map[entity.Ref]bool{}},
	}
}

// observe checks a Step's outcome against a rerun with a cold cache, and records its effects in the
// models.
func (c *checker) observe(b *host.Activation, j *host.Job, env entity.Env, out *entity.Outcome) {
	if b != nil && !j.Refused() {
		c.compare(b, j, env, out)
	}
	if out.Asks != nil {
		return // The Step has had no effect yet.
	}
	for _, row := range out.Writes {
		if row.End == nil {
			c.w.checkKey(row.Key)
		}
	}
	var read readPositions
	if b != nil {
		read = c.readPositions(b.Ref(), out)
		c.queued.effects = append(c.queued.effects, c.files.observeStep(c.current, b.Ref(), j, out), c.observeDeletion(b.Ref(), j, out))
	}
	c.current.Commit(out.Writes)
	c.queued.writes = append(c.queued.writes, out.Writes...)
	if b == nil {
		if len(out.Writes) > 0 {
			shard := binary.BigEndian.Uint16(out.Writes[0].Key)
			c.queued.effects = append(c.queued.effects, func() { c.w.recordDeadLetters(c.durable, shard) })
		}
		return
	}
	ref := b.Ref()
	if len(out.Writes) > 0 {
		c.steps[ref]++
	}
	cl := claim{ref, c.steps[ref], jobName(j)}
	if !c.oracleOff {
		c.queued.effects = append(c.queued.effects, c.oracle.observeRights(ref, j, env.Now, out))
	}
	switch {
	case slices.Contains(sentBySteps, jobName(j)):
	case c.w.cluster != nil:
		c.w.cluster.observe(j.Call(), out)
	case j.Call() != nil:
		c.checkOrder(j.Call())
	}
	if call := j.Call(); call != nil {
		c.claims[call] = cl
		if !out.Repeat {
			c.w.count(call, out.Err)
		}
		if out.Err == nil && !out.Repeat && !c.oracleOff {
			c.queued.effects = append(c.queued.effects, c.oracle.observeCall(call, out.Reply))
		}
	}
	c.queued.effects = append(c.queued.effects, func() { c.w.recordEvents(out.Events) })
	if c.oracleOff {
		for _, e := range out.Events {
			c.claims[e] = cl
			c.queued.effects = append(c.queued.effects, func() { c.oracle.logs[e.Ref] = e.Seq })
		}
		return
	}
	c.oracle.recordTime(env.Now)
	c.queued.effects = append(c.queued.effects, c.oracle.observePosts(ref, j, out), c.oracle.observeNameConflict(ref, j, out))
	c.queued.effects = append(
		c.queued.effects,
		c.oracle.observeTimers(b, j, env, out),
		c.oracle.observeForwards(j, out),
		c.oracle.observeSides(ref, j, env, out),
		c.oracle.observeViews(ref, j, env, out),
	)
	for _, e := range out.Events {
		c.claims[e] = cl
		if becameLarge(e) { // The members whose join made the conversation large also receive this event.
			c.queued.effects = append(c.queued.effects, c.oracle.observeMemberRows(ref, out.Writes, true))
		}
		c.queued.effects = append(c.queued.effects, c.oracle.observeEvent(e), c.oracle.observeMentions(e, env))
	}
	c.queued.effects = append(
		c.queued.effects,
		c.oracle.observeMemberRows(ref, out.Writes, false),
		c.oracle.observeMemberNumbers(ref, out.Writes),
		c.oracle.observeSenders(j, out),
		c.observeReading(ref, j, out, read),
		c.oracle.observeSignals(ref, j, out),
		c.oracle.observePage(ref, j, out),
	)
	c.queued.effects = append(c.queued.effects, c.oracle.observeMeetups(ref, j, env.Now, out), c.oracle.observeCallSignals(ref, out))
}

// compare repeats the Step on the model, with an empty cache.
func (c *checker) compare(b *host.Activation, j *host.Job, env entity.Env, out *entity.Outcome) {
	cold := entity.NewMemory(b.Ref(), func() (entity.Reader, func()) { return c.current, func() {} })
	mutant.Activate(cold, inModel(c.w.mutant))
	var want entity.Outcome
	switch {
	case j.Call() != nil:
		want = cold.Step(c.w.reg, j.Call(), env)
	case j.Due() != nil && j.DeadLetterReason() != "":
		want = cold.DeadLetterTimer(c.w.reg, j.Due(), j.DeadLetterReason(), env)
	case j.Due() != nil:
		want = cold.Fire(c.w.reg, j.Due(), env)
	case j.IsSweep():
		want = cold.Sweep(c.w.reg, env)
	case j.IsTell():
		want = cold.Receive(c.w.reg, j.Tell(), env)
	default:
		want = cold.DeleteInboxRow(c.w.reg, j.Tell(), env)
	}
	c.w.trace("  %s %s: %s", b.Ref(), jobName(j), Format(*out))
	if err := b.CheckFrozen(); err != nil {
		c.w.fail("%s on %s: %w", jobName(j), b.Ref(), err)
	}
	switch {
	case out.Panic != "":
		c.w.fail("%s panicked: %s", jobName(j), out.Panic)
	case out.ExceededLimit != "":
		c.w.fail("%s exceeded a limit: %s", jobName(j), out.ExceededLimit)
	case Format(*out) != Format(want):
		c.w.fail("%s on %s: the outcomes differ, although the rows are the same. With cached rows:\n%s\nwithout:\n%s",
			jobName(j), b.Ref(), Format(*out), Format(want))
	default:
		if diff := diffWrites(out.Writes, want.Writes); diff != "" {
			c.w.fail("%s on %s: the rows written with and without cached rows differ: %s", jobName(j), b.Ref(), diff)
		}
	}
}

// diffWrites describes the first write that differs, or returns "". It ignores the revision of a
// row that is rewritten during its first commit. That revision does not depend on the rows alone:
// it is in the store, but not yet in the entity's cache.
func diffWrites(got, want []entity.Write) string {
	if len(got) != len(want) {
		return fmt.Sprintf("%d and %d rows", len(got), len(want))
	}
	for i := range got {
		g := got[i]
		w := want[i]
		if g.HasRevision || w.HasRevision {
			g.Val, w.Val = withoutRevision(g.Val), withoutRevision(w.Val)
		}
		if !bytes.Equal(g.Key, w.Key) || !bytes.Equal(g.Val, w.Val) || !bytes.Equal(g.End, w.End) {
			return fmt.Sprintf("%x = %x and %x = %x", g.Key, g.Val, w.Key, w.Val)
		}
	}
	return ""
}

func withoutRevision(val []byte) []byte {
	val = bytes.Clone(val)
	kv.PutRevision(val, 0)
	return val
}

// onTake moves everything that was queued to the group that is being synced.
func (c *checker) onTake() {
	c.inFlight = c.queued
	c.queued = commitState{}
	c.inFlight.steps = maps.Clone(c.steps)
}

// onSync records that the group is durable.
func (c *checker) onSync() {
	c.durable.Commit(c.inFlight.writes)
	c.durableSteps = c.inFlight.steps
	for _, effect := range c.inFlight.effects {
		effect()
	}
	c.inFlight = commitState{}
	c.commits++
}

// submit passes a call to the node and records the result.
func (c *checker) submit(call *entity.Call) {
	if c.w.cluster != nil {
		c.w.cluster.submit(call)
		return
	}
	if call.Method.ReadOnly() {
		c.w.core.Submit(call, func(res entity.Result) { c.checkQuery(c.w.core.Replica, call, res) })
		return
	}
	c.submitThen(call, c.onReply)
}

// submitThen passes a command to the node, and calls done with the result.
func (c *checker) submitThen(call *entity.Call, done func(entity.Result)) {
	from := sender{call.Caller, call.To}
	c.sent[from] = append(c.sent[from], call)
	c.w.core.Submit(call, func(res entity.Result) {
		done(res)
		if cl, ok := c.claims[call]; ok {
			if cl.step > c.durableSteps[cl.ref] { // Check directly, because a random crash rarely hits this window.
				c.w.fail("%s on %s was answered before it was durable", cl.what, cl.ref)
			}
			c.released = append(c.released, cl)
		} else { // The call was rejected before it reached the entity.
			c.sent[from] = slices.DeleteFunc(c.sent[from], func(other *entity.Call) bool { return other == call })
		}
	})
}

// onReply saves the parts of a reply that later calls need.
func (c *checker) onReply(res entity.Result) {
	if reply, ok := res.Reply.(*pb.InviteGuardianResponse); ok {
		c.guardianCode = reply.Code
	}
}

// sentBySteps lists the commands that reach an entity as calls, but come from another Step instead of a client.
var sentBySteps = []string{"TenantDirectory.Reserve", "EncryptedFiles.Create", "Threads.ReserveSlowMode"}

// checkOrder checks that an entity processes the calls of a device in the order in which they
// were sent.
func (c *checker) checkOrder(call *entity.Call) {
	from := sender{call.Caller, call.To}
	if next := c.sent[from]; len(next) > 0 && next[0] == call {
		c.sent[from] = next[1:]
	} else {
		c.w.fail("%s of %s/%s was processed before an earlier call", call.Method.Name, call.Caller.User, call.Caller.Device)
	}
}

// checkAskReplies checks that the replies that a Step received from other entities contain only
// durable data.
func (c *checker) checkAskReplies(questions []*entity.PendingAsk) {
	for _, q := range questions {
		want := c.w.reg.Query(c.withRevision(), &entity.Call{Method: q.Method, To: q.To, Caller: q.Caller, Req: q.Req}, c.queryEnv(q.To))
		out := q.Outcome()
		if lent, ok := out.Reply.(*pb.ReadForForwardResponse); ok && !c.oracleOff {
			for i, m := range lent.Messages {
				c.oracle.checkForwardedContent(q.To, q.Caller.User, q.Req.(*pb.ReadForForwardRequest).Seqs[i], m.Content)
			}
		}
		if got := Format(out); got != Format(want) {
			c.w.fail("%s on %s, called from a Step: want, from the durable rows,\n%s\ngot\n%s", q.Method.Name, q.To, Format(want), got)
		}
	}
}

// queryEnv returns the environment of a query.
func (c *checker) queryEnv(to entity.Ref) entity.Env {
	return entity.Env{Now: c.w.core.Now(), SystemTime: c.w.now, Policy: c.w.core.Policy(to.Tenant), Incarnation: c.w.db.Incarnation(), Rooms: defaultOccupants}
}

// checkQuery compares the reply to a query with the durable model.
func (c *checker) checkQuery(on *host.Replica, call *entity.Call, res entity.Result) {
	env := c.queryEnv(call.To)
	env.PartialTexts = on.PublishedTexts()
	want := c.w.reg.Query(c.withRevision(), call, env)
	got := Format(entity.Outcome{Reply: res.Reply, Err: res.Err})
	if got != Format(want) {
		c.w.fail("%s on %s: want, from the durable rows,\n%s\ngot\n%s", call.Method.Name, call.To, Format(want), got)
	}
	c.w.count(call, res.Err)
	if !c.oracleOff {
		c.oracle.checkQueryReply(call, res)
	}
}

// withRevision returns the durable model plus the revision row, which the model lacks because no Step
// writes it.
func (c *checker) withRevision() entity.Reader {
	return rowsWithRevision{c.durable, entity.RevisionRow(c.lastCommit())}
}

// revision returns the number of the last commit.
func (c *checker) revision() uint64 {
	revision, _ := c.lastCommit()
	return revision
}

func (c *checker) lastCommit() (revision uint64, at entity.CommitMeta) {
	view := c.w.db.Snapshot()
	defer func() {
		if err := view.Close(); err != nil {
			c.w.fail("close a view: %w", err)
		}
	}()
	revision, at, err := entity.ReadRevision(view)
	if err != nil {
		c.w.fail("read the last commit: %w", err)
	}
	return revision, at
}

// rowsWithRevision adds the row with the last commit's revision to a Reader.
type rowsWithRevision struct {
	entity.Reader
	last entity.Write
}

// Get implements entity.Reader.
func (r rowsWithRevision) Get(key []byte) ([]byte, bool, error) {
	if bytes.Equal(key, r.last.Key) {
		return r.last.Val, true, nil
	}
	return r.Reader.Get(key)
}

// Published checks the order of events and records them as received.
func (c *checker) Published(e *entity.Event) {
	if e.Seq == 0 {
		return // Signals are unordered and may be lost.
	}
	if anew := c.oracleOff && e.Seq == 1; e.Seq != c.heads[e.Ref]+1 && !anew { // A log restarts at 1 if an erased user's ID is reused.
		c.w.fail("%s: event %d was published after %d", e.Ref, e.Seq, c.heads[e.Ref])
	}
	c.heads[e.Ref] = e.Seq
	c.released = append(c.released, c.claims[e])
}

// Released is called at the end of a group.
func (c *checker) Released() {}

// checkAfterCrash compares the content of the disk with the models.
func (c *checker) checkAfterCrash() error {
	view := c.w.db.Snapshot()
	defer func() {
		if err := view.Close(); err != nil {
			c.w.fail("close a view: %w", err)
		}
	}()
	rows := shardRows{view}
	diff, err := c.durable.Diff(rows)
	if err != nil {
		return err
	}
	if diff != "" && c.inFlight.steps != nil {
		c.onSync() // The only other valid state includes the entire in-flight group.
		if diff, err = c.durable.Diff(rows); err != nil {
			return err
		}
	}
	if diff != "" {
		return fmt.Errorf("after a crash: %s", diff)
	}
	for _, cl := range c.released {
		if cl.step > c.durableSteps[cl.ref] {
			return fmt.Errorf("%s on %s was lost after its reply or event had been sent", cl.what, cl.ref)
		}
	}
	c.queued, c.inFlight = commitState{}, commitState{}
	if !c.oracleOff {
		c.oracle.dropPendingSyncs()
	}
	c.current = c.durable.Clone()
	c.steps = maps.Clone(c.durableSteps)
	c.claims = map[any]claim{}
	c.released = nil
	c.sent = map[sender][]*entity.Call{}
	c.heads = c.oracle.heads()
	c.oracle.disconnect()
	return nil
}

// shardRows hides the rows of the node itself, which no Step writes.
type shardRows struct{ entity.Reader }

func (r shardRows) Scan(lower, _ []byte, reverse bool, yield func(key, val []byte) bool) error {
	return r.Reader.Scan(lower, []byte{0xFF, 0xFF}, reverse, yield)
}

func jobName(j *host.Job) string {
	switch {
	case j == nil:
		return "writes"
	case j.Call() != nil:
		return j.Call().Method.Name
	case j.Due() != nil:
		return "timer " + j.Due().Method()
	case j.IsSweep():
		return "sweep"
	case !j.IsTell():
		return "delete inbox row"
	case j.Tell().Call.Method == nil:
		return "an unknown tell"
	default:
		return "tell " + j.Tell().Call.Method.Name
	}
}

// inModel returns id if it is a bug in the logic of a Step, and None otherwise. The reference model runs
// the same logic and would share such a bug, so another check must detect it.
func inModel(id mutant.ID) mutant.ID {
	switch id {
	case "answer-ends-twice", "cell-shown", "drifting-unread", "erased-returns", "event-to-closed-side", "file-kept",
		"move-shown-at-once", "restriction-lost", "revision-lost", "seat-twice", "table-forgotten":
		return id
	}
	return mutant.None
}
