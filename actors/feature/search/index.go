package search

import (
	"encoding/binary"
	"unicode/utf8"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/wording"
)

// The index has posting lists for each block of 256 seqs of a conversation. A block has up to 32 rows, one for each shelf,
// and the first letter of a term says on which shelf it is:
//
//	key    shelf(1) block(8)
//	value  for each term: length(1) term count-1(1) offsets in the block(count)
//
// So a word is looked up by reading one shelf from block to block, which is a thirtieth of the index of the reader's own
// conversations. New messages are added to the rows of the last block. After any other change a block is computed again from the log. That
// needs no list of the words that a revoked message had, and it does no harm to do it twice.

const (
	// indexVersion must be raised when rows or terms change.
	indexVersion = 1

	blockSeqs = 256
	shelves   = 32
	// markShelf has the terms that are no words, but say who has written a message and of which kind it is.
	markShelf = shelves - 1

	// maxFresh is how many events a log may have that are not in the index; searches read them in the log. The rows of the last block
	// are written anew each time. 32 cost a search 30 µs for each conversation.
	maxFresh = 32
	// updateBytes is after how many bytes of messages an update ends. 1 MiB: about 30 ms.
	updateBytes = 1 << 20
	// maxBlockTerms bounds the terms of a block, with repetitions. 131,072: 256 posts of 500 words. The messages that come after
	// these get the term anyTerm, which every word finds.
	maxBlockTerms = 128 << 10
	anyTerm       = ""
	// termsPerMessage is about how many different terms a message adds to a block.
	termsPerMessage = 4
	// maxExtendedBytes bounds a row to which new messages are added, because maxBlockTerms then counts only their terms. Ordinary ones have 1 KiB.
	maxExtendedBytes = 8 << 10
)

// throughKey is the key of the row with the last seq that the index has.
func throughKey() []byte { return []byte{shelves} }

func indexedThrough(v *entity.View) uint64 {
	through, _ := binary.Uvarint(v.Indexed(throughKey()))
	return through
}

func blockKey(shelf byte, block uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{shelf}, block)
}

func shelfOf(term []byte) byte {
	if term[0] < ' ' {
		return markShelf
	}
	first, _ := utf8.DecodeRune(term)
	return byte(first % markShelf)
}

func authorMark(number uint32) []byte     { return binary.BigEndian.AppendUint32([]byte{1}, number) }
func kindMark(kind pb.Sought_Kind) []byte { return []byte{2, byte(kind)} }

// update implements entity.Index.
func update(v *entity.View, news *entity.News) (writes []entity.Write, more bool) {
	u := &updating{v: v, through: indexedThrough(v), done: map[uint64]bool{}}
	for ; len(news.Changes) > 0 && u.bytes < updateBytes; news.Changes = news.Changes[1:] {
		from, to, known := changedBy(v.Event(news.Changes[0]))
		if !known { // The index is further behind than the log keeps changes.
			news.Changes = nil
			return []entity.Write{{Key: []byte{0}, End: []byte{shelves + 1}}}, true
		}
		for b := from / blockSeqs; from <= u.through && b <= min(to, u.through)/blockSeqs; b++ {
			if !u.done[b] {
				u.write(b, true)
			}
		}
	}
	if len(news.Changes) > 0 || news.Last < u.through+maxFresh || v.Head().Seq < u.through+maxFresh {
		return u.writes, len(news.Changes) > 0
	}
	for first := true; u.through < v.Head().Seq && (first || u.bytes < updateBytes); first = false {
		from := u.through + 1
		b := from / blockSeqs
		u.through = min(v.Head().Seq, (b+1)*blockSeqs-1)
		if !first || u.done[b] || !u.extend(b, from) {
			u.write(b, first)
		}
	}
	return append(u.writes, entity.Write{Key: throughKey(), Val: binary.AppendUvarint(nil, u.through)}), u.through < v.Head().Seq
}

// An updating collects the writes of an update.
type updating struct {
	v       *entity.View
	through uint64
	done    map[uint64]bool // blocks
	bytes   int             // that were read
	writes  []entity.Write
}

// write computes a block. old says that it may have rows already.
func (u *updating) write(block uint64, old bool) {
	u.done[block] = true
	for shelf, val := range u.read(block*blockSeqs, min(u.through, (block+1)*blockSeqs-1)).rows() {
		if val != nil || old {
			u.writes = append(u.writes, entity.Write{Key: blockKey(byte(shelf), block), Val: val})
		}
	}
}

