package entity

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/storage/kv"
)

// A Tx is an atomic transaction on one entity. Do not retain it or its View after the Step.
type Tx struct {
	View
	memory     *Memory
	head       Head
	request    proto.Message    // the command's request; nil if the Step runs none
	ahead      time.Duration    // how far Env.SystemTime is after now
	restored   int64            // Env.RestoredAt
	storeID    uint64           // Env.Incarnation
	generation uint64           // Env.Generation
	lags       []*ClockLag      // Env.Lags
	partial    PartialTexts     // Env.PartialTexts
	local      map[string]*slot // rows that this Step wrote
	order      []string         // keys of local, in order of first write
	touched    []uint32         // tables that this Step wrote
	derived    []any            // the Derived values that this Step has been charged for

	rangeDeletes []rangeDelete // ranges that this Step deletes; they are written first

	events    []*Event
	logged    []eventRow // event rows to write, in order
	signals   []*Event
	quotas    []Quota
	tells     []*Tell
	index     []Write           // writes to the timer index and dead letters
	anonymous bool              // the current event has no author
	lastFor   uint64            // LastFor of the event being emitted
	restrict  func(uint64) bool // see RestrictNext
	dropped   uint64            // the last event that this Step has deleted
	nextTimer int64             // earliest timer set by this Step, in Unix milliseconds, or 0
	removed   []seqRange        // events that this Step has rewritten or deleted
	saved     []requestRecord   // inline replies preserved from removed events
	swept     []SweepCount
	err       *Error  // first error from an After hook
	isTell    bool    // the command is a tell
	isImport  bool    // see MarkImport
	emptied   bool    // this Step has deleted all rows of the entity
	answers   Answers // Env.Answers
	rerun     *rerun  // see RerunWith
	isRerun   bool

	allowance      Allowance // Env.Allowance
	backlogged     bool      // Env.Backlogged
	uploadBytes    int64     // charged by this Step
	releasesBudget bool
	usage          Usage
	revocations    []*Call

	// Inline storage for logged and derived. It avoids allocations, since most Steps emit one event.
	firstLogged  [1]eventRow
	firstDerived [2]any
}

// An eventRow is the row of an event.
type eventRow struct {
	seq         uint64
	val         []byte
	hasRevision bool   // its revision is set when it is committed
	first       []byte // the row that was emitted, if it was rewritten before it was durable
	version     uint64 // version of the Step that wrote it; 0 for the current Step or a durable row
}

// revision returns the revision, or 0 if it is not committed yet.
func (l *eventRow) revision() uint64 {
	if l.hasRevision {
		return 0
	}
	return kv.Revision(l.val)
}

// txPool recycles transactions. Without it, the Tx is over a quarter of the garbage per message. A
// recycled Tx is also still in the CPU cache.
var txPool = sync.Pool{New: func() any { return new(Tx) }}

// end returns the Tx to the pool. Failed Steps skip this, and leave it to the garbage collector.
func (tx *Tx) end() {
	tx.memory.scratch = tx.scratch
	*tx = Tx{}
	txPool.Put(tx)
}

func (m *Memory) begin(r *Registry, c *Call, env Env) *Tx {
	tx := txPool.Get().(*Tx)
	tx.memory = m
	tx.head = m.head
	tx.request = c.Req
	tx.View = View{
		ref: m.ref, caller: c.Caller, now: env.Now, policy: env.Policy, reg: r,
		tx: tx, budget: StepReads.Of(env.Policy), scratch: m.scratch,
	}
	tx.rows = tx
	tx.logged = tx.firstLogged[:0]
	tx.derived = tx.firstDerived[:0]
	tx.answers = env.Answers
	tx.ahead = env.SystemTime.Sub(env.Now)
	tx.restored = env.RestoredAt
	tx.lags = env.Lags
	tx.partial = env.PartialTexts
	tx.storeID = env.Incarnation
	tx.generation = env.Generation
	return tx
}

// get returns a row, reflecting this Step's writes.
func (tx *Tx) get(key []byte) *slot {
	if s, ok := tx.local[string(key)]; ok {
		return s
	}
	if inRangeDeletes(tx.rangeDeletes, key) {
		return &slot{}
	}
	return tx.memory.get(key)
}

// scan yields a range of rows, reflecting this Step's writes.
func (tx *Tx) scan(lower, upper []byte, reverse bool, yield func([]byte, *slot) bool) {
	over := map[string]*slot{}
	for k, s := range tx.local {
		if inRange(k, lower, upper) {
			over[k] = s
		}
	}
	tx.memory.scanOverlay(lower, upper, reverse, over, tx.rangeDeletes, yield)
}

func (tx *Tx) put(table uint32, key []byte, s *slot) {
	if tx.local == nil {
		tx.local = map[string]*slot{}
	}
	tx.touch(table)
	if _, ok := tx.local[string(key)]; ok {
		tx.local[string(key)] = s
		return
	}
	tx.chargeWrite()
	k := string(key)
	tx.order = append(tx.order, k)
	tx.local[k] = s
}

