package entity

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith/actors/mutant"
	"kith/actors/pb"
)

// replies finds retried requests whose results are stored in the log. The row of the last
// event that a command emits also has a hash of the request and the reply. That takes a few
// bytes. A row for each request would cost half as much as the message itself, because its
// key is a hash and every compaction moves it. The log is divided into stretches; for each
// finished one, a row lists its requests. So a loaded entity only reads these rows and the
// last stretch, and not the log of a whole day.
//
// The log is kept when a person is erased, so it must not contain more about them: the event
// must have the caller as its author anyway, and the reply may only have numbers. If an event
// is rewritten or deleted, its result gets a row of its own.
type replies struct {
	loaded bool
	from   uint32   // all requests since this bucket are known
	lists  []listed // the rows that list requests
	old    []uint64 // their requests, sorted; see pack
	young  []uint64 // the requests of the latest lists, sorted
	last   []place  // the requests of the last stretch, in order
}

// bytes returns the size of the lists.
func (a *replies) bytes() int { return 8*(cap(a.old)+cap(a.young)) + 16*(cap(a.last)+cap(a.lists)) }

// listed is a row with the requests of a stretch of the log.
type listed struct {
	stretch uint64
	bucket  uint32 // of the latest of them
}

// place is an event that has the result of a request.
type place struct {
	seq    uint64
	word   uint32 // the lower half of the key's word
	bucket uint32
}

const (
	// stretchEvents is the number of events in a stretch of the log. 64: a loaded entity reads
	// half as many on average, in about 10 µs, and a message costs a 64th of a row more.
	stretchEvents = 64
	// maxLists is the largest number of lists. Those of 65,536 events take half a megabyte of
	// memory. If there are more, requests get rows of their own until some lists expire.
	maxLists = 1024
	// maxYoung is how many requests are in young before they are merged into old.
	maxYoung = 4096
	// maxAnswerBytes is the largest reply that is stored in the log.
	maxAnswerBytes = 64
	// searchStep is how far a search first looks from the expected place. 16: two cache lines.
	searchStep = 16
	// listedBytes is the size of a request in a list: half of its word, and the position of its
	// event in the stretch.
	listedBytes = 5
)

// pack encodes a request in memory: half of its word, and half of its event's seq.
func pack(word uint32, seq uint64) uint64 { return uint64(word)<<32 | uint64(uint32(seq)) }

// numeric reports whether a message only has numbers.
func numeric(d protoreflect.MessageDescriptor) bool {
	for i := range d.Fields().Len() {
		switch d.Fields().Get(i).Kind() {
		case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.MessageKind, protoreflect.GroupKind:
			return false
		}
	}
	return true
}

// fit reports whether the reply of a Step can be stored in the log.
func (a *replies) fit(tx *Tx, c *Call, reply proto.Message, oldest uint32) bool {
	return c.Method.numeric && len(tx.events) > 0 && tx.events[len(tx.events)-1].header.by != 0 &&
		reply.(Message).SizeVT() <= maxAnswerBytes && (len(a.lists) < maxLists || a.since(oldest) < maxLists)
}

// since returns the number of lists that have not expired.
func (a *replies) since(oldest uint32) (n int) {
	for _, l := range a.lists {
		if l.bucket >= oldest {
			n++
		}
	}
	return n
}

// add adds the request and the reply to the last event of a Step.
func (a *replies) add(tx *Tx, asked requested, reply proto.Message) {
	i := len(tx.logged) - 1
	for tx.logged[i].seq != tx.head.Seq { // The rows after it are rewritten events.
		i--
	}
	tx.logged[i].val = appendAnswer(tx.logged[i].val, asked.key.word(), asked.request, reply.(Message))
	a.last = append(a.last, place{tx.head.Seq, uint32(asked.key.word()), asked.bucket})
}

// scratchTx returns a Tx for reading rows that are not charged to the Step, because a Step
// does not read them if they are in memory.
func (m *Memory) scratchTx(r *Registry, c *Call, turn Env) *Tx {
	tx := m.begin(r, c, turn)
	tx.budget = math.MaxInt
	return tx
}

// find looks for a request since a bucket. scratch makes a scratchTx.
func (a *replies) find(m *Memory, scratch func() *Tx, asked *requested, oldest uint32) (found *requested) {
	word := uint32(asked.key.word())
	for _, packed := range [][]uint64{a.old, a.young} {
		for i := search(packed, word); i < len(packed) && uint32(packed[i]>>32) == word; i++ {
			seq := m.head.Seq - uint64(uint32(m.head.Seq)-uint32(packed[i]))
			found = latest(found, readAnswer(scratch(), seq, asked.key, oldest))
		}
	}
	for _, e := range a.last {
		if e.word == word {
			found = latest(found, readAnswer(scratch(), e.seq, asked.key, oldest))
		}
	}
	return found
}

// search returns the index of the first request in a sorted slice whose word is not smaller.
// Words are hashes, so it begins where the word would be if they were spread evenly. A binary
// search would read all over the slice, which is seldom in the CPU's caches: 0.7 → 0.4 µs for
// 20,000 requests, BenchmarkSearch.
func search(packed []uint64, word uint32) int {
	low := int(uint64(word) * uint64(len(packed)) >> 32)
	high := low // Requests before low are smaller, those from high on are not.
	for step := searchStep; low > 0 && packed[low-1] >= pack(word, 0); step *= 2 {
		low, high = max(0, low-step), low-1
	}
	for step := searchStep; high < len(packed) && packed[high] < pack(word, 0); step *= 2 {
		low, high = high+1, min(len(packed), high+step)
	}
	i, _ := slices.BinarySearch(packed[low:high], pack(word, 0))
	return low + i
}

