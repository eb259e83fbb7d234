package host

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
)

// A readContext is one use of the durable view, by a query or by a batch of asks. It implements entity.Stores,
// where a store's number is its first shard.
type readContext struct {
	Ownership
	replica  *Replica
	registry *entity.Registry // reaches the other replica sets, if there are any
	view     entity.Snapshot
	store    meteredReader
	index    lazyIndex // charged by time only, because row sizes could leak hidden text
	watchdog watchdog
	deadline time.Duration // for asks to other sets, in Clock.Elapsed time
}

// beginRead starts a read of view. The caller must call end, which closes the view.
func (r *Replica) beginRead(view entity.Snapshot) *readContext {
	now := r.Clock.Elapsed()
	read := &readContext{
		Ownership: r.Ownership(), replica: r, registry: r.Registry, view: view,
		store: meteredReader{Reader: view}, index: lazyIndex{of: r}, watchdog: watchdog{replica: r, began: now}, deadline: now + maxQueryTime,
	}
	if read.Map != 0 {
		read.registry = r.Registry.WithStores(read)
	}
	return read
}

func (v *readContext) end() {
	v.index.close()
	v.watchdog.end()
	v.replica.closeView(v.view)
}

func (v *readContext) env(pol *policy.Policy) entity.Env {
	r := v.replica
	env := entity.Env{
		Now: r.Now(), SystemTime: r.Clock.Now(), Policy: pol, Online: r.Online, Rooms: r.Rooms,
		LastWrite: r.lastWrites.last, Incarnation: r.incarnation(), Watchdog: &v.watchdog, Coroutines: r.coroutines,
		Contract: r.contract(), LastWriteBound: r.lastWrites.bound, LastDialogWrite: r.lastWrites.lastOfDialogs, Results: &r.results,
		PartialTexts: r.publishedTexts,
	}
	if r.indexer != nil {
		env.Index = &v.index
	}
	return env
}

// result returns an outcome with the cost of the read so far, including its cost on other sets.
func (v *readContext) result(out *entity.Outcome) entity.Result {
	return entity.Result{Reply: out.Reply, Err: out.Err, Rows: v.store.rows, Bytes: v.store.bytes, Took: v.replica.Clock.Elapsed() - v.watchdog.began}
}

// position reads a viewer's position in a log.
func (v *readContext) position(ref entity.Ref, viewer entity.Caller, pol *policy.Policy) entity.Position {
	if !v.Owns(ref) {
		return entity.Position{Ref: ref, Err: ErrShardMoved}
	}
	p := v.registry.Position(v.view, ref, viewer, pol, v.replica.incarnation())
	v.replica.recordReadFault(ref, p.Fault)
	return p
}

// An AskBatch is an entity.Batch on its way to a replica set.
type AskBatch struct {
	Shards  entity.ShardRange // what the sender believes that the set owns
	Tenant  entity.Tenant
	Request []byte
}

// AnswerBatch runs another set's asks in the pool. The result has their cost, or ErrShardMoved if the
// sender's shard map is outdated.
func (r *Replica) AnswerBatch(b AskBatch, done func(reply []byte, r entity.Result)) {
	r.enqueueRead(entity.Caller{Tenant: b.Tenant}, forSteps, nil, func(refusal *entity.Error) {
		if refusal != nil {
			done(nil, entity.Result{Err: refusal})
		} else {
			done(r.answerBatch(b))
		}
	})
}

func (r *Replica) answerBatch(b AskBatch) ([]byte, entity.Result) {
	read := r.beginRead(r.Storage.Snapshot())
	pol := r.Policy(b.Tenant)
	defer read.end()
	switch {
	case read.Owned() != b.Shards:
		return nil, entity.Result{Err: ErrShardMoved}
	case pol == nil:
		return nil, entity.Result{Err: errTenantNotServed}
	}
	reply, out := read.registry.AnswerBatch(&read.store, b.Request, read.env(pol))
	r.recordFaults("batch of asks", &out)
	return reply, read.result(&entity.Outcome{})
}

// StoreOf implements entity.Stores.
func (v *readContext) StoreOf(shard uint16) int { return int(v.Map.RangeOf(shard).First) }

// Available implements entity.Stores.
func (v *readContext) Available(shard uint16) bool {
	return v.Owned().Has(shard) || v.replica.OtherSets.Available(shard)
}

type batchAnswer struct {
	entity.Result
	batch *entity.Batch
	reply []byte
}

// Exchange implements entity.Stores. It answers the own set's batch while the others are in flight.
func (v *readContext) Exchange(batches []*entity.Batch) error {
	r := v.replica
	answers := make(chan batchAnswer, len(batches))
	began := r.Clock.Elapsed()
	defer func() { v.watchdog.began += r.Clock.Elapsed() - began }() // The caller is charged for work, not for waiting.
	var own *entity.Batch
	for _, b := range batches {
		if b.Store == int(v.Set) {
			own = b
			continue
		}
		r.OtherSets.Ask(AskBatch{v.Map.RangeOf(uint16(b.Store)), b.Tenant, b.Request}, func(reply []byte, result entity.Result) {
			answers <- batchAnswer{result, b, reply}
		})
	}
	if own != nil {
		reply, result := r.answerBatch(AskBatch{v.Owned(), own.Tenant, own.Request})
		answers <- batchAnswer{result, own, reply}
	}
	return v.awaitAnswers(answers)
}

// awaitAnswers receives as many answers as the channel can hold.
func (v *readContext) awaitAnswers(answers chan batchAnswer) error {
	var timeout <-chan time.Time
	if len(answers) < cap(answers) {
		resume := v.replica.replaceWorker()
		if resume == nil {
			return entity.ErrServerOverloaded
		}
		defer resume()
		timeout = time.After(v.deadline - v.replica.Clock.Elapsed())
	}
	for range cap(answers) {
		select {
		case <-timeout:
			return errInternalQueryTimeout
		case a := <-answers:
			if a.Err != nil {
				return a.Err
			}
			a.batch.Reply = a.reply
			v.store.rows += a.Rows
			v.store.bytes += a.Bytes
			v.watchdog.began -= a.Took
		}
	}
	return nil
}
