package search

import (
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/text"
)

const (
	// maxLookups limits the query words that are looked up in the index. Additional words are checked only
	// against candidate messages.
	maxLookups = 6
	// A scan reads firstBlocks blocks, then doubles the batch size up to maxBlocks. Common words fill the
	// page in the first batch.
	firstBlocks = 4
	maxBlocks   = 512
	// filteredBlockRows is the cost of a block of posts or comments, in rows. Each of its messages may
	// need a read and a query to its author.
	filteredBlockRows = blockSeqs
)

// scanner iterates backwards over a conversation and yields candidate messages. It knows only the
// reader's intervals, so callers must load each candidate through the reader's ReadScope.
//
// Neither its stopping point nor its running time may depend on the text of hidden messages.
// Otherwise a reader could nearly exhaust the budget with a second account, and test whether a
// hidden post contains a word. So hidden messages are filtered out first.
type scanner struct {
	v        *entity.View
	phrases  *text.Query
	authors  []uint32 // the numbers of the author to find; nil matches any author
	kind     pb.SearchFilter_Kind
	since    int64                  // Unix milliseconds; older messages need not be yielded
	filtered bool                   // whether messages within the intervals can be hidden individually
	access   *pb.PostAccessResponse // the caller's access to a thread's post; if nil, the thread asks for it
	yield    func(seq uint64) bool

	budget    *pb.SearchCost
	effort    pb.SearchCost
	filter    *conversation.PostFilter // created on first use
	in        *pb.Interval             // the interval being scanned
	stems     text.StemCache           // caches the stems of index terms
	unindexed uint64                   // number of unindexed seqs skipped
	stopped   *entity.Event            // the newest unscanned message, if the budget ran out
}

// run scans the intervals backward, starting below the seq before.
func (w *scanner) run(intervals []*pb.Interval, before uint64) {
	through := indexedThrough(w.v)
	for _, in := range slices.Backward(intervals) {
		last := before - 1
		w.in = in
		if in.Through != 0 {
			last = min(last, in.Through)
		}
		if !w.inLog(max(in.From, through+1), last) || !w.inIndex(in.From, min(last, through)) {
			return
		}
	}
}

// inLog scans the unindexed messages in [from, last], and reports whether to continue.
func (w *scanner) inLog(from, last uint64) (goOn bool) {
	goOn = true
	if from > last {
		return true
	}
	skim(w.v, from, last, func(seq uint64, author uint32, body []byte) bool {
		if w.effort.Fresh >= w.budget.GetFresh() || w.effort.Bytes >= w.budget.GetBytes() {
			w.unindexed += seq - from + 1
			return false
		}
		w.effort.Fresh++
		if w.hides(seq, author) || w.authors != nil && !slices.Contains(w.authors, author) {
			return true
		}
		if sent := messageIn(body); w.hasLeft() && sent.GetEdited() != 0 || w.mayHave(sent.GetContent(), len(body)) {
			goOn = w.yield(seq)
		}
		return goOn
	})
	return goOn
}

// hasLeft reports whether the reader left at the end of the current interval. Later edits are hidden from
// the reader, so every edited message must be yielded regardless of its text.
func (w *scanner) hasLeft() bool { return w.in.Through != 0 }

func (w *scanner) hides(seq uint64, author uint32) bool {
	if w.filtered && w.filter == nil {
		w.filter = conversation.NewPostFilter(w.v, w.access)
	}
	return w.filtered && w.filter.Hides(seq, author)
}

// mayHave reports whether an unindexed message matches the query's words and kind.
func (w *scanner) mayHave(c *pb.Content, bytes int) bool {
	text := textOf(c)
	w.read(text, bytes)
	if c == nil || !hasKind(c, w.kind) {
		return false
	}
	_, has := w.phrases.Match(text)
	return has
}

// read charges the budget for reading a message of the given size and matching its text.
func (w *scanner) read(text string, bytes int) {
	w.effort.Bytes += uint64(max(0, bytes-len(text))) + w.phrases.Cost(text)
}

