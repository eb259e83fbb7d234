package search

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"maps"
	"slices"
	"unicode/utf8"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/text"
)

// The index divides a conversation into blocks of 256 seqs. Each block stores its posting lists in up to
// 32 rows, called buckets. A term's first letter selects its bucket:
//
//	key    bucket(1) block(8)
//	value  for each term: length(1) term count-1(1) offsets in the block(count)
//
// A lookup scans one bucket across all blocks, about a thirtieth of the conversation's index.
//
// Every update works the same way: it removes the affected messages from all posting lists of their block,
// then reindexes them from the log. This is idempotent, reads no other messages, and does not need the old
// text of a revoked message.
//
// A general engine such as bleve needs several times the CPU time to index a message, more disk space, and about
// twice as long to search the chats of one user.

const (
	// rowFormat must be raised when the layout of rows or the meta terms change.
	rowFormat = 3

	blockSeqs = 256
	buckets   = 32
	// metaBucket holds the synthetic terms for a message's author, kind and edited flag.
	metaBucket = buckets - 1

	// maxUnindexed is how many events can accumulate before they are indexed. Batching helps because each
	// update rewrites the last block. Searches read these events from the log, at about 30 µs per
	// conversation.
	maxUnindexed = 32
	// updateBytes limits the messages and rows that one update reads, to about 30 ms of work.
	updateBytes = 1 << 20
	// readBatch is the number of new events read between checks of updateBytes.
	readBatch = 64
	// maxMessageRowBytes limits the space that one message takes in a row, and with it the cost of an edit. It is
	// enough for a long article. A message that exceeds it is listed under anyTerm, which matches every
	// word in the bucket. A per-row limit would leak information about hidden messages.
	maxMessageRowBytes = 512
	anyTerm            = ""
	// postingBytes is the overhead of a posting, excluding the term itself.
	postingBytes = 3
)

// indexVersion identifies the row format and the text analysis. The server rebuilds an index that
// has another version.
func indexVersion() uint32 { return crc32.Update(rowFormat, crc32.IEEETable, []byte(text.Fingerprint)) }

// throughKey returns the key of the row that stores the last indexed seq.
func throughKey() []byte { return []byte{buckets} }

func indexedThrough(v *entity.View) uint64 {
	through, _ := binary.Uvarint(v.IndexRow(throughKey()))
	return through
}

func blockKey(bucket byte, block uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{bucket}, block)
}

func bucketOf(term []byte) byte {
	if term[0] < ' ' {
		return metaBucket
	}
	first, _ := utf8.DecodeRune(term)
	return byte(first % metaBucket)
}

func authorTerm(number uint32) []byte           { return binary.BigEndian.AppendUint32([]byte{1}, number) }
func kindTerm(kind pb.SearchFilter_Kind) []byte { return []byte{2, byte(kind)} }
func editedTerm() []byte                        { return []byte{3} }

// update implements entity.Index.
func update(v *entity.View, news *entity.IndexDelta) (writes []entity.Write, more bool) {
	stored := indexedThrough(v)
	u := &indexUpdate{v: v, stored: stored, blocks: map[uint64]*block{}}
	var later []uint64
	for i, seq := range news.Changes {
		if u.bytes-u.rowBytes >= updateBytes {
			later = append(later, news.Changes[i:]...)
			break
		}
		from, to, known := changedBy(v.Event(seq))
		if !known { // The change is no longer in the log, so rebuild the index.
			news.Changes = nil
			return []entity.Write{{Key: []byte{0}, End: []byte{buckets + 1}}}, true
		}
		// Changes can be applied in any order. Apply all changes to a loaded block now, even over budget,
		// to avoid reloading its rows for each one.
		if atHand := from/blockSeqs == to/blockSeqs && u.blocks[from/blockSeqs] != nil; atHand || u.bytes < updateBytes {
			u.change(from, min(to, stored))
		} else {
			later = append(later, seq)
		}
	}
	news.Changes = later
	if len(news.Changes) > 0 || min(news.Last, v.Head().Seq) < stored+maxUnindexed {
		return u.writes(), len(news.Changes) > 0
	}
	through := stored
	for through < v.Head().Seq && (through == stored || u.bytes < updateBytes) {
		from := through + 1
		through = min(v.Head().Seq, (from/readBatch+1)*readBatch-1)
		u.reindex(from, through)
	}
	return append(u.writes(), entity.Write{Key: throughKey(), Val: binary.AppendUvarint(nil, through)}), through < v.Head().Seq
}

