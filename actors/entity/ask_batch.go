package entity

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

// Stores connects stores that each own a contiguous range of shards.
type Stores interface {
	// StoreOf returns the number of the store that owns a shard.
	StoreOf(shard uint16) int

	// Available reports whether the store that owns a shard is believed to be running and reachable.
	Available(shard uint16) bool

	// Exchange makes one round trip. It passes each batch's Request to Registry.AnswerBatch on the batch's
	// store, which may be the caller's own, and sets its Reply. It returns an error if any store does not
	// answer in time. A store must keep answering batches while its own queries wait in Exchange.
	Exchange(batches []*Batch) error
}

// A Batch holds the asks that one call sends to one store in a round trip.
type Batch struct {
	Store   int
	Tenant  Tenant
	Request []byte // an encoded pb.PeerAsks
	Reply   []byte // an encoded pb.PeerAnswers

	asks [][]*PendingAsk // identical asks are grouped, and sent once

	wantsRevision bool
	revision      uint64 // of the snapshot that answered, if wantsRevision is set
}

// WithStores returns a copy of r whose queries reach all other entities through stores. Entities on the
// same store are no exception, so a call's behavior does not depend on where they are.
func (r *Registry) WithStores(stores Stores) *Registry {
	connected := *r
	connected.stores = stores
	return &connected
}

// AnswerBatch runs the asks in a Batch's Request on the durable view, and returns its Reply. env belongs to
// the answering store. Nested asks share their batches. The outcome is only for the server's log, because
// the reply reports any failure to the sender.
func (r *Registry) AnswerBatch(rows Reader, request []byte, env Env) (reply []byte, out Outcome) {
	answers, out := r.answerBatch(rows, request, env)
	if out.Err != nil {
		answers = &pb.PeerAnswers{Failure: out.Err.Proto(), ExceededLimit: out.ExceededLimit}
	}
	return mustMarshal(answers), out
}

func (r *Registry) answerBatch(rows Reader, request []byte, env Env) (answers *pb.PeerAnswers, out Outcome) {
	defer recoverQuery(&out)
	var batch pb.PeerAsks
	mustUnmarshal(request, &batch)
	v := r.query(rows, Ref{}, Caller{}, env.Policy)
	v.now = env.Now
	v.query.Env = env
	v.query.asks = int(batch.Budget)
	answers = &pb.PeerAnswers{Answers: Each(v, batch.Asks, v.answerPeer)}
	if slices.ContainsFunc(answers.Answers, isUnavailable) { // An older sender would take that answer for a rejection.
		answers.Failure = ErrClusterUnreachable.Proto()
	}
	answers.Spent = batch.Budget - uint32(v.query.asks)
	if batch.WantsRevision {
		answers.Revision = v.revision()
	}
	return answers, Outcome{}
}

// answerPeer runs one ask of a batch.
func (v *View) answerPeer(ask *pb.PeerAsk) *pb.PeerAnswer {
	c, err := v.reg.UnmarshalCall(ask.Call)
	if err == nil && c.Method.query == nil {
		err = fmt.Errorf("%s is not a query", c.Method.Name)
	}
	if err != nil {
		panic(storageFault{err})
	}
	if v.unchangedSince(c.To, ask.Since) {
		return &pb.PeerAnswer{NilReply: true}
	}
	q := &PendingAsk{Method: c.Method, To: c.To, Caller: c.Caller, Req: c.Req}
	available := IfAvailable(v, func() {
		if ask.Unlimited {
			v.Unlimited(func() { v.answerLocally(q) })
		} else {
			v.answerLocally(q)
		}
	})
	if !available {
		q.Answer(nil, ErrClusterUnreachable)
	}
	if q.err != nil {
		return &pb.PeerAnswer{Error: q.err.Proto()}
	}
	return &pb.PeerAnswer{Reply: mustMarshal(q.reply), NilReply: !q.reply.ProtoReflect().IsValid(), IsVolatile: q.volatile}
}

func isUnavailable(a *pb.PeerAnswer) bool { return a.Error.GetReason() == ErrClusterUnreachable.Reason }

// IsAvailable reports whether the store of an entity is believed to be running. Only queries may call it.
func IsAvailable(v *View, ref Ref) bool {
	return v.reg.stores == nil || v.reg.stores.Available(ref.Shard())
}

// IfAvailable calls read, which must belong to a query, and reports whether it finished. If read needs an entity
// of an unavailable store, even through a nested ask, only read is aborted instead of the whole query. Use it
// for the items of a response that can be marked as partial.
func IfAvailable(v *View, read func()) (finished bool) {
	if v.reg.stores == nil {
		read()
		return true
	}
	defer func() {
		if p := recover(); p != nil && p != any(queryAbort{ErrClusterUnreachable}) {
			panic(p)
		}
	}()
	read()
	return true
}

