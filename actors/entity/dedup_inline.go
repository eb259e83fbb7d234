package entity

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/pb"
)

// replyIndex finds the replies that are stored inline in the log. The row of a command's last event also
// holds the request's hash and the reply, which adds only a few bytes. A dedicated row would cost half as
// much as the message itself, because its key is a hash and every compaction moves it.
//
// The log is divided into segments, and each finished segment has a row that lists its requests. Loading
// the index reads only these lists and the last segment, rather than a whole day of events.
//
// The log survives the erasure of a user, so an inline reply must add no personal data: the caller must
// already be the event's author, and the reply must be purely numeric. When an event is rewritten or
// deleted, its reply moves to a dedicated row.
type replyIndex struct {
	loaded bool
	from   uint32          // first bucket that the index covers
	lists  []segmentList   // the lists of finished segments
	old    []uint64        // requests from older lists, sorted; see pack
	recent []uint64        // the requests of the latest lists, sorted
	last   []replyLocation // the requests of the last segment, in order
}

// bytes estimates the memory used by the index.
func (a *replyIndex) bytes() int { return 8*(cap(a.old)+cap(a.recent)) + 16*(cap(a.last)+cap(a.lists)) }

// segmentList identifies the row that lists the requests of one log segment.
type segmentList struct {
	segment uint64
	bucket  uint32 // bucket of the segment's newest request
}

// replyLocation identifies the event that holds a request's reply.
type replyLocation struct {
	seq         uint64
	fingerprint uint32 // the lower half of the key's fingerprint
	bucket      uint32
}

func (e replyLocation) within(s seqRange) bool { return e.seq >= s.from && e.seq <= s.through }

const (
	// segmentEvents is the number of events per log segment. Loading reads half a segment on average, in
	// about 10 µs, and each segment costs one extra row.
	segmentEvents = 64
	// maxLists limits the unexpired segment lists to 65,536 events, or 0.5 MB of memory. Beyond that,
	// requests get dedicated rows until lists expire.
	maxLists = 1024
	// maxRecent is the length above which replyIndex.recent is merged into replyIndex.old.
	maxRecent = 4096
	// maxInlineReplyBytes is the largest reply that is stored in the log.
	maxInlineReplyBytes = 64
	// searchStep is the initial stride of interpolationSearch: two cache lines.
	searchStep = 16
	// listEntryBytes is the size of a segment list entry: 4 bytes of fingerprint, and 1 byte for the
	// event's offset in the segment.
	listEntryBytes = 5
)

// pack combines a 32-bit fingerprint and the low 32 bits of a seq into one sortable value.
func pack(fingerprint uint32, seq uint64) uint64 {
	return uint64(fingerprint)<<32 | uint64(uint32(seq))
}

// numeric reports whether a message type has no string, bytes or message fields.
func numeric(d protoreflect.MessageDescriptor) bool {
	for i := range d.Fields().Len() {
		switch d.Fields().Get(i).Kind() {
		case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.MessageKind, protoreflect.GroupKind:
			return false
		}
	}
	return true
}

// fitsInLog reports whether the reply of a Step can be stored in the log.
func (a *replyIndex) fitsInLog(tx *Tx, c *Call, reply proto.Message, oldest uint32) bool {
	return c.Method.numeric && len(tx.events) > 0 && tx.events[len(tx.events)-1].header.by != 0 &&
		Size(reply) <= maxInlineReplyBytes && (len(a.lists) < maxLists || a.since(oldest) < maxLists)
}

// since returns the number of lists that have not expired.
func (a *replyIndex) since(oldest uint32) (n int) {
	for _, l := range a.lists {
		if l.bucket >= oldest {
			n++
		}
	}
	return n
}

// add appends the request's hashes and the reply to the Step's last event row.
func (a *replyIndex) add(tx *Tx, asked requestRecord, reply proto.Message) {
	i := len(tx.logged) - 1
	for tx.logged[i].seq != tx.head.Seq { // Skip rewrites of older events.
		i--
	}
	tx.logged[i].val = appendReply(tx.logged[i].val, asked.key.fingerprint(), asked.request, reply)
	a.last = append(a.last, replyLocation{tx.head.Seq, uint32(asked.key.fingerprint()), asked.bucket})
}