// indexUpdate collects the changes of one index update.
type indexUpdate struct {
	v        *entity.View
	stored   uint64 // last seq in the stored index
	blocks   map[uint64]*block
	bytes    int // total bytes read
	rowBytes int // the part of bytes that came from index rows
	text     text.Terms
	dropped  []entity.Write // range deletions of whole blocks
}

// block holds an update's pending changes to one index block.
type block struct {
	postings
	entered  offsetSet
	unlisted [buckets]offsetSet // messages that exceed maxMessageRowBytes
	changed  offsetSet          // messages to remove from the stored rows
	rows     *[buckets][]byte   // the stored rows; nil if changed is empty
}

// change reindexes the messages in [from, through]. It reads at most two blocks: a longer range can only
// be an expiry, so the blocks in between are deleted without being read.
func (u *indexUpdate) change(from, through uint64) {
	if from/blockSeqs+1 < through/blockSeqs {
		skim(u.v, from, through, func(seq uint64, _ uint32, _ []byte) bool {
			from = seq + 1 // Skip messages at the start of the range that a closed side of a direct chat retains.
			return false
		})
	}
	first := from/blockSeqs + 1
	end := through / blockSeqs
	if first >= end {
		u.reindex(from, through)
		return
	}
	u.reindex(from, first*blockSeqs-1)
	u.reindex(end*blockSeqs, through)
	for bucket := range byte(buckets) {
		u.dropped = append(u.dropped, entity.Write{Key: blockKey(bucket, first), End: blockKey(bucket, end)})
	}
}

// reindex indexes the current content of the messages in [from, through].
func (u *indexUpdate) reindex(from, through uint64) {
	for from <= through {
		number := from / blockSeqs
		last := min(through, (number+1)*blockSeqs-1)
		b := u.blocks[number]
		if b == nil {
			b = &block{postings: postings{places: map[string]int{}}}
			u.blocks[number] = b
		}
		if from <= u.stored {
			u.invalidate(b, from, last)
		}
		u.read(b, from, last)
		from = last + 1
	}
}

// invalidate marks the stored postings of the messages in [from, through] as stale.
func (u *indexUpdate) invalidate(b *block, from, through uint64) {
	if b.rows == nil {
		b.rows = new([buckets][]byte)
		for bucket := range byte(buckets) {
			b.rows[bucket] = u.v.IndexRow(blockKey(bucket, from/blockSeqs))
			u.bytes = u.bytes + len(b.rows[bucket])
			u.rowBytes = u.rowBytes + len(b.rows[bucket])
		}
	}
	for seq := from; seq <= through; seq++ {
		b.changed.add(byte(seq))
	}
}

// read adds the terms of the messages in [from, through] to their block.
func (u *indexUpdate) read(b *block, from, through uint64) {
	u.bytes += blockSeqs // Charge a minimum cost, even for an empty range.
	skim(u.v, from, through, func(seq uint64, author uint32, body []byte) bool {
		sent := messageIn(body)
		u.bytes += len(body)
		if sent.GetContent() == nil || !b.entered.add(byte(seq)) {
			return true
		}
		if author != 0 {
			b.add(authorTerm(author), seq)
		}
		if sent.Edited != 0 {
			b.add(editedTerm(), seq)
		}
		for _, kind := range kindsOf(sent.Content) {
			b.add(kindTerm(kind), seq)
		}
		u.text.SplitAndJoin(textOf(sent.Content))
		b.addText(&u.text, seq)
		return true
	})
}

func (b *block) addText(text *text.Terms, seq uint64) {
	var taken [buckets]int
	for i := range text.Len() {
		term := text.At(i)
		if bucket := bucketOf(term); taken[bucket]+len(term)+postingBytes > maxMessageRowBytes {
			b.unlisted[bucket].add(byte(seq))
		} else if b.add(term, seq) {
			taken[bucket] += len(term) + postingBytes
		}
	}
}

// writes returns the rows that have changed.
func (u *indexUpdate) writes() (all []entity.Write) {
	for _, number := range slices.Sorted(maps.Keys(u.blocks)) {
		b := u.blocks[number]
		for bucket, fresh := range b.byBucket() {
			key := blockKey(byte(bucket), number)
			var old []byte
			switch {
			case b.rows != nil:
				old = b.rows[bucket]
			case fresh != nil && number*blockSeqs <= u.stored:
				old = u.v.IndexRow(key)
			}
			if row := b.merge(old, fresh, b.unlisted[bucket]); !bytes.Equal(row, old) {
				all = append(all, entity.Write{Key: key, Val: row})
			}
		}
	}
	return append(all, u.dropped...) // Deletions go last, to override earlier writes to the same blocks.
}

