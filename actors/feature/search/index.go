package search

import (
	"encoding/binary"
	"maps"
	"slices"
	"unicode/utf8"

	"kith/actors/entity"
	"kith/actors/pb"
)

// The index has posting lists for each block of 256 seqs of a conversation. A block has up to 32 rows, one for each shelf,
// and the first letter of a term says on which shelf it is:
//
//	key    shelf(1) block(8)
//	value  for each term: length(1) term count-1(1) offsets in the block(count)
//
// So a word is looked up by reading one shelf from block to block, which is a thirtieth of the index of the reader's own
// conversations. There is only one way to write: a block is computed again from the log. That needs no list of the words that a
// revoked message had, and it does no harm to do it twice.

const (
	// indexVersion must be raised when rows or terms change.
	indexVersion = 1

	blockSeqs = 256
	shelves   = 32
	// markShelf has the terms that are no words, but say who has written a message and of which kind it is.
	markShelf = shelves - 1

	// maxFresh is how many events a log may have that are not in the index; searches read them in the log. The last block is
	// computed anew each time, so 32 cost a message 4.5 times its reading, and a search 30 µs for each conversation.
	maxFresh = 32
	// maxBlocksAtOnce bounds the new blocks of one update. 32: about 30 ms.
	maxBlocksAtOnce = 32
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
func update(v *entity.View, news entity.News) (writes []entity.Write, more bool) {
	through := indexedThrough(v)
	blocks := map[uint64]bool{} // to compute; true: it may have rows already
	for _, seq := range news.Changes {
		from, to, known := changedBy(v.Event(seq))
		if !known { // The index is further behind than the log keeps changes.
			return []entity.Write{{Key: []byte{0}, End: []byte{shelves + 1}}}, true
		}
		for b := from / blockSeqs; from <= through && b <= min(to, through)/blockSeqs; b++ {
			blocks[b] = true
		}
	}
	if news.Last >= through+maxFresh && v.Head().Seq >= through+maxFresh {
		first := (through + 1) / blockSeqs
		blocks[first] = true
		through = min(v.Head().Seq, (first+maxBlocksAtOnce)*blockSeqs-1)
		for b := first + 1; b <= through/blockSeqs; b++ {
			blocks[b] = false
		}
		writes, more = append(writes, entity.Write{Key: throughKey(), Val: binary.AppendUvarint(nil, through)}), through < v.Head().Seq
	}
	for _, b := range slices.Sorted(maps.Keys(blocks)) {
		for shelf, val := range computeBlock(v, b, through) {
			if val != nil || blocks[b] {
				writes = append(writes, entity.Write{Key: blockKey(byte(shelf), b), Val: val})
			}
		}
	}
	return writes, more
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

// computeBlock returns the rows of a block with the messages up to a seq. A shelf without terms has none.
func computeBlock(v *entity.View, block, through uint64) (rows [shelves][]byte) {
	lists := postings{places: make(map[string]int, 1024)}
	var text terms
	skim(v, block*blockSeqs, min(through, (block+1)*blockSeqs-1), func(seq uint64, author uint32, body []byte) bool {
		content := contentIn(body)
		if content == nil {
			return true
		}
		if author != 0 {
			lists.add(authorMark(author), seq)
		}
		for _, kind := range kindsOf(content) {
			lists.add(kindMark(kind), seq)
		}
		text.split(textOf(content))
		for i := range text.all {
			lists.add(text.at(i), seq)
		}
		return true
	})
	for i := range lists.all {
		l := &lists.all[i]
		row := &rows[shelfOf([]byte(l.term))]
		*row = append(append(append(*row, byte(len(l.term))), l.term...), byte(l.set.count()-1))
		for offset := range l.set.downwards() {
			*row = append(*row, offset)
		}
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
	places map[string]int // in all
	all    []posting
}

type posting struct {
	term string
	set  offsets
}

func (p *postings) add(term []byte, seq uint64) {
	i, ok := p.places[string(term)]
	if !ok {
		i, p.all = len(p.all), append(p.all, posting{term: string(term)})
		p.places[p.all[i].term] = i
	}
	p.all[i].set.add(byte(seq))
}

// lookUp adds to the sets of the blocks from first on the messages with a term that a word finds. It returns how many bytes it has read.
func lookUp(v *entity.View, w *word, first uint64, sets []offsets) (bytes uint64) {
	shelf := shelfOf(w.term)
	v.ScanIndex(blockKey(shelf, first), blockKey(shelf, first+uint64(len(sets))), func(key, row []byte) {
		set := &sets[binary.BigEndian.Uint64(key[1:])-first]
		for bytes += uint64(len(row)); len(row) > 0; {
			term, rest := row[1:1+row[0]], row[1+row[0]:]
			count := int(rest[0]) + 1
			if w.finds(term) {
				for _, offset := range rest[1 : 1+count] {
					set.add(offset)
				}
			}
			row = rest[1+count:]
		}
	})
	return bytes
}