// scratchTx returns a Tx whose reads are not charged to the Step. Charging them would make the Step's
// outcome depend on what is cached.
func (m *Memory) scratchTx(r *Registry, c *Call, env Env) *Tx {
	tx := m.begin(r, c, env)
	tx.budget = math.MaxInt
	return tx
}

// find returns the inline record of a request in bucket oldest or later, or nil. scratch must return a
// scratchTx.
func (a *replyIndex) find(m *Memory, scratch func() *Tx, asked *requestRecord, oldest uint32) (found *requestRecord) {
	fingerprint := uint32(asked.key.fingerprint())
	for _, packed := range [][]uint64{a.old, a.recent} {
		for i := interpolationSearch(packed, fingerprint); i < len(packed) && uint32(packed[i]>>32) == fingerprint; i++ {
			seq := m.head.Seq - uint64(uint32(m.head.Seq)-uint32(packed[i]))
			found = latest(found, readInlineReply(scratch(), seq, asked.key, oldest))
		}
	}
	for _, e := range a.last {
		if e.fingerprint == fingerprint {
			found = latest(found, readInlineReply(scratch(), e.seq, asked.key, oldest))
		}
	}
	return found
}

// interpolationSearch returns the index of the first entry whose fingerprint is at least the given one.
// Fingerprints are uniformly distributed, so it starts at the expected position. This causes fewer CPU
// cache misses than a binary search: 0.7 → 0.4 µs for 20,000 requests, BenchmarkSearch.
func interpolationSearch(packed []uint64, fingerprint uint32) int {
	low := int(uint64(fingerprint) * uint64(len(packed)) >> 32)
	high := low // Widen [low, high] until it contains the result.
	for step := searchStep; low > 0 && packed[low-1] >= pack(fingerprint, 0); step *= 2 {
		low, high = max(0, low-step), low-1
	}
	for step := searchStep; high < len(packed) && packed[high] < pack(fingerprint, 0); step *= 2 {
		low = high + 1
		high = min(len(packed), high+step)
	}
	i, _ := slices.BinarySearch(packed[low:high], pack(fingerprint, 0))
	return low + i
}

// latest returns the newer of two records with the same key, or b on a tie. Duplicates occur when an
// expired id is reused or the clock is set back.
func latest(a, b *requestRecord) *requestRecord {
	if b == nil || a != nil && b.bucket < a.bucket {
		return a
	}
	return b
}

// readInlineReply returns the record stored in the event at seq, or nil if it does not match key or has
// expired.
func readInlineReply(tx *Tx, seq uint64, key requestKey, oldest uint32) *requestRecord {
	row := tx.row(seq)
	got, ok := parseInlineReply(row.val)
	if !ok || got.fingerprint != key.fingerprint() {
		return nil
	}
	h := tx.header(row)
	bucket := bucketOf(time.UnixMilli(h.at))
	if bucket < oldest || UserNumber(tx.ref.Tenant, tx.authorName(h.by)) != key.user {
		return nil
	}
	return &requestRecord{key: key, bucket: bucket, request: got.request, reply: got.reply}
}

// load rebuilds the index, starting at bucket from.
func (a *replyIndex) load(m *Memory, q *dedupCache, tx *Tx, from uint32) {
	*a = replyIndex{loaded: true, from: from}
	q.walk(m, from, requestKey{}, func(k requestKey, bucket uint32, val []byte) bool {
		var row pb.StoredReply
		if err := row.UnmarshalVT(val); err != nil {
			panic(storageFault{err})
		}
		a.addList(segmentList{k.hash, bucket}, row.Listed)
		return true
	})
	for _, r := range q.pending {
		if r.key.user == 0 && r.bucket >= from {
			a.addList(segmentList{r.key.hash, r.bucket}, r.listed)
		}
	}
	slices.Sort(a.old)
	tx.eventRows(max(1, m.head.Seq/segmentEvents*segmentEvents), m.head.Seq, false, func(row eventRow) bool {
		if got, ok := parseInlineReply(row.val); ok {
			h := tx.header(row)
			a.last = append(a.last, replyLocation{row.seq, uint32(got.fingerprint), bucketOf(time.UnixMilli(h.at))})
		}
		return true
	})
}