// touch marks a table as written by this Step.
func (tx *Tx) touch(table uint32) {
	if table == tx.lastTable {
		tx.lastTable = 0
	}
	if !slices.Contains(tx.touched, table) {
		tx.touched = append(tx.touched, table)
	}
}

// chargeWrite counts one more write against the policy.
func (tx *Tx) chargeWrite() {
	if len(tx.order)+len(tx.rangeDeletes)+len(tx.index) >= StepWrites.Of(tx.policy) {
		panic(limitExceeded{"rows written"})
	}
}

// HalfSpent reports whether the Step has used over half of its reads, writes or tells. A job whose items vary in cost can
// continue until then.
func (tx *Tx) HalfSpent() bool {
	writes := max(len(tx.order)+len(tx.rangeDeletes)+len(tx.index), len(tx.logged))
	return tx.budget < StepReads.Of(tx.policy)/2 || writes > StepWrites.Of(tx.policy)/2 || len(tx.tells) > StepTells.Of(tx.policy)/2
}

// Emit appends an event to the entity's log and returns its seq. It runs the After hooks at
// once. The current audience receives the event when it is durable.
func (tx *Tx) Emit(body proto.Message) uint64 {
	t := tx.reg.events.of(body)
	if t.Class == pb.Class_SIGNAL {
		panic("entity: " + t.Name + " is a signal, not an event")
	}
	e := tx.newEvent(t, body)
	e.LastFor = tx.lastFor
	seq := tx.appendToLog(e, body)
	tx.runAfter(t, body)
	return seq
}

// appendToLog assigns e the next seq, and stores it.
func (tx *Tx) appendToLog(e *Event, body proto.Message) uint64 {
	t := e.Type
	prev := tx.head.Message
	e.Seq = tx.head.Seq + 1
	tx.head.Seq = e.Seq
	tx.head.At = e.At
	if t.Class == pb.Class_HISTORY {
		tx.CountMessage()
		tx.head.Ordinal++
		tx.head.Message = e.Seq
		tx.head.previousBy = tx.head.by
		tx.head.by = e.header.by
	}
	e.header = header{class: t.Class, number: t.Number, ordinal: tx.head.Ordinal, prev: prev, at: e.At, by: e.header.by}
	tx.events = append(tx.events, e)
	tx.logged = append(tx.logged, eventRow{seq: e.Seq, val: encodeEvent(e.Seq, &e.header, t, body), hasRevision: true})
	if len(tx.logged) > StepWrites.Of(tx.policy) {
		panic(limitExceeded{"events"})
	}
	return e.Seq
}

func (tx *Tx) runAfter(t *EventType, body proto.Message) {
	for _, after := range t.after {
		if err := Public(after(tx, body)); err != nil && tx.err == nil {
			tx.err = err
		}
	}
}

// Signal sends an ephemeral event to the current audience after the commit. It is not stored, and may be
// lost. After hooks run immediately.
func (tx *Tx) Signal(body proto.Message) {
	t := tx.reg.events.of(body)
	if t.Class != pb.Class_SIGNAL {
		panic("entity: " + t.Name + " is an event, not a signal")
	}
	tx.runAfter(t, body)
	tx.signals = append(tx.signals, tx.newEvent(t, body))
}

// SignalTo is like Signal, but sends to the given users, who need not be in the log's audience.
func (tx *Tx) SignalTo(users []uint64, body proto.Message) {
	tx.Signal(body)
	to := slices.Clone(users)
	slices.Sort(to)
	tx.signals[len(tx.signals)-1].Audience = &Audience{Users: slices.Compact(to)}
}

// SignalFromCaller is like SignalTo, but names the caller even if the entity has no author number for them.
func (tx *Tx) SignalFromCaller(users []uint64, body proto.Message) {
	tx.SignalTo(users, body)
	tx.signals[len(tx.signals)-1].By = tx.caller.User
}

// SignalAnonymous is SignalTo for a signal without an author.
func (tx *Tx) SignalAnonymous(users []uint64, body proto.Message) {
	tx.SignalTo(users, body)
	e := tx.signals[len(tx.signals)-1]
	e.By = ""
	e.header.by = 0
}

// SignalSubscribers sends an anonymous signal to the channel's subscribers, regardless of the log's
// audience.
func (tx *Tx) SignalSubscribers(body proto.Message) {
	tx.SignalAnonymous(nil, body)
	tx.signals[len(tx.signals)-1].Audience = AllSubscribers
}

// EmitAnonymous is Emit for an event without an author.
func (tx *Tx) EmitAnonymous(body proto.Message) uint64 {
	tx.anonymous = true
	seq := tx.Emit(body)
	tx.anonymous = false
	return seq
}