// merge returns the row old with the changed messages removed and the fresh posting lists added. It
// modifies the fresh lists.
func (b *block) merge(old []byte, fresh []*postingList, unlisted offsetSet) (row []byte) {
	put := func(term []byte, set offsetSet) {
		if string(term) == anyTerm {
			unlisted.union(set)
		} else if set.count() > 0 {
			row = appendPosting(row, term, set)
		}
	}
	for len(old) > 0 {
		term, messages, rest := cutPosting(old)
		var set offsetSet
		for _, offset := range messages {
			set.add(offset)
		}
		set.subtract(b.changed)
		if i, ok := b.places[string(term)]; ok {
			set.union(b.all[i].set)
			b.all[i].set = offsetSet{}
		}
		put(term, set)
		old = rest
	}
	for _, l := range fresh {
		put([]byte(l.term), l.set)
	}
	if unlisted.count() > 0 {
		row = appendPosting(row, []byte(anyTerm), unlisted)
	}
	return row
}

// changedBy returns the range of messages that an event has changed.
func changedBy(e *entity.Event) (from, to uint64, known bool) {
	if e == nil {
		return 0, 0, false
	}
	switch body := e.Body.(type) {
	case *pb.MessageEdited:
		return body.Seq, body.Seq, true
	case *pb.MessageRevoked:
		return body.Seq, body.Seq, true
	case *pb.MessagesExpired:
		return body.From, body.Through, true
	}
	return 0, 0, false
}

// skim yields the messages in [from, through], newest first.
func skim(v *entity.View, from, through uint64, yield func(seq uint64, author uint32, body []byte) bool) {
	v.ScanRawMessages(through+1, func(seq uint64, author uint32, body []byte) bool { return seq >= from && yield(seq, author, body) })
}

// messageIn decodes a message body, or returns nil if it is corrupt.
func messageIn(body []byte) *pb.MessageSent {
	var sent pb.MessageSent
	if sent.UnmarshalVT(body) != nil {
		return nil
	}
	return &sent
}

// postings maps each term to the messages in a block that contain it.
type postings struct {
	places map[string]int // index into all, by term
	all    []postingList
}

// postingList holds the messages of a block that contain a term.
type postingList struct {
	term string
	set  offsetSet
}

func appendPosting(row, term []byte, set offsetSet) []byte {
	row = append(append(append(row, byte(len(term))), term...), byte(set.count()-1))
	for offset := range set.descending() {
		row = append(row, offset)
	}
	return row
}

func (p *postings) add(term []byte, seq uint64) (isNew bool) {
	i, ok := p.places[string(term)]
	if !ok {
		i = len(p.all)
		p.all = append(p.all, postingList{term: string(term)})
		p.places[p.all[i].term] = i
	}
	return p.all[i].set.add(byte(seq))
}

func (p *postings) byBucket() (lists [buckets][]*postingList) {
	for i := range p.all {
		bucket := bucketOf([]byte(p.all[i].term))
		lists[bucket] = append(lists[bucket], &p.all[i])
	}
	return lists
}

// cutPosting splits the first posting off row, and returns its term, its message offsets and the rest of
// the row.
func cutPosting(row []byte) (term, messages, rest []byte) {
	term, rest = row[1:1+row[0]], row[1+row[0]:]
	count := int(rest[0]) + 1
	return term, rest[1 : 1+count], rest[1+count:]
}

// blockRows yields the rows of w's bucket for the blocks in [first, end).
func blockRows(v *entity.View, w *text.Word, first, end uint64, yield func(block uint64, row []byte)) {
	bucket := bucketOf(w.Term)
	v.ScanIndex(blockKey(bucket, first), blockKey(bucket, end), func(key, row []byte) { yield(binary.BigEndian.Uint64(key[1:]), row) })
}

// findIn returns the messages in row whose terms match w.
func findIn(row []byte, w *text.Word, known *text.StemCache) (set offsetSet) {
	for len(row) > 0 {
		term, messages, rest := cutPosting(row)
		if string(term) == anyTerm || w.Matches(term, known) {
			for _, offset := range messages {
				set.add(offset)
			}
		}
		row = rest
	}
	return set
}

// authorsIn decodes a block's metaBucket row into each message's author number, or 0 where there is no
// author.
func authorsIn(row []byte) (authors [blockSeqs]uint32) {
	for len(row) > 0 {
		term, messages, rest := cutPosting(row)
		if number, is := bytes.CutPrefix(term, authorTerm(0)[:1]); is {
			for _, offset := range messages {
				authors[offset] = binary.BigEndian.Uint32(number)
			}
		}
		row = rest
	}
	return authors
}