// latest returns the newer of two requests with the same key, or the second one if they are
// from the same time. An id may be reused after it has expired, and a clock may be set back.
func latest(a, b *requested) *requested {
	if b == nil || a != nil && b.bucket < a.bucket {
		return a
	}
	return b
}

// readAnswer returns the request whose result an event has, if it has the key, or nil.
func readAnswer(tx *Tx, seq uint64, key requestKey, oldest uint32) *requested {
	row := tx.row(seq)
	got, ok := answerOf(row.val)
	if !ok || got.word != key.word() {
		return nil
	}
	h := tx.header(row)
	bucket := bucketOf(time.UnixMilli(h.at))
	if bucket < oldest || UserNumber(tx.ref.Tenant, tx.name(h.by)) != key.user {
		return nil
	}
	return &requested{key: key, bucket: bucket, request: got.request, reply: got.reply}
}

// load reads all requests in the log since a bucket.
func (a *replies) load(m *Memory, q *requests, tx *Tx, from uint32) {
	*a = replies{loaded: true, from: from}
	if m.Mutant.Is(mutant.RequestsForgotten) {
		return
	}
	q.walk(m, from, requestKey{}, func(k requestKey, bucket uint32, val []byte) bool {
		var row pb.Requested
		if err := row.UnmarshalVT(val); err != nil {
			panic(fault{err})
		}
		a.take(listed{k.hash, bucket}, row.Listed)
		return true
	})
	for _, r := range q.pending {
		if r.key.user == 0 && r.bucket >= from {
			a.take(listed{r.key.hash, r.bucket}, r.listed)
		}
	}
	slices.Sort(a.old)
	tx.eventRows(max(1, m.head.Seq/stretchEvents*stretchEvents), m.head.Seq, false, func(row loggedRow) bool {
		if got, ok := answerOf(row.val); ok {
			h := tx.header(row)
			a.last = append(a.last, place{row.seq, uint32(got.word), bucketOf(time.UnixMilli(h.at))})
		}
		return true
	})
}

// take adds a list that was read, unless it is known.
func (a *replies) take(l listed, requests []byte) {
	if slices.Contains(a.lists, l) {
		return
	}
	a.lists = append(a.lists, l)
	for ; len(requests) >= listedBytes; requests = requests[listedBytes:] {
		a.old = append(a.old, pack(binary.LittleEndian.Uint32(requests), l.stretch*stretchEvents+uint64(requests[4])))
	}
}

// latest returns the last bucket of a result in the last stretch.
func (a *replies) latest() (bucket uint32) {
	for _, e := range a.last {
		bucket = max(bucket, e.bucket)
	}
	return bucket
}

// list returns the list of a finished stretch, or nil if all of its requests have expired.
func (a *replies) list(stretch uint64, oldest uint32) (l listed, requests []byte) {
	l.stretch, l.bucket = stretch, a.latest()
	packed := make([]uint64, 0, len(a.last))
	for _, e := range a.last {
		packed = append(packed, pack(e.word, e.seq))
		requests = append(binary.LittleEndian.AppendUint32(requests, e.word), byte(e.seq%stretchEvents))
	}
	a.last = a.last[:0]
	if l.bucket < oldest || len(requests) == 0 {
		return l, nil
	}
	a.lists = append(a.lists, l)
	if a.young = merge(a.young, packed); len(a.young) > maxYoung {
		a.old, a.young = merge(a.old, a.young), nil
	}
	return l, requests
}

// merge adds more to a sorted slice.
func merge(sorted, more []uint64) []uint64 {
	slices.Sort(more)
	i, j := len(sorted)-1, len(more)-1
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

// drop removes the requests of rewritten or deleted events from the last stretch.
func (a *replies) drop(gone []seqs) {
	for _, s := range gone {
		a.last = slices.DeleteFunc(a.last, func(e place) bool { return e.seq >= s.from && e.seq <= s.through })
	}
}

// A seqs is a range of the log.
type seqs struct{ from, through uint64 }

// saveAnswers saves the results in events before this Step deletes them. The reads are not
// charged to the Step.
func (tx *Tx) saveAnswers(from, through uint64) {
	tx.gone = append(tx.gone, seqs{from, through})
	defer func(budget int) { tx.budget = budget }(tx.budget)
	tx.budget = math.MaxInt
	ahead := pasts.Has(tx) // If so, times may not be in order.
	tx.eventRows(from, through, true, func(row loggedRow) bool { return tx.saveAnswer(row) || ahead })
}

// saveAnswer saves the result in an event, unless its request has expired. It returns false
// if it has.
func (tx *Tx) saveAnswer(row loggedRow) (recent bool) {
	h := tx.header(row)
	bucket := bucketOf(time.UnixMilli(h.at))
	recent = bucket >= bucketOf(tx.now.Add(-RequestWindow.Of(tx.policy)))
	if a, ok := answerOf(row.val); ok && recent && tx.name(h.by) != "" { // Without a name, its author was erased.
		user := UserNumber(tx.ref.Tenant, tx.name(h.by))
		tx.saved = append(tx.saved, requested{
			key: requestKey{user, a.word ^ mix(user)}, bucket: bucket, request: a.request, reply: bytes.Clone(a.reply),
		})
	}
	return recent
}
