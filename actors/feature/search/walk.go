package search

import (
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
)

const (
	// maxLookups bounds the words that are looked up in the index. The others are only checked in the messages.
	maxLookups = 6
	// A walk first reads so many blocks at once, and then twice as many each time. A frequent word is found in the first ones.
	firstBlocks = 4
	mostBlocks  = 512
	// blockReads is the most rows that the messages of one block can cost: each is read with its author and its readers.
	blockReads = 7 * blockSeqs
	// walkBytes is after how many bytes a walk ends. 16 MiB: one word in several million usual messages.
	walkBytes = 16 << 20
)

// A walk goes backwards through a conversation, and yields the messages that may be wanted. It knows only the intervals
// of the reader: whoever uses it must read each message through the reader's Reach.
type walk struct {
	v       *entity.View
	phrases *phrases
	author  uint32 // 0: any
	kind    pb.Sought_Kind
	yield   func(seq uint64) bool

	most, effort pb.SearchEffort
	unindexed    uint64        // seqs that it has skipped
	stopped      *entity.Event // the last message that it has not looked at, if it has given up
	begun        bool          // it has done a block
}

// run walks through the intervals below a seq.
func (w *walk) run(intervals []*pb.Interval, before uint64) {
	through := indexedThrough(w.v)
	for _, in := range slices.Backward(intervals) {
		last := before - 1
		if in.Through != 0 {
			last = min(last, in.Through)
		}
		if !w.inLog(max(in.From, through+1), last) || !w.inIndex(in.From, min(last, through)) {
			return
		}
	}
}

// inLog reads the messages in [from, last], which the index does not have, and reports whether the walk goes on.
func (w *walk) inLog(from, last uint64) (goOn bool) {
	if goOn = true; from > last {
		return true
	}
	block := last / blockSeqs
	skim(w.v, from, last, func(seq uint64, author uint32, body []byte) bool {
		if w.effort.Fresh >= w.most.Fresh {
			w.unindexed += seq - from + 1
			return false
		}
		if seq/blockSeqs != block {
			block, w.begun = seq/blockSeqs, true
			if w.tired() {
				goOn = w.stop(from, seq)
				return false
			}
		}
		w.effort.Bytes += uint64(len(body))
		if w.effort.Fresh++; w.author == 0 || author == w.author {
			if c := contentIn(body); c != nil && hasKind(c, w.kind) {
				if _, has := w.phrases.in(textOf(c)); has {
					goOn = w.yield(seq)
				}
			}
		}
		return goOn
	})
	w.begun = true
	return goOn
}

// inIndex looks up the messages in [from, last], and reports whether the walk goes on.
func (w *walk) inIndex(from, last uint64) bool {
	if from > last {
		return true
	}
	words := w.lookups()
	for end, size := last/blockSeqs+1, uint64(firstBlocks); end > from/blockSeqs; size = min(2*size, mostBlocks) {
		if w.effort.Rows >= w.most.Rows {
			return w.stop(from, min(last, end*blockSeqs-1))
		}
		first := end - min(size, end-from/blockSeqs)
		w.effort.Rows += uint32(end-first) * uint32(len(words)) // Also if fewer are read: that depends on messages which the reader may not see.
		for i, set := range slices.Backward(w.having(words, first, end)) {
			base := (first + uint64(i)) * blockSeqs
			if w.tired() {
				return w.stop(from, min(last, base+blockSeqs-1))
			}
			for offset := range set.downwards() {
				if seq := base + uint64(offset); from <= seq && seq <= last && !w.yield(seq) {
					return false
				}
			}
			w.begun = true
		}
		end = first
	}
	return true
}

// lookups returns the words to look up, the longest first: these are the rarest.
func (w *walk) lookups() []word {
	var words []word
	for _, phrase := range w.phrases.all {
		words = append(words, phrase...)
	}
	slices.SortStableFunc(words, func(a, b word) int { return len(b.term) - len(a.term) })
	words = words[:min(len(words), maxLookups)]
	if w.author != 0 {
		words = append(words, word{term: authorMark(w.author)})
	}
	if w.kind != pb.Sought_KIND_UNSPECIFIED {
		words = append(words, word{term: kindMark(w.kind)})
	}
	return words
}

// having returns the messages with all words, for each block in [first, end).
func (w *walk) having(words []word, first, end uint64) []offsets {
	all := make([]offsets, end-first)
	for i := range words {
		sets := all
		if i > 0 {
			sets = make([]offsets, len(all))
		}
		w.effort.Bytes += lookUp(w.v, &words[i], first, sets)
		for b := range all {
			all[b].keep(sets[b])
		}
		if !slices.ContainsFunc(all, func(s offsets) bool { return s != offsets{} }) {
			break
		}
	}
	return all
}

// tired reports whether the walk must not begin another block. It ends only between two blocks, so that its end does not
// point at a message which the reader may not see.
func (w *walk) tired() bool {
	return w.begun && (w.effort.Misses >= w.most.Misses || w.effort.Bytes >= walkBytes || w.v.ReadsLeft() < blockReads)
}

// stop gives up, unless there is no message in [from, last] anyway. It reports whether the walk goes on.
func (w *walk) stop(from, last uint64) bool {
	w.v.MessagesBefore(last+1, func(e *entity.Event) bool {
		if e.Seq >= from {
			w.stopped = e
		}
		return false
	})
	return w.stopped == nil
}