// requireAvailable aborts the current branch if q or a nested ask needed an unavailable store. A handler would
// mistake the error for a hidden or missing item.
func (q *PendingAsk) requireAvailable() *PendingAsk {
	if q.unavailable {
		panic(queryAbort{ErrClusterUnreachable})
	}
	return q
}

// askQueue holds the asks of a query's next round trip.
type askQueue struct {
	groups [][]*PendingAsk // identical asks, in the order of their first use
	index  map[queueKey]int
}

type queueKey struct {
	call      string
	unlimited bool
}

// enqueue adds an ask to the next round trip. A duplicate is free: interleaved branches all miss a cache
// that the first of them would have filled on a single store.
func (s *queryState) enqueue(q *PendingAsk) {
	if s.queue == nil {
		s.queue = &askQueue{index: map[queueKey]int{}}
	}
	q.key = q.encodeCall()
	s.branch.asked = true
	key := queueKey{q.key, q.unlimited}
	if i, ok := s.queue.index[key]; ok {
		s.queue.groups[i] = append(s.queue.groups[i], q)
		return
	}
	s.chargeAsk()
	s.queue.index[key] = len(s.queue.groups)
	s.queue.groups = append(s.queue.groups, []*PendingAsk{q})
}

func (q *PendingAsk) encodeCall() string {
	call, err := (&Call{Method: q.Method, To: q.To, Caller: q.Caller, Req: q.Req}).Marshal()
	if err != nil {
		panic(storageFault{err})
	}
	return string(call)
}

// sendBatches answers the queued asks with one batch per store.
func (v *View) sendBatches() {
	var batches []*Batch
	for _, group := range v.query.queue.groups {
		to := group[0].To
		store := v.reg.stores.StoreOf(to.Shard())
		i := slices.IndexFunc(batches, func(b *Batch) bool { return b.Store == store })
		if i < 0 {
			i = len(batches)
			batches = append(batches, &Batch{Store: store, Tenant: to.Tenant})
		}
		batches[i].asks = append(batches[i].asks, group)
	}
	v.query.queue = nil
	v.exchange(batches)
}

// exchange makes one round trip. If a store fails, it aborts the call, because a handler would mistake the
// error for a hidden or missing item.
func (v *View) exchange(batches []*Batch) {
	for _, b := range batches {
		b.encode(v.query.asks)
	}
	if err := v.reg.stores.Exchange(batches); err != nil {
		panic(queryAbort{ErrServerOverloaded})
	}
	for _, b := range batches {
		v.query.spendAsks(b.decode())
	}
}

// encode sets b.Request. Every store gets the whole remaining budget, and the sender checks their sum.
func (b *Batch) encode(budget int) {
	request := &pb.PeerAsks{Budget: uint32(budget), WantsRevision: b.wantsRevision}
	for _, group := range b.asks {
		request.Asks = append(request.Asks, &pb.PeerAsk{Call: []byte(group[0].key), Unlimited: group[0].unlimited, Since: group[0].since})
	}
	b.Request = mustMarshal(request)
}

// decode answers the asks from b.Reply, and returns the number of nested asks to charge.
func (b *Batch) decode() (spent int) {
	var reply pb.PeerAnswers
	mustUnmarshal(b.Reply, &reply)
	switch {
	case reply.ExceededLimit != "":
		panic(limitExceeded{reply.ExceededLimit})
	case len(reply.Answers) == len(b.asks) && slices.ContainsFunc(reply.Answers, isUnavailable):
	case reply.Failure.GetCode() == Overloaded.String():
		panic(queryAbort{ErrorFromProto(reply.Failure)})
	case reply.Failure != nil: // A fault makes the host retry a tell, while a plain error would drop it.
		panic(storageFault{fmt.Errorf("store %d failed to answer a batch: %s", b.Store, reply.Failure.Reason)})
	case len(reply.Answers) != len(b.asks):
		panic(storageFault{fmt.Errorf("store %d answered %d of %d asks", b.Store, len(reply.Answers), len(b.asks))})
	}
	for i, a := range reply.Answers {
		for _, q := range b.asks[i] {
			q.decodeAnswer(a)
		}
	}
	b.revision = reply.Revision
	return int(reply.Spent)
}

func (q *PendingAsk) decodeAnswer(a *pb.PeerAnswer) {
	q.unavailable = isUnavailable(a)
	q.volatile = a.IsVolatile
	if a.Error != nil || a.NilReply {
		q.Answer(q.Method.reply.Zero().Interface(), ErrorFromProto(a.Error))
		return
	}
	reply := q.Method.NewReply()
	mustUnmarshal(a.Reply, reply)
	q.Answer(reply, nil)
}

func mustMarshal(m proto.Message) []byte {
	b, err := Marshal(m)
	if err != nil {
		panic(storageFault{err})
	}
	return b
}

func mustUnmarshal(b []byte, m proto.Message) {
	if err := Unmarshal(b, m); err != nil {
		panic(storageFault{fmt.Errorf("decode a %s: %w", m.ProtoReflect().Descriptor().Name(), err)})
	}
}
