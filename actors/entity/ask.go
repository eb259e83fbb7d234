package entity

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"kith/actors/mutant"
	"kith/actors/pb"
)

// Ask runs a query on another entity, as the same caller and on the durable view. The query may be
// internal, and performs its usual permission checks. Use AskAll to batch queries. QueryAsks limits the
// number of asks per request, including nested asks.
//
// When a command or hook calls Ask, the kernel aborts the command, runs the query, and restarts the
// command with the answer. The entity handles other calls in the meantime. An answer can be a few
// milliseconds stale, so store the data for a strict invariant on the entity that enforces it.
func Ask[Resp proto.Message](v Viewer, req Message) (reply Resp, err error) {
	q := v.view().ask(req)
	if tx := v.view().tx; tx != nil && !q.answered {
		panic(askAbort{q})
	}
	if q.err != nil {
		return reply, q.err
	}
	return q.reply.(Resp), nil
}

// AskAll is like Ask, but runs several queries as one batch. It returns the answers in request order.
func AskAll[Resp proto.Message, Req Message](v Viewer, reqs []Req) []Answer[Resp] {
	all := make([]Answer[Resp], len(reqs))
	var open askAbort
	for i, req := range reqs {
		q := v.view().ask(req)
		all[i].Err = q.err
		if q.reply != nil {
			all[i].Reply = q.reply.(Resp)
		}
		if !q.answered {
			open = append(open, q)
		}
	}
	if len(open) > 0 {
		panic(open)
	}
	return all
}

// An Answer is the result of a query to another entity. Like a row, it must not be modified.
type Answer[Resp proto.Message] struct {
	Reply Resp
	Err   *Error // nil on success
}

// PendingAsk is a query to another entity whose answer a Step needs.
type PendingAsk struct {
	Method *Method
	To     Ref
	Caller Caller
	Req    Message

	key      string // method name and encoded request
	answered bool
	reply    proto.Message
	err      *Error
}

// Answer records the query's reply or error.
func (q *PendingAsk) Answer(reply proto.Message, err *Error) {
	if q.err, q.answered = err, true; err == nil {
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

// ask creates a PendingAsk for req. In a query, it is answered immediately. In a command, it has an answer
// only if an earlier attempt of the Step made the same ask.
func (v *View) ask(req Message) *PendingAsk {
	m := v.reg.byReq[req.ProtoReflect().Descriptor().FullName()]
	if m == nil || !m.ReadOnly() || m.On == pb.Kind_OUTSIDE && v.tx == nil {
		panic(fmt.Sprintf("entity: %s cannot be asked here", req.ProtoReflect().Descriptor().Name()))
	}
	if v.query == nil {
		v.query = &queryState{asks: QueryAsks.Of(v.policy)} // Allocated lazily: most commands never ask.
	}
	if v.query.asks--; v.query.asks < 0 {
		panic(limitExceeded{"queries asked"})
	}
	q := &PendingAsk{Method: m, Caller: v.caller, Req: req}
	to, refusal := m.target(&Call{Method: m, Caller: v.caller, Req: req}, v.reg.secret)
	q.To = to
	switch {
	case refusal != nil:
		q.Answer(nil, refusal)
	case v.tx == nil:
		asked := v.reg.query(v.reader(), to, v.caller, v.policy)
		asked.now, asked.query = v.now, v.query
		if read := v.query.read[to]; read != nil {
			asked.rows = read
		}
		reply, err := answer(m, asked, req)
		v.query.cache(to, asked.rows.(*queryCache))
		q.Answer(reply, Public(err))
	case to == v.ref:
		panic(fmt.Sprintf("entity: an entity asks itself for %s, but would not see its own pending writes; "+
			"call the function behind the query instead", m.Name))
	default:
		return v.tx.answeredAsk(q)
	}
	return q
}

// Once memoizes compute for the duration of a query, including its nested asks. key must have a dedicated
// type and include every input of compute. In a command, Once always calls compute.
func Once[K comparable, T any](viewer Viewer, key K, compute func() T) T {
	v := viewer.view()
	if v.tx != nil {
		return compute()
	}
	if known, is := v.query.once[key]; is {
		return known.(T)
	}
	result := compute()
	if v.query.once == nil {
		v.query.once = map[any]any{}
	}
	v.query.once[key] = result
	return result
}

// answeredAsk returns the matching ask from an earlier attempt of the Step, or q if there is none.
func (tx *Tx) answeredAsk(q *PendingAsk) *PendingAsk {
	body, err := q.Req.MarshalVT()
	if err != nil {
		panic(storageFault{err})
	}
	q.key = q.Method.Name + "\x00" + string(body)
	if known := tx.answers[q.key]; known != nil {
		return known
	}
	if tx.Mutant(mutant.DraftKept) {
		for key, s := range tx.local {
			tx.memory.cacheRow(key, s)
		}
	}
	return q
}

// answer runs a query on another entity. It returns data corruption as an ordinary error, so that one
// corrupt conversation does not break a user's whole chat list.
func answer(m *Method, v *View, req Message) (reply proto.Message, err error) {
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
	var v *View
	for _, q := range questions {
		if v == nil {
			v = r.query(rows, Ref{}, q.Caller, env.Policy)
			v.now, v.query.Env = env.Now, env
		}
		said := v.ask(q.Req)
		q.Answer(said.reply, said.err)
	}
	return Outcome{}
}
