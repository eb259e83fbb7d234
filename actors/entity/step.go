package entity

import (
	"fmt"
	"runtime/debug"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/policy"
)

// Env holds the inputs of a Step or query other than the rows and the call.
type Env struct {
	Now    time.Time      // the server's time
	Policy *policy.Policy // the tenant's policy

	// SystemTime is the machine's clock. It can differ from Now if the server does not trust it.
	SystemTime time.Time

	// RestoredAt is when the store was created or last restored, in Unix seconds. Only Steps use it.
	RestoredAt int64

	// Lags lists the periods when the server's clock was behind, oldest first. Only Steps use it.
	Lags []*ClockLag

	// Incarnation is the store's random id, which changes on restore and on recovery.
	Incarnation uint64

	// Contract is the newest contract that every node of the cluster supports, or 0 for this build's. Only queries
	// use it.
	Contract uint32

	// Generation is the Generation of the store's revision. Only Steps use it.
	Generation uint64

	// Online reports whether a user is connected. Only queries use it, because a Step must be a function
	// of its rows. If nil, all users are offline.
	Online func(Ref) bool

	// Rooms provides room presence to queries. If nil, all rooms are empty.
	Rooms RoomPresence

	// PartialTexts provides the text of streamed messages. If nil, they are all empty.
	PartialTexts PartialTexts

	// Index provides the search index to queries. It is nil if the node has no index.
	Index Reader

	// LastWrite, if set, returns an upper bound on the revision of an entity's last write, so that queries
	// can skip unchanged entities.
	LastWrite func(Ref) uint64
	// LastWriteBound, if set, is a faster LastWrite whose bound can be much higher.
	LastWriteBound func(Ref) uint64
	// LastDialogWrite, if set, is like LastWrite for the Dialog rows of a user. See WritesDialogs.
	LastDialogWrite func(user Ref) uint64

	// Results caches values that queries derive from many rows. If nil, each query computes them again.
	Results ResultCache

	// Watchdog, if set, is polled during a query, and can abort it by returning an error.
	Watchdog interface{ Check() *Error }
	// Coroutines runs the branches of a query that asks other stores.
	Coroutines CoroutinePool

	// Backlogged means that the caller has too many pending tells. A Step that sends a tell is then
	// rejected.
	Backlogged bool

	// Allowance limits what a command may store.
	Allowance Allowance

	// Answers holds the asks answered since the Step's first attempt.
	Answers Answers
}

// An Outcome is the result of a Step. It has no effect yet: first make Writes durable, then
// release the rest, in the order of the Steps.
type Outcome struct {
	Reply proto.Message
	Err   *Error

	Writes    []Write
	Version   uint64 // the version to pass to Memory.MarkDurable
	Events    []*Event
	Signals   []*Event
	Quotas    []Quota // to charge before sending Signals or running Asks
	Tells     []*Tell
	NextTimer int64 // earliest timer set by the Step, in Unix milliseconds, or 0
	Swept     []SweepCount

	Revocations []*Call // to commit with AppendRevocation

	UploadBytes    int64 // see Tx.ChargeUpload
	Usage          Usage
	ReleasesBudget bool  // see Tx.ReleaseBudget
	Fired          *Call // the command that a timer ran

	Asks          []*PendingAsk // if set, the Step was aborted and must rerun with the answers
	Repeat        bool          // the request was a retry, and Reply is the stored reply
	Duplicate     bool          // the tell was received before, or the timer no longer exists: nothing was run
	Fault         error         // a row could not be read, and nothing was done; for the server's log
	Panic         string        // a bug in a feature, with its stack; for the server's log
	ExceededLimit string        // name of the exceeded limit; for the server's log
}

// Step runs a command on an entity. The same rows and call always produce the same outcome. A failed
// command changes nothing.
func (m *Memory) Step(r *Registry, c *Call, env Env) Outcome {
	var began *Tx
	out := m.recoverStep(func() Outcome { return m.step(r, c, env, func(tx *Tx) { began = tx }) })
	if out.Asks != nil && began != nil {
		out.Quotas = began.quotas
		began.end()
	}
	return out
}

// recoverStep turns the panics of a Step into outcomes, so that other entities are not affected.
func (m *Memory) recoverStep(step func() Outcome) (out Outcome) {
	defer func() {
		m.closeView()
		switch p := recover().(type) {
		case nil:
		case storageFault:
			out = Outcome{Err: Public(p.error), Fault: p.error}
			m.DropCache()
		case queryAbort:
			out = Outcome{Err: p.Error}
		case askAbort:
			out = Outcome{Asks: p}
		case limitExceeded:
			out = Outcome{Err: errRequestTooExpensive, ExceededLimit: p.what}
		default:
			out = Outcome{Err: Public(fmt.Errorf("%v", p)), Panic: fmt.Sprintf("%v\n%s", p, debug.Stack())}
			m.DropCache()
		}
		out.Version = m.version
	}()
	m.trim()
	if err := m.load(); err != nil {
		panic(storageFault{err})
	}
	return step()
}

