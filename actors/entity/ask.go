package entity

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

// Ask runs a query on another entity, as the same caller and on the durable view. The query may be
// internal, and performs its usual permission checks. QueryAsks limits the number of asks per request,
// including nested asks. Do not call Ask in a loop: use AskAll or Each.
//
// The error is the other entity's rejection. If its store is unreachable, Ask does not return, and the
// whole call fails as Overloaded; see IfAvailable.
//
// When a command or hook calls Ask, the kernel aborts the command, runs the query, and restarts the
// command with the answer. The entity handles other calls in the meantime. An answer can be a few
// milliseconds stale, so store the data for a strict invariant on the entity that enforces it.
func Ask[Resp proto.Message](v Viewer, req proto.Message) (reply Resp, err error) {
	q := v.view().askAndWait(req)
	if q.err != nil {
		return reply, q.err
	}
	return q.reply.(Resp), nil
}

// AskOptional is like Ask, but returns nil if the other entity rejects the query, for example because the
// caller may not see the item, or if its rows are damaged. An Overloaded error aborts the whole call.
func AskOptional[Resp proto.Message](v Viewer, req proto.Message) Resp {
	a := answerOf[Resp](v.view().askAndWait(req))
	if a.Err != nil && a.Err.Code == Overloaded {
		panic(queryAbort{a.Err})
	}
	return a.Reply
}

// AskAll is like Ask, but runs several queries as one batch. It returns the answers in request order.
func AskAll[Resp proto.Message, Req proto.Message](viewer Viewer, reqs []Req) []Answer[Resp] {
	v := viewer.view()
	if v.tx == nil {
		return Each(v, reqs, func(req Req) Answer[Resp] { return answerOf[Resp](v.askAndWait(req)) })
	}
	all := make([]Answer[Resp], len(reqs))
	var open askAbort
	for i, req := range reqs {
		q := v.ask(req)
		all[i] = answerOf[Resp](q)
		if !q.answered {
			open = append(open, q)
		}
	}
	v.checkLoop()
	if len(open) > 0 {
		panic(open)
	}
	return all
}

// Reserve is like Ask, but runs an internal command on another entity, and waits until it is durable. The
// command stays committed even if this Step then fails, so it must be idempotent and its effect must expire.
// Its caller is anonymous, and differs for each reserving entity, so that reservations run concurrently.
//
// Reserve fails without running req if the caller may not write or send tells, because the Step would be refused.
func (tx *Tx) Reserve(req proto.Message) error {
	if err := tx.allowance.WriteErr; err != nil {
		return err
	}
	if tx.backlogged {
		return ErrTooManyPendingJobs
	}
	call, refusal := tx.reg.NewInternalCall(Caller{Tenant: tx.ref.Tenant, Number: tx.ref.ID}, req)
	if refusal != nil {
		return refusal
	}
	tx.state().chargeAsk()
	q := tx.answeredAsk(&PendingAsk{Method: call.Method, To: call.To, Caller: call.Caller, Req: req, Reservation: call})
	if !q.answered {
		panic(askAbort{q})
	}
	if q.err != nil {
		return q.err
	}
	return nil
}

// An Answer is the result of a query to another entity. Like a row, it must not be modified.
type Answer[Resp proto.Message] struct {
	Reply Resp
	Err   *Error // nil on success
}

func answerOf[Resp proto.Message](q *PendingAsk) Answer[Resp] {
	if q.reply == nil {
		return Answer[Resp]{Err: q.err}
	}
	return Answer[Resp]{Reply: q.reply.(Resp)}
}

// PendingAsk is a query to another entity whose answer a Step or query needs.
type PendingAsk struct {
	Method *Method
	To     Ref
	Caller Caller
	Req    proto.Message

	Reservation *Call // the command to run instead of a query; see Tx.Reserve

	key         string // equal for identical asks; in a query, the encoded Call
	since       uint64 // see ChangeQuery.Since
	unlimited   bool   // made inside View.Unlimited
	answered    bool
	unavailable bool // see requireAvailable
	volatile    bool // see View.MarkVolatile
	reply       proto.Message
	err         *Error
}

// Answer records the query's reply or error.
func (q *PendingAsk) Answer(reply proto.Message, err *Error) {
	q.err = err
	q.answered = true
	if err == nil {
		q.reply = reply
	}
}

// Outcome returns the answer as the outcome of a query.
func (q *PendingAsk) Outcome() Outcome { return Outcome{Reply: q.reply, Err: q.err} }

// Answers holds a Step's answered asks across restarts of the Step.
type Answers map[string]*PendingAsk

// Add records answered asks.
func (a Answers) Add(questions []*PendingAsk) {
	for _, q := range questions {
		a[q.key] = q
	}
}

// askAbort is the panic value that aborts a Step until its asks are answered.
type askAbort []*PendingAsk

// askAndWait returns the answered ask for req. In a command, it aborts the Step if there is no answer yet.
func (v *View) askAndWait(req proto.Message) *PendingAsk {
	q := v.ask(req)
	v.checkLoop()
	switch {
	case q.answered:
	case v.tx != nil:
		panic(askAbort{q})
	default:
		v.await()
	}
	return q.requireAvailable()
}