// inIndex scans the indexed messages in [from, last], and reports whether to continue. Unless the byte
// budget is zero, it advances by at least one message.
func (w *scanner) inIndex(from, last uint64) bool {
	if from <= last && w.budget.GetBytes() == 0 {
		return w.stop(from, last)
	}
	words := w.lookups()
	rows := uint32(len(words)) // A fixed cost per block, because the actual reads depend on hidden messages.
	if w.filtered {
		rows = filteredBlockRows
		if w.since > 0 {
			from = max(from, w.v.FirstSince(w.since))
		}
	}
	for top, size := last, uint64(firstBlocks); from <= last; size = min(2*size, maxBlocks) {
		if last < top && w.effort.Rows >= w.budget.GetRows() {
			return w.stop(from, last)
		}
		end := last/blockSeqs + 1
		first := end - min(size, end-from/blockSeqs, uint64(max(1, (w.budget.GetRows()-min(w.effort.Rows, w.budget.GetRows()))/rows)))
		w.effort.Rows += uint32(end-first) * rows
		for i, set := range slices.Backward(w.having(words, first, end)) {
			if last < top && (w.effort.Misses >= w.budget.GetMisses() || w.effort.Bytes >= w.budget.GetBytes()) {
				return w.stop(from, last)
			}
			base := (first + uint64(i)) * blockSeqs
			for offset := range set.descending() {
				seq := base + uint64(offset)
				before := w.effort.Bytes
				if from <= seq && seq <= last && !w.yield(seq) {
					return false
				}
				if w.effort.Bytes > before && w.effort.Bytes >= w.budget.GetBytes() { // Stop only after a visible message.
					return w.stop(from, seq-1)
				}
			}
			last = max(base, 1) - 1
		}
		if size == 2*firstBlocks && w.since > 0 && !w.filtered && from <= last { // Deferred, because FirstSince costs as much as the scan so far.
			from = max(from, w.v.FirstSince(w.since))
		}
	}
	return true
}

// lookups returns the terms to look up in the index. Longer words come first, because they tend to be
// rarer.
func (w *scanner) lookups() []text.Word {
	words := w.phrases.Words()
	slices.SortStableFunc(words, func(a, b text.Word) int { return len(b.Term) - len(a.Term) })
	words = words[:min(len(words), maxLookups)]
	if len(w.authors) == 1 { // unhidden filters by several authors.
		words = append(words, text.Word{Term: authorTerm(w.authors[0])})
	}
	if w.kind != pb.SearchFilter_KIND_UNSPECIFIED {
		words = append(words, text.Word{Term: kindTerm(w.kind)})
	}
	return words
}

// having returns, for each block in [first, end), the messages that contain all of words.
func (w *scanner) having(words []text.Word, first, end uint64) []offsetSet {
	all := w.unhidden(first, end)
	sets := make([]offsetSet, end-first)
	edited := make([]offsetSet, len(all))
	if mark := (&text.Word{Term: editedTerm()}); w.hasLeft() {
		blockRows(w.v, mark, first, end, func(block uint64, row []byte) { edited[block-first] = w.lookUp(mark, block, row) })
	}
	for i := range words {
		copy(sets, edited)
		blockRows(w.v, &words[i], first, end, func(block uint64, row []byte) { sets[block-first].union(w.lookUp(&words[i], block, row)) })
		for b := range all {
			all[b].intersect(sets[b])
		}
		if !slices.ContainsFunc(all, func(s offsetSet) bool { return s != offsetSet{} }) {
			break
		}
	}
	return all
}

// unhidden returns the messages that pass the filter, for each block in [first, end).
func (w *scanner) unhidden(first, end uint64) []offsetSet {
	all := slices.Repeat([]offsetSet{everyOffset()}, int(end-first))
	if !w.filtered && len(w.authors) < 2 {
		return all
	}
	authors := make([][blockSeqs]uint32, len(all))
	blockRows(w.v, &text.Word{Term: authorTerm(0)}, first, end, func(block uint64, row []byte) { authors[block-first] = authorsIn(row) })
	for i := range all {
		all[i] = offsetSet{}
		for offset, author := range authors[i] {
			isWanted := len(w.authors) < 2 || slices.Contains(w.authors, author)
			if isWanted && !w.hides((first+uint64(i))*blockSeqs+uint64(offset), author) {
				all[i].add(byte(offset))
			}
		}
	}
	return all
}

// lookUp returns the messages in row that match word. If the block may contain hidden messages, the work
// cannot be charged to the budget, so lookUp skips stemming and matches every term with the word's root.
func (w *scanner) lookUp(word *text.Word, block uint64, row []byte) offsetSet {
	scope := entity.ReadScope{Intervals: []*pb.Interval{w.in}}
	first := block * blockSeqs
	if w.filtered || w.hasLeft() || !scope.Covers(first) || w.effort.Bytes >= w.budget.GetBytes() {
		found := findIn(row, word, nil)
		covered := offsetSet{}
		for offset := range found.descending() {
			if scope.Covers(first + uint64(offset)) { // Hidden messages must not affect whether the next word is looked up.
				covered.add(offset)
			}
		}
		return covered
	}
	before := w.stems.Len()
	set := findIn(row, word, &w.stems)
	w.effort.Bytes += uint64(len(row) + (w.stems.Len()-before)*text.StemBytes)
	return set
}

// stop records where the budget ran out and returns false. If [from, last] has no messages, it returns
// true so that the scan continues.
func (w *scanner) stop(from, last uint64) bool {
	w.v.MessagesBefore(last+1, func(e *entity.Event) bool {
		if e.Seq >= from {
			w.stopped = e
		}
		return false
	})
	return w.stopped == nil
}
