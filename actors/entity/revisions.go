package entity

import (
	"encoding/binary"
	"iter"
)

// Revisions holds a revision for each range of shards. Every store numbers its own commits, so an entity's
// revisions can be compared only with the result of Of. The zero value precedes all commits.
//
// A Revisions stays valid when a store is split, because both halves continue from the same revision.
type Revisions struct {
	ranges []shardRange // in ascending order, starting at shard 0
}

// A shardRange extends from its first shard to the next range.
type shardRange struct {
	first    uint16
	revision uint64
}

const (
	// rangeBytes is the size of an encoded shardRange. It is fixed, so that the length of an encrypted token
	// reveals nothing about its revisions.
	rangeBytes = 1 + 8

	// MaxRevisionsBytes is the size of an encoded Revisions if every shard has its own store.
	MaxRevisionsBytes = 1 + Shards*rangeBytes
)

// Of returns the revision of the range that contains an entity.
func (r Revisions) Of(ref Ref) uint64 { return r.ofShard(ref.Shard()) }

func (r Revisions) ofShard(shard uint16) (revision uint64) {
	for i := 0; i < len(r.ranges) && r.ranges[i].first <= shard; i++ {
		revision = r.ranges[i].revision
	}
	return revision
}

// IsZero reports whether r precedes all commits.
func (r Revisions) IsZero() bool {
	for _, one := range r.ranges {
		if one.revision != 0 {
			return false
		}
	}
	return true
}

// Covers reports whether r is at least as new as other in every shard. Their ranges may differ.
func (r Revisions) Covers(other Revisions) bool {
	for shard := range uint16(Shards) {
		if r.ofShard(shard) < other.ofShard(shard) {
			return false
		}
	}
	return true
}

// AppendTo appends the number of ranges (1 byte) to b, followed by each range's first shard (1 byte) and
// revision (8 bytes).
func (r Revisions) AppendTo(b []byte) []byte {
	b = append(b, byte(len(r.ranges)))
	for _, one := range r.ranges {
		b = binary.BigEndian.AppendUint64(append(b, byte(one.first)), one.revision)
	}
	return b
}

// CutRevisions decodes the output of AppendTo at the start of b. ok is false if b is too short.
func CutRevisions(b []byte) (r Revisions, rest []byte, ok bool) {
	if len(b) == 0 || len(b) < 1+int(b[0])*rangeBytes {
		return Revisions{}, nil, false
	}
	r.ranges = make([]shardRange, b[0])
	rest = b[1:]
	for i := range r.ranges {
		r.ranges[i] = shardRange{uint16(rest[0]), binary.BigEndian.Uint64(rest[1:])}
		rest = rest[rangeBytes:]
	}
	return r, rest, true
}

// A ChangeQuery describes a query that is needed only for entities that have been written recently.
type ChangeQuery struct {
	Refs    iter.Seq[Ref]     // a limited number of entities; a single store does not iterate over them
	Since   func(Ref) uint64  // the revision that the caller already knows, or 0 to always ask
	Request func(Ref) Message // the query for an entity
}

// AskChanged returns the current revisions of all stores, and a function that returns the answer of an
// entity in c.Refs. The answer is zero if the entity is known to be unwritten since c.Since. Every answer,
// and every later ask, includes all commits up to now. So do v's own rows, which include no later commit.
//
// It sends each store exactly one batch. On a single store, it runs each query only when answer is called.
// Only queries may call it, and not inside Each.
//
// Do not let clients observe whether an answer is zero, because the write may be hidden from them.
func AskChanged[Resp Message](v *View, c ChangeQuery) (now Revisions, answer func(Ref) Answer[Resp]) {
	if v.reg.stores != nil {
		now, asks := v.exchangeChanges(c)
		return now, func(ref Ref) Answer[Resp] { return answerOf[Resp](asks[ref]) }
	}
	return Revisions{[]shardRange{{0, v.revision()}}}, func(ref Ref) Answer[Resp] {
		if v.unchangedSince(ref, c.Since(ref)) {
			return Answer[Resp]{}
		}
		return answerOf[Resp](v.askAndWait(c.Request(ref)))
	}
}

// exchangeChanges implements AskChanged for several stores.
func (v *View) exchangeChanges(c ChangeQuery) (now Revisions, asks map[Ref]*PendingAsk) {
	var batches []*Batch
	var batchOf [Shards]*Batch
	for shard := range uint16(Shards) {
		if store := v.reg.stores.StoreOf(shard); shard == 0 || store != batchOf[shard-1].Store {
			batches = append(batches, &Batch{Store: store, Tenant: v.ref.Tenant, wantsRevision: true})
			now.ranges = append(now.ranges, shardRange{first: shard})
		}
		batchOf[shard] = batches[len(batches)-1]
	}
	asks = map[Ref]*PendingAsk{}
	v.Unlimited(func() { // The caller's loop reads the same rows again, and is charged for them.
		for ref := range c.Refs {
			req := c.Request(ref)
			b := batchOf[ref.Shard()]
			q := &PendingAsk{Method: v.reg.byReq[req.ProtoReflect().Descriptor().FullName()], To: ref, Caller: v.caller, Req: req, since: c.Since(ref)}
			q.key = q.encodeCall()
			asks[ref] = q
			b.asks = append(b.asks, []*PendingAsk{q})
		}
	})
	v.query.spendAsks(len(asks))
	v.query.branch.asked = true
	v.checkLoop()
	v.exchange(batches)
	// The own store answered from a newer snapshot than v's. With that revision, the caller would skip the
	// changes to its own rows between the two snapshots.
	batchOf[v.ref.Shard()].revision = v.revision()
	for i, b := range batches {
		now.ranges[i].revision = b.revision
	}
	return now, asks
}

// revision returns the number of the last commit in the snapshot that v reads.
func (v *View) revision() uint64 {
	revision, _, err := ReadRevision(v.reader())
	if err != nil {
		panic(storageFault{err})
	}
	return revision
}

// unchangedSince reports whether an entity of v's store is known to be unwritten since a nonzero revision.
func (v *View) unchangedSince(ref Ref, since uint64) bool {
	return since != 0 && v.query.LastWrite != nil && v.query.LastWrite(ref) <= since
}