// extend adds the messages from a seq on to the stored rows of their block, unless these are too long.
func (u *updating) extend(block, from uint64) (ok bool) {
	lists := u.read(from, u.through)
	var others [shelves][]byte
	var touched [shelves]bool
	for _, l := range lists.all {
		touched[shelfOf([]byte(l.term))] = true
	}
	for shelf := range byte(shelves) {
		if !touched[shelf] {
			continue
		}
		stored := u.v.Indexed(blockKey(shelf, block))
		if len(stored) > maxExtendedBytes {
			return false
		}
		others[shelf] = lists.absorb(stored)
	}
	if lists.unlisted.count() > 0 {
		return false
	}
	for shelf, val := range lists.rows() {
		if val != nil {
			u.writes = append(u.writes, entity.Write{Key: blockKey(byte(shelf), block), Val: append(val, others[shelf]...)})
		}
	}
	return true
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

// read returns the terms of the messages in [from, through], which are in one block.
func (u *updating) read(from, through uint64) *postings {
	lists := &postings{places: make(map[string]int, termsPerMessage*(through+1-from))}
	var text wording.Terms
	left := maxBlockTerms
	u.bytes += blockSeqs // Also an empty block takes time.
	skim(u.v, from, through, func(seq uint64, author uint32, body []byte) bool {
		content := contentIn(body)
		if u.bytes += len(body); content == nil {
			return true
		}
		if author != 0 {
			lists.add(authorMark(author), seq)
		}
		for _, kind := range kindsOf(content) {
			lists.add(kindMark(kind), seq)
		}
		if left <= 0 {
			lists.unlisted.add(byte(seq))
			return true
		}
		text.Split(textOf(content))
		left -= text.Len()
		for i := range text.Len() {
			lists.add(text.At(i), seq)
		}
		return true
	})
	return lists
}

// rows returns a row for each shelf that has terms.
func (p *postings) rows() (rows [shelves][]byte) {
	for _, l := range p.all {
		shelf := shelfOf([]byte(l.term))
		rows[shelf] = l.appendTo(rows[shelf])
	}
	for shelf := 0; p.unlisted.count() > 0 && shelf < markShelf; shelf++ {
		rows[shelf] = posting{anyTerm, p.unlisted}.appendTo(rows[shelf])
	}
	return rows
}

// skim yields the messages in [from, through], newest first.
func skim(v *entity.View, from, through uint64, yield func(seq uint64, author uint32, body []byte) bool) {
	v.Skim(through+1, func(seq uint64, author uint32, body []byte) bool { return seq >= from && yield(seq, author, body) })
}

// contentIn returns the content of a message; nil: it was revoked, or cannot be read.
func contentIn(body []byte) *pb.Content {
	var sent pb.MessageSent
	if sent.UnmarshalVT(body) != nil {
		return nil
	}
	return sent.Content
}

// A postings has the messages of a block for each term.
type postings struct {
	places   map[string]int // in all
	all      []posting
	unlisted offsets // messages whose terms were too many
}

type posting struct {
	term string
	set  offsets
}

func (l posting) appendTo(row []byte) []byte {
	row = append(append(append(row, byte(len(l.term))), l.term...), byte(l.set.count()-1))
	for offset := range l.set.downwards() {
		row = append(row, offset)
	}
	return row
}

func (p *postings) add(term []byte, seq uint64) {
	i, ok := p.places[string(term)]
	if !ok {
		i, p.all = len(p.all), append(p.all, posting{term: string(term)})
		p.places[p.all[i].term] = i
	}
	p.all[i].set.add(byte(seq))
}

// absorb adds what a stored row has for the terms of p, and returns the rest of the row.
func (p *postings) absorb(row []byte) (others []byte) {
	others = make([]byte, 0, len(row))
	for len(row) > 0 {
		term, messages, rest := cutPosting(row)
		if i, ok := p.places[string(term)]; ok {
			for _, offset := range messages {
				p.all[i].set.add(offset)
			}
		} else {
			others = append(others, row[:len(row)-len(rest)]...)
		}
		row = rest
	}
	return others
}

// cutPosting returns the first term of a row, the offsets of its messages, and what comes after them.
func cutPosting(row []byte) (term, messages, rest []byte) {
	term, rest = row[1:1+row[0]], row[1+row[0]:]
	count := int(rest[0]) + 1
	return term, rest[1 : 1+count], rest[1+count:]
}

// blockRows yields the rows of the blocks in [first, end) that have the terms which a word can find.
func blockRows(v *entity.View, w *wording.Word, first, end uint64, yield func(block uint64, row []byte)) {
	shelf := shelfOf(w.Term)
	v.ScanIndex(blockKey(shelf, first), blockKey(shelf, end), func(key, row []byte) { yield(binary.BigEndian.Uint64(key[1:]), row) })
}

// findIn returns the messages that a word finds in a row.
func findIn(row []byte, w *wording.Word, known *wording.Stems) (set offsets) {
	for len(row) > 0 {
		term, messages, rest := cutPosting(row)
		if string(term) == anyTerm || w.Finds(term, known) {
			for _, offset := range messages {
				set.add(offset)
			}
		}
		row = rest
	}
	return set
}