// addList adds a segment list to the index, ignoring duplicates.
func (a *replyIndex) addList(l segmentList, requests []byte) {
	if slices.Contains(a.lists, l) {
		return
	}
	a.lists = append(a.lists, l)
	for ; len(requests) >= listEntryBytes; requests = requests[listEntryBytes:] {
		a.old = append(a.old, pack(binary.LittleEndian.Uint32(requests), l.segment*segmentEvents+uint64(requests[4])))
	}
}

// latest returns the newest bucket among the last segment's replies outside gone, or 0 if there is none.
func (a *replyIndex) latest(gone []seqRange) (bucket uint32) {
	for _, e := range a.last {
		if !slices.ContainsFunc(gone, e.within) {
			bucket = max(bucket, e.bucket)
		}
	}
	return bucket
}

// list returns the list of a finished segment, or nil if all of its requests have expired.
func (a *replyIndex) list(segment uint64, oldest uint32) (l segmentList, requests []byte) {
	l.segment = segment
	l.bucket = a.latest(nil)
	packed := make([]uint64, 0, len(a.last))
	for _, e := range a.last {
		packed = append(packed, pack(e.fingerprint, e.seq))
		requests = append(binary.LittleEndian.AppendUint32(requests, e.fingerprint), byte(e.seq%segmentEvents))
	}
	a.last = a.last[:0]
	if l.bucket < oldest || len(requests) == 0 {
		return l, nil
	}
	a.lists = append(a.lists, l)
	a.recent = merge(a.recent, packed)
	if len(a.recent) > maxRecent {
		a.old = merge(a.old, a.recent)
		a.recent = nil
	}
	return l, requests
}

// merge inserts the values of more into sorted, preserving the order.
func merge(sorted, more []uint64) []uint64 {
	slices.Sort(more)
	i := len(sorted) - 1
	j := len(more) - 1
	sorted = append(sorted, more...)
	for at := len(sorted) - 1; j >= 0; at-- {
		if i >= 0 && sorted[i] > more[j] {
			sorted[at] = sorted[i]
			i--
		} else {
			sorted[at] = more[j]
			j--
		}
	}
	return sorted
}

// drop removes the requests of rewritten or deleted events from the last segment.
func (a *replyIndex) drop(gone []seqRange) {
	for _, s := range gone {
		a.last = slices.DeleteFunc(a.last, func(e replyLocation) bool { return e.within(s) })
	}
}

// seqRange is an inclusive range of a log.
type seqRange struct{ from, through uint64 }

// saveInlineReplies preserves the inline replies of events that the Step is about to delete. The reads are
// not charged to the Step.
func (tx *Tx) saveInlineReplies(from, through uint64) {
	tx.removed = append(tx.removed, seqRange{from, through})
	defer func(budget int) { tx.budget = budget }(tx.budget)
	tx.budget = math.MaxInt
	ahead := clockCorrections.Has(tx) // After a clock correction, timestamps may be out of order.
	tx.eventRows(from, through, true, func(row eventRow) bool { return tx.saveInlineReply(row) || ahead })
}

// saveInlineReply preserves an event's inline reply. It does nothing and returns false if the event is
// older than RequestWindow.
func (tx *Tx) saveInlineReply(row eventRow) (recent bool) {
	h := tx.header(row)
	bucket := bucketOf(time.UnixMilli(h.at))
	recent = bucket >= bucketOf(tx.now.Add(-RequestWindow.Of(tx.policy)))
	if a, ok := parseInlineReply(row.val); ok && recent && tx.authorName(h.by) != "" { // An empty name means that the author was erased.
		user := UserNumber(tx.ref.Tenant, tx.authorName(h.by))
		tx.saved = append(tx.saved, requestRecord{
			key: requestKey{user, a.fingerprint ^ mix(user)}, bucket: bucket, request: a.request, reply: bytes.Clone(a.reply),
		})
	}
	return recent
}