// step returns the stored result of a retried request, or else runs the hooks and the
// handler. first, if not nil, writes before them in the same transaction.
func (m *Memory) step(r *Registry, c *Call, env Env, first func(*Tx)) Outcome {
	req, known := m.requests.find(m, r, c, env)
	if known != nil {
		return known.outcome(c, &req)
	}
	if err := env.Allowance.CommandErr; err != nil {
		return Outcome{Err: err}
	}
	tx, correctsClock := m.beginCommand(r, c, env, first)
	reply, err := r.run(tx, c)
	accepted := c.Req
	if again := tx.rerun; again != nil && err == nil {
		accepted = again.req
		tx, correctsClock = m.beginCommand(r, c, env, first)
		reply, err = r.runAgain(tx, c, again)
	}
	if err != nil {
		return Outcome{Err: err}
	}
	if err := env.Allowance.WriteErr; err != nil && tx.HasWrites() {
		return Outcome{Err: err}
	}
	if err := env.Allowance.MessageErr; err != nil && tx.usage.Messages > 0 {
		return Outcome{Err: err}
	}
	if env.Backlogged && len(tx.tells) > 0 {
		return Outcome{Err: ErrTooManyPendingJobs}
	}
	if tx.dropped > 0 && tx.dropped == tx.head.Seq {
		panic("entity: a command dropped the last event of its log")
	}
	if len(tx.quotas) > 0 && tx.HasWrites() && !correctsClock {
		panic("entity: a command that spends a quota must not write")
	}
	if c.Method.Revokes && (tx.HasWrites() || len(tx.tells) > 0) {
		tx.RepeatAfterRestore(c.Caller, accepted)
	}
	if tx.emptied {
		return m.emptiedOutcome(tx, reply)
	}
	keeping := m.requests.prepare(m, r, c, tx, &req, reply, env)
	m.scheduleSweep(tx, keeping.until)
	extra := appendOutbox(m.extra[:0], tx.tells)
	extra = m.requests.store(m, tx, extra, keeping, req, reply, env)
	out := Outcome{
		Reply:       reply,
		Events:      tx.events,
		Signals:     tx.signals,
		Quotas:      tx.quotas,
		Tells:       tx.tells,
		NextTimer:   tx.nextTimer,
		UploadBytes: tx.uploadBytes,
		Usage:       tx.usage,
		Revocations: tx.revocations,
	}
	out.Writes = m.applyWrites(tx, extra)
	out.ReleasesBudget = tx.releasesBudget
	clear(extra)
	if cap(extra) <= maxExtra {
		m.extra = extra
	}
	tx.end()
	return out
}

// beginCommand begins the transaction of a command. correctsClock reports whether it records a clock correction.
func (m *Memory) beginCommand(r *Registry, c *Call, env Env, first func(*Tx)) (tx *Tx, correctsClock bool) {
	tx = m.begin(r, c, env)
	tx.allowance = env.Allowance
	tx.backlogged = env.Backlogged
	tx.recordClockCorrection()
	correctsClock = tx.HasWrites()
	if first != nil {
		first(tx)
	}
	return tx, correctsClock
}

// emptiedOutcome returns the outcome of a Step that called EraseAll. Its reply is not stored for retries.
func (m *Memory) emptiedOutcome(tx *Tx, reply proto.Message) Outcome {
	m.requests.replies = replyIndex{}
	m.sweepAt = 0
	return Outcome{Reply: reply, Tells: tx.tells, NextTimer: tx.nextTimer, Revocations: tx.revocations, Writes: m.applyWrites(tx, appendOutbox(nil, tx.tells))}
}

// run returns the reply of the handler, or the error of the handler or a hook. Public is
// needed because an error can contain a nil *Error.
func (r *Registry) run(tx *Tx, c *Call) (proto.Message, *Error) {
	if tx.ref.IsAssistant() {
		return nil, errAssistantHasNoAccount
	}
	if err := Public(c.Method.checkPermissions(tx, c.Req)); err != nil {
		return nil, err
	}
	if gone := c.Method.kind.CheckErased; gone != nil {
		if err := Public(gone(tx, c.Req)); err != nil {
			return nil, err
		}
	}
	req := c.Req
	if c.Method.epochs != nil {
		var err *Error
		if req, err = c.Method.epochs.apply(tx, req); err != nil {
			return nil, err
		}
		tx.request = req
	}
	for _, before := range c.Method.before {
		if err := Public(before(tx, req)); err != nil {
			return nil, err
		}
	}
	reply, err := c.Method.command(tx, req)
	if err := Public(err); err != nil {
		return nil, err
	}
	return reply, tx.err
}

// Query runs a query on the durable view.
func (r *Registry) Query(rows Reader, c *Call, env Env) (out Outcome) {
	defer recoverQuery(&out)
	v := r.query(rows, c.To, c.Caller, env.Policy)
	v.now = env.Now
	v.query.Env = env
	reply, err := c.Method.query(v, c.Req)
	if err := Public(err); err != nil {
		return Outcome{Err: err}
	}
	return Outcome{Reply: reply}
}

// recoverQuery turns the panic of a query into its outcome. The query must defer it.
func recoverQuery(out *Outcome) {
	switch p := recover().(type) {
	case nil:
	case storageFault:
		*out = Outcome{Err: Public(p.error), Fault: p.error}
	case queryAbort:
		*out = Outcome{Err: p.Error}
	case limitExceeded:
		*out = Outcome{Err: errRequestTooExpensive, ExceededLimit: p.what}
	default:
		*out = Outcome{Err: Public(fmt.Errorf("%v", p)), Panic: fmt.Sprintf("%v\n%s", p, debug.Stack())}
	}
}

// query returns a View of an entity in the durable view, for one query.
func (r *Registry) query(reader Reader, ref Ref, caller Caller, pol *policy.Policy) *View {
	return &View{
		ref:    ref,
		caller: caller,
		policy: pol,
		reg:    r,
		rows:   &queryCache{Reader: reader},
		budget: StepReads.Of(pol),
		query:  &queryState{asks: QueryAsks.Of(pol)},
	}
}

func protoValue(m proto.Message) protoreflect.Value {
	return protoreflect.ValueOfMessage(m.ProtoReflect())
}
