package entity

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"kith/actors/mutant"
	"kith/actors/pb"
)

// Ask runs a query on another entity, for the same caller and on the durable view. The
// query may be internal. It checks the caller's permissions as usual. For several queries
// use AskAll. The policy limits the queries of one request, including those that these make
// themselves.
//
// If a command or a hook asks, the kernel aborts it without any effect, runs the query, and
// then runs the command again from the beginning with the answer. Meanwhile the entity runs
// other calls. An answer may be some milliseconds old, so a rule that must always hold has
// to be a row of the entity that enforces it.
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

// AskAll is Ask for several queries, which run together. The answers are in the order of
// the requests.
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
	Err   *Error // nil if there is a reply
}

// PendingAsk is a query to another entity whose answer a Step needs.
type PendingAsk struct {
	Method *Method
	To     Ref
	Caller Caller
	Req    Message

	key      string // the method and the bytes of the request
	answered bool
	reply    proto.Message
	err      *Error
}

// Answer sets the answer: a reply or an error.
func (q *PendingAsk) Answer(reply proto.Message, err *Error) {
	if q.err, q.answered = err, true; err == nil {
		q.reply = reply
	}
}

// Outcome returns the answer as the outcome of a query.
func (q *PendingAsk) Outcome() Outcome { return Outcome{Reply: q.reply, Err: q.err} }

// Answers has the questions of a Step that have been answered.
type Answers map[string]*PendingAsk

// Add adds questions that have been answered.
func (a Answers) Add(questions []*PendingAsk) {
	for _, q := range questions {
		a[q.key] = q
	}
}

// askAbort is the panic value that aborts a Step until its asks are answered.
type askAbort []*PendingAsk

// ask returns a question. In a query it is answered at once; in a command it is answered if
// the answer came before this run of the Step.
func (v *View) ask(req Message) *PendingAsk {
	m := v.reg.byReq[req.ProtoReflect().Descriptor().FullName()]
	if m == nil || !m.ReadOnly() || m.On == pb.Kind_OUTSIDE && v.tx == nil {
		panic(fmt.Sprintf("entity: %s cannot be asked here", req.ProtoReflect().Descriptor().Name()))
	}
	if v.query == nil {
		v.query = &queryState{asks: QueryAsks.Of(v.policy)} // Most commands ask nothing.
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
		panic(fmt.Sprintf("entity: an entity asks itself for %s, but the durable view lacks what it has just written; "+
			"call the function behind the query instead", m.Name))
	default:
		return v.tx.answeredAsk(q)
	}
	return q
}

// Once computes something only once for a query and all that it asks. key must be of a type of its own, and have all on which the
// result depends. A command computes it each time.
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

// answeredAsk returns the answered question, if an earlier run of the Step has asked it.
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

// answer runs a query on another entity. If that is damaged, the result is an ordinary
// error: one damaged conversation must not break a user's list of conversations.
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
	// maxCachedEntities is the number of entities whose rows a query keeps. 1,000: 5 MB with their last
	// events.
	maxCachedEntities = 1000

	// maxCachedEventBytes is the largest last event that is kept, in bytes. Most messages are smaller.
	maxCachedEventBytes = 1 << 10
)

// cache keeps the rows that were read of an entity, for the next query to it: a list first
// looks at every conversation, and then shows some of them.
func (q *queryState) cache(of Ref, read *queryCache) {
	if len(q.read) >= maxCachedEntities || len(read.last.val) > maxCachedEventBytes {
		return
	}
	if q.read == nil {
		q.read = map[Ref]*queryCache{}
	}
	q.read[of] = read
}

// Answer answers the questions of a Step on the durable view. If that fails, the outcome has
// an Err.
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