// ask creates a PendingAsk for req. A query answers it immediately, or queues it for another store. In a
// command, it has an answer only if an earlier attempt of the Step made the same ask.
func (v *View) ask(req proto.Message) *PendingAsk {
	m := v.reg.byReq[req.ProtoReflect().Descriptor().FullName()]
	if m == nil || !m.ReadOnly() || m.On == pb.Kind_OUTSIDE && v.tx == nil {
		panic(fmt.Sprintf("entity: %s cannot be asked here", req.ProtoReflect().Descriptor().Name()))
	}
	state := v.state()
	to, refusal := m.target(&Call{Method: m, Caller: v.caller, Req: req}, v.reg.secret)
	q := &PendingAsk{Method: m, To: to, Caller: v.caller, Req: req, unlimited: state.branch.unlimited != nil}
	if v.reg.stores != nil && v.tx == nil && refusal == nil && to != v.ref {
		q.unavailable = !v.reg.stores.Available(to.Shard())
		return state.enqueueOnce(q.requireAvailable())
	}
	state.chargeAsk()
	switch {
	case refusal != nil:
		q.Answer(nil, refusal)
	case v.tx == nil:
		v.answerLocally(q)
	case to == v.ref:
		panic(fmt.Sprintf("entity: an entity asks itself for %s, but would not see its own pending writes; "+
			"call the function behind the query instead", m.Name))
	default:
		return v.tx.answeredAsk(q)
	}
	return q
}

// answerLocally runs an ask on the rows that v reads.
func (v *View) answerLocally(q *PendingAsk) {
	read := v.query.read[q.To]
	if read == nil {
		read = &queryCache{Reader: v.reader()}
	}
	asked := &View{ref: q.To, caller: q.Caller, now: v.now, policy: v.policy, reg: v.reg, rows: read, budget: StepReads.Of(v.policy), query: v.query}
	marks := v.query.volatileMarks
	reply, err := answer(q.Method, asked, q.Req)
	q.volatile = v.query.volatileMarks != marks
	v.query.cache(q.To, read)
	q.Answer(reply, Public(err))
}

// chargeAsk counts one ask against the policy, except inside View.Unlimited.
func (q *queryState) chargeAsk() {
	if q.branch.unlimited == nil {
		q.spendAsks(1)
	}
}

func (q *queryState) spendAsks(n int) {
	q.asks -= n
	if q.asks < 0 {
		panic(limitExceeded{"queries asked"})
	}
}

// Once memoizes compute for the duration of a query, including the nested asks that read the same
// snapshot. key must have a dedicated type and include every input of compute. In a command, Once always
// calls compute. Branches of Each may each call it, but they all get the first result.
func Once[K comparable, T any](viewer Viewer, key K, compute func() T) T {
	v := viewer.view()
	if v.tx != nil {
		return compute()
	}
	if known, is := v.query.once[key]; is {
		return known.(T)
	}
	result := compute()
	if known, is := v.query.once[key]; is { // Another branch finished while compute waited.
		return known.(T)
	}
	if v.query.once == nil {
		v.query.once = map[any]any{}
	}
	v.query.once[key] = result
	return result
}

// answeredAsk returns the matching ask from an earlier attempt of the Step, or q if there is none.
func (tx *Tx) answeredAsk(q *PendingAsk) *PendingAsk {
	q.key = q.Method.Name + "\x00" + string(mustMarshal(q.Req))
	if tx.reg.reportLoop != nil {
		tx.query.trackAsk(q.key)
	}
	if known := tx.answers[q.key]; known != nil {
		return known
	}
	return q
}

// answer runs a query on another entity. It returns data corruption as an ordinary error, so that one
// corrupt conversation does not break a user's whole chat list.
func answer(m *Method, v *View, req proto.Message) (reply proto.Message, err error) {
	defer func() {
		p := recover()
		if f, ok := p.(storageFault); ok && Public(f.error).Code == Damaged {
			err = f.error
		} else if p != nil {
			panic(p)
		}
	}()
	return m.query(v, req)
}

const (
	// maxCachedEntities limits the entities whose rows one query caches. A full cache uses about 5 MB.
	maxCachedEntities = 1000

	// maxCachedEventBytes excludes entities with a large last event from the cache. Most messages are
	// smaller.
	maxCachedEventBytes = 1 << 10
)

// cache saves the rows read from an entity for later asks in the same query. For example, the chat list
// inspects every conversation and then reads some of them again for display.
func (q *queryState) cache(of Ref, read *queryCache) {
	if len(q.read) >= maxCachedEntities || len(read.last.val) > maxCachedEventBytes {
		return
	}
	if q.read == nil {
		q.read = map[Ref]*queryCache{}
	}
	q.read[of] = read
}

// Answer runs a Step's pending asks on the durable view. It sets Outcome.Err if they cannot be run.
func (r *Registry) Answer(rows Reader, questions []*PendingAsk, env Env) (out Outcome) {
	defer recoverQuery(&out)
	if len(questions) == 0 {
		return Outcome{}
	}
	v := r.query(rows, Ref{}, questions[0].Caller, env.Policy)
	v.now = env.Now
	v.query.Env = env
	Each(v, questions, func(q *PendingAsk) struct{} {
		asker := *v
		asker.caller = q.Caller // Tx.As can give the asks of one round different callers.
		said := asker.askAndWait(q.Req)
		q.Answer(said.reply, said.err)
		return struct{}{}
	})
	return Outcome{}
}
