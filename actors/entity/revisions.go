package entity

import (
	"encoding/binary"
	"iter"

	"google.golang.org/protobuf/proto"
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

// Continues reports whether r is a later point in the same history as earlier, in every shard for which both
// have a revision. Their ranges may differ.
func (r Revisions) Continues(earlier Revisions) bool {
	for shard := range uint16(Shards) {
		now := r.ofShard(shard)
		then := earlier.ofShard(shard)
		if now != 0 && then != 0 && (now < then || Generation(now) != Generation(then)) {
			return false
		}
	}
	return true
}

// SameRevision returns the Revisions that has one revision for all shards.
func SameRevision(revision uint64) Revisions { return Revisions{[]shardRange{{0, revision}}} }

// WithShardsOf returns r, but with the revisions of other in some shards. Bit i of shards selects shard i.
func (r Revisions) WithShardsOf(other Revisions, shards uint64) (mixed Revisions) {
	if shards == 0 {
		return r
	}
	for shard := range uint16(Shards) {
		revision := r.ofShard(shard)
		if shards&(1<<shard) != 0 {
			revision = other.ofShard(shard)
		}
		if shard == 0 || revision != mixed.ranges[len(mixed.ranges)-1].revision {
			mixed.ranges = append(mixed.ranges, shardRange{shard, revision})
		}
	}
	return mixed
}

// When a replica set is recovered from one node, other sets and clients may remember counter values that the
// node never stored. Those counters therefore skip to the next generation, which is stored in their top bits.
// The other bits last for 800 years at 10,000 increments per second.
const generationShift = 48

// Generation returns the number of recoveries before a counter, such as a revision, had the given value.
func Generation(counter uint64) uint64 { return counter >> generationShift }

// GenerationStart returns the value of a counter at the start of a generation.
func GenerationStart(generation uint64) uint64 { return generation << generationShift }

// Increment returns the next value of a counter that other replica sets remember. Unlike counter+1, it is never
// a value that was lost in a recovery.
func (tx *Tx) Increment(counter uint64) uint64 {
	return max(counter, GenerationStart(tx.generation)) + 1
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
	Refs    iter.Seq[Ref]           // a limited number of entities; a single store does not iterate over them
	Since   func(Ref) uint64        // the revision that the caller already knows, or 0 to always ask
	Request func(Ref) proto.Message // the query for an entity, or nil if only the revision of its store is needed

	// AllStores, if set, is called after Refs, and reports whether the revisions of the other stores are needed too.
	AllStores func() bool
}

// AskChanged returns the current revisions of v's store and of the stores of c.Refs, and a function that returns
// the answer of an entity in c.Refs. The answer is zero if the entity is known to be unwritten since c.Since. Every
// answer, and every later ask, includes all commits up to now. So do v's own rows, which include no later commit.
//
// The revision of an unavailable store is 0, and answer aborts like Ask for its entities; see IfAvailable.
//
// It sends each store at most one batch. On a single store, it runs each query only when answer is called.
// Only queries may call it, and not inside Each.
//
// Do not let clients observe whether an answer is zero, because the write may be hidden from them.
func AskChanged[Resp proto.Message](v *View, c ChangeQuery) (now Revisions, answer func(Ref) Answer[Resp]) {
	now, ask := v.askChanged(c)
	return now, func(ref Ref) Answer[Resp] { return answerOf[Resp](ask(ref).requireAvailable()) }
}

// askChanged is AskChanged with untyped answers, which may be unavailable.
func (v *View) askChanged(c ChangeQuery) (now Revisions, answer func(Ref) *PendingAsk) {
	if v.reg.stores != nil {
		now, asks := v.exchangeChanges(c)
		return now, func(ref Ref) *PendingAsk { return asks[ref] }
	}
	return SameRevision(v.revision()), func(ref Ref) *PendingAsk {
		if v.unchangedSince(ref, c.Since(ref)) {
			return &PendingAsk{}
		}
		return v.askAndWait(c.Request(ref))
	}
}

// KnownUnchanged reports whether an entity is in v's store, and is known to be unwritten since a revision of that
// store. It reads no rows. Only queries may call it. As with AskChanged, clients must not observe the result.
func KnownUnchanged(v *View, ref Ref, since uint64) bool {
	return v.sharesStore(ref) && v.unchangedSince(ref, since)
}

func (v *View) sharesStore(ref Ref) bool {
	stores := v.reg.stores
	return stores == nil || stores.StoreOf(ref.Shard()) == stores.StoreOf(v.ref.Shard())
}

// exchangeChanges implements AskChanged for several stores.
func (v *View) exchangeChanges(c ChangeQuery) (now Revisions, asks map[Ref]*PendingAsk) {
	var batchOf [Shards]*Batch
	for shard := range uint16(Shards) {
		if store := v.reg.stores.StoreOf(shard); shard == 0 || store != batchOf[shard-1].Store {
			batchOf[shard] = &Batch{Store: store, Tenant: v.ref.Tenant}
			now.ranges = append(now.ranges, shardRange{first: shard})
		} else {
			batchOf[shard] = batchOf[shard-1]
		}
	}
	asks = map[Ref]*PendingAsk{}
	unlimited := v.query.branch.unlimited != nil
	v.Unlimited(func() { // The caller's loop reads the same rows again, and is charged for them.
		for ref := range c.Refs {
			b := batchOf[ref.Shard()]
			b.wantsRevision = true
			if req := c.Request(ref); req != nil {
				q := &PendingAsk{Method: v.reg.byReq[req.ProtoReflect().Descriptor().FullName()], To: ref, Caller: v.caller, Req: req, since: c.Since(ref)}
				q.key = q.encodeCall()
				q.unlimited = unlimited
				q.unavailable = true // Until its answer arrives.
				asks[ref] = q
				b.asks = append(b.asks, []*PendingAsk{q})
			}
		}
	})
	var batches []*Batch
	for _, r := range now.ranges {
		b := batchOf[r.first]
		b.wantsRevision = b.wantsRevision || c.AllStores != nil && c.AllStores()
		if b.wantsRevision && v.reg.stores.Available(r.first) {
			batches = append(batches, b)
		}
	}
	if !unlimited {
		v.query.spendAsks(len(asks))
	}
	v.query.branch.asked = true
	v.checkLoop()
	v.exchange(batches)
	// The own store answered from a newer snapshot than v's. With that revision, the caller would skip the
	// changes to its own rows between the two snapshots.
	batchOf[v.ref.Shard()].revision = v.revision()
	for i, r := range now.ranges {
		now.ranges[i].revision = batchOf[r.first].revision
	}
	return now, asks
}

// revision returns the number of the last commit in the snapshot that v reads.
func (v *View) revision() uint64 {
	if v.query.revision == 0 {
		revision, _, err := ReadRevision(v.reader())
		if err != nil {
			panic(storageFault{err})
		}
		v.query.revision = revision
	}
	return v.query.revision
}

// unchangedSince reports whether an entity of v's store is known to be unwritten since a nonzero revision.
func (v *View) unchangedSince(ref Ref, since uint64) bool {
	q := v.query
	if since == 0 || q.LastWrite == nil {
		return false
	}
	return q.LastWriteBound != nil && q.LastWriteBound(ref) <= since || q.LastWrite(ref) <= since
}