// EmitLast is like Emit, but marks the event as the last one that user receives from this log. user may be
// Everybody.
func (tx *Tx) EmitLast(body proto.Message, user uint64) uint64 {
	tx.lastFor = user
	seq := tx.Emit(body)
	tx.lastFor = 0
	return seq
}

// RestrictNext delivers the next event only to the listed users of its audience for whom keep is true. The ReadScope of
// everyone else must hide the event, because their sessions read it from the log once they notice the gap.
// An audience of subscribers lists only the user of EmitLast.
func (tx *Tx) RestrictNext(keep func(user uint64) bool) { tx.restrict = keep }

// newEvent returns an event or a signal with its author and audience.
func (tx *Tx) newEvent(t *EventType, body proto.Message) *Event {
	rules := tx.reg.kinds[tx.ref.Kind]
	e := &Event{Ref: tx.ref, At: tx.now.UnixMilli(), Type: t, Body: body, Audience: rules.Audience(tx), Imported: tx.isImport}
	if keep := tx.restrict; keep != nil {
		tx.restrict = nil
		users := slices.Clone(e.Audience.Users)
		if e.Audience.Subscribers && tx.lastFor != 0 {
			users = []uint64{tx.lastFor}
		}
		e.Audience = &Audience{Users: slices.DeleteFunc(users, func(user uint64) bool { return !keep(user) })}
	}
	redaction := RedactNone
	if rules.Redaction != nil {
		redaction = rules.Redaction(tx, body)
	}
	e.Stubbed = redaction == RedactToStub
	if by := rules.Author(tx, tx.caller); by != 0 && !tx.anonymous && redaction != RedactAuthor {
		e.By = tx.caller.User
		e.header.by = by
	}
	return e
}

// Rewrite replaces an event's body in place, so the old body is unreadable after the commit. It preserves
// the header and the revision, because revisions must increase with seqs.
func (tx *Tx) Rewrite(seq uint64, body proto.Message) {
	old := tx.row(seq)
	if old.val == nil {
		panic(fmt.Sprintf("entity: Rewrite of event %d, which does not exist", seq))
	}
	h, _, err := parseEvent(seq, old.val)
	if err != nil {
		panic(storageFault{fmt.Errorf("event %d of %s: %w", seq, tx.ref, err)})
	}
	t := tx.reg.events.of(body)
	if t.Number != h.number {
		panic(fmt.Sprintf("entity: Rewrite of event %d changes its type to %s", seq, t.Name))
	}
	tx.replaceRow(old, encodeEvent(seq, &h, t, body))
}

// replaceRow overwrites an event's row with val, and preserves its revision.
func (tx *Tx) replaceRow(old eventRow, val []byte) {
	kv.PutRevision(val, old.revision())
	tx.removed = append(tx.removed, seqRange{old.seq, old.seq})
	tx.saveInlineReply(old)
	row := eventRow{seq: old.seq, val: val, hasRevision: old.hasRevision}
	row.first = old.first
	if row.hasRevision && row.first == nil {
		row.first = old.val
	}
	tx.logged = append(tx.logged, row)
	if len(tx.logged) > StepWrites.Of(tx.policy) {
		panic(limitExceeded{"events"})
	}
}

// row returns an event's row, reflecting this Step's writes. val is nil if the event does not exist.
func (tx *Tx) row(seq uint64) eventRow {
	for i := len(tx.logged) - 1; i >= 0; i-- {
		if tx.logged[i].seq == seq {
			return tx.logged[i]
		}
	}
	if len(tx.rangeDeletes) > 0 && inRangeDeletes(tx.rangeDeletes, logKey(nil, tx.ref, seq)) {
		return eventRow{seq: seq}
	}
	return tx.memory.row(seq)
}

// Event returns the event at seq, reflecting this Step's writes, or nil.
func (tx *Tx) Event(seq uint64) *Event {
	tx.charge(1)
	row := tx.row(seq)
	if row.val == nil || IsTombstone(row.val) {
		return nil
	}
	e, err := tx.reg.decodeEvent(&tx.View, &row)
	if err != nil {
		panic(storageFault{err})
	}
	return e
}

// Head returns the end of the log, including the events of this Step.
func (tx *Tx) Head() Head { return tx.head }

// Request returns the request of the running command, for a hook that serves many methods. Do not modify it.
func (tx *Tx) Request() proto.Message { return tx.request }

// encodeEvent encodes the row of an event, without joined fields.
func encodeEvent(seq uint64, h *header, t *EventType, body proto.Message) []byte {
	if t.hasJoined(body) {
		stored := proto.Clone(body)
		for _, j := range t.joined {
			stored.ProtoReflect().Clear(j.field)
		}
		body = stored
	}
	val, err := appendEvent(make([]byte, 0, maxHeaderBytes+Size(body)), seq, h, body)
	if err != nil {
		panic(storageFault{err})
	}
	return val
}
