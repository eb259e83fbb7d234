// Package search finds messages, users and conversations.
//
// Package text tokenizes and matches text. index.go maintains the inverted index, scanner.go finds
// candidate messages in it, and within.go loads them with the caller's visibility. comments.go
// searches threads, and search.go merges the results of all dialogs into pages. vocabulary.go skips
// the dialogs that cannot match. names.go and name_filter.go search by name, and frequent.go ranks
// frequently used conversations.
package search

import (
	"cmp"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/text"
	"kith.example/actors/user"
)

// Feature registers the Search service and its index.
var Feature = entity.Feature{Name: "search", Parts: []entity.Part{
	entity.ConsumedBy(entity.Consumer{
		Name:   "search",
		Events: []proto.Message{&pb.MessageSent{}, &pb.MessageEdited{}, &pb.MessageRevoked{}, &pb.MessagesExpired{}},
		Index:  &entity.Index{On: pb.Kind_CONVERSATION, Version: indexVersion(), Update: update}, Imports: true,
	}),
	entity.Query(messages),
	entity.Query(within),
	entity.Query(part),
	entity.Query(threads),

	entity.Query(names),
	entity.Query(members),
	entity.Query(title),

	entity.Query(frequent),
	entity.Query(rate),
	entity.Command(setFrequent),
	entity.Command(forgetFrequent),
}}

const (
	// Results per page. Even in the worst case, 50 excerpts fit in one frame.
	defaultFound = 20
	maxFound     = 50

	// The read budget for one page, across all conversations. Each limit corresponds to about 30 ms.
	// pageRows covers a one-word search of 8 million messages.
	pageRows   = 32 << 10
	pageMisses = 4000
	pageFresh  = 8000
	// pageComments covers about 800 typical threads, or 50 ms.
	pageComments = 16 << 10
	// pageBytes limits the work on long messages to about 0.3 seconds.
	pageBytes = 32 << 20
	// maxBytes is a hard limit after which the remaining conversations read nothing. Without it, the
	// minimum budgets of 1,000 conversations would add up.
	maxBytes = 2 * pageBytes
	// The minimum budget per conversation, even after the page's budget is spent.
	minRows     = 16
	minMisses   = 16
	minFresh    = 2 * maxUnindexed
	minBytes    = 128 << 10
	minComments = 4 * threadComments
	// maxShares caps the divisor used to split the remaining budget, because most conversations use little
	// of their share.
	maxShares = 8
)

func messages(v *entity.View, req *pb.SearchMessagesRequest) (*pb.SearchMessagesResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	return findPage(v, req.Filter, req.Cursor, req.Limit, func(p *page) (uint64, error) {
		b := batchAfter(v, p.from.part)
		words := p.query.Words()
		outlines := outlinesOf(v, b, len(words) > 0)
		var ids []uint64
		listed := 0 // Skipped dialogs keep their share of the budget, so pages do not depend on vocabularies.
		for i, id := range b.ids {
			if !isListed(&b.rows[i]) {
				continue
			}
			listed++
			if outlines[i].mayHave(words) {
				ids = append(ids, id)
			}
		}
		if i := slices.Index(ids, p.from.id); i > 0 { // Search the cursor's conversation first, to guarantee progress.
			ids[0], ids[i] = ids[i], ids[0]
		}
		forums := newThreadBudget(b.ids, outlines)
		prefetched := p.prefetchParts(v, ids, listed, forums)
		for _, id := range ids {
			part, ok := prefetched[id]
			if !ok {
				ask := p.partIn(id, listed)
				forums.allot(ask)
				part = askPart(v, ask)
			}
			p.add(part)
		}
		return b.next, nil
	})
}

// askPart searches one conversation. It finds nothing if the user has left, and reports a damaged
// conversation as unindexed.
func askPart(v *entity.View, req *pb.SearchPartRequest) *pb.SearchPartResponse {
	part, err := entity.Ask[*pb.SearchPartResponse](v, req)
	if err == nil {
		return part
	}
	part = &pb.SearchPartResponse{Cost: &pb.SearchCost{}}
	if code := entity.Public(err).Code; code == entity.Damaged || code == entity.Internal {
		part.Unindexed = 1
	}
	return part
}

// A dialogBatch holds the dialogs that one request searches.
type dialogBatch struct {
	ids    []uint64
	rows   []user.DialogRow
	number int    // the number of batches before it
	next   uint64 // the ID to resume after, or 0 at the end
}

// batchAfter returns as many dialogs after the given ID as one request can search twice (exact, then fuzzy), which is
// all of them for almost every user.
func batchAfter(v *entity.View, after uint64) dialogBatch {
	size := min(entity.QueryAsks.Of(v), entity.StepReads.Of(v)) / 4 // Reserve half the budget for loading hits.
	list := user.ListDialogs(v, after)
	b := dialogBatch{next: list.End}
	b.number = (list.Skipped + size/2) / size // A few new dialogs do not change it, so the batch keeps its cached outlines.
	if len(list.IDs) > size {
		b.next = list.IDs[size-1]
	}
	b.ids = slices.Clone(list.IDs[:min(size, len(list.IDs))]) // The cache must not retain the whole list for each batch.
	b.rows = list.Rows[:len(b.ids)]
	return b
}

// isListed reports whether d appears in the user's chat list or archive.
func isListed(d *user.DialogRow) bool {
	return !d.Left && d.Side() != pb.Side_ASKED && !d.Hidden
}

// findPage builds a page of results, and retries with fuzzy matching if nothing matches exactly. fill
// searches a batch of conversations and returns the ID to resume after, or 0 at the end.
func findPage(v *entity.View, sought *pb.SearchFilter, position string, limit uint32, fill func(*page) (next uint64, err error)) (*pb.SearchMessagesResponse, error) {
	loosely, err := parseQuery(v, sought, true)
	if err != nil {
		return nil, err
	}
	from, err := parseCursor(position)
	if err != nil {
		return nil, err
	}
	search := func(from cursor) (*pb.SearchMessagesResponse, error) {
		query, err := parseQuery(v, sought, from.stage == stageFuzzy)
		if err != nil {
			return nil, err
		}
		p := &page{sought: sought, query: query, from: from, limit: int(min(cmp.Or(limit, defaultFound), maxFound))}
		next, err := fill(p)
		if err != nil {
			return nil, err
		}
		return p.close(next), nil
	}
	resp, err := search(from)
	if err != nil || from.stage != stageInitial || len(resp.Found) > 0 || resp.Cursor != "" || !loosely.IsFuzzy() {
		return resp, err
	}
	return search(cursor{stage: stageFuzzy})
}

// page merges the newest results from several conversations.
type page struct {
	sought *pb.SearchFilter
	query  *text.Query
	from   cursor
	limit  int

	found         []*pb.FoundMessage // sorted; holds up to limit+1 results, to detect a next page
	stopped       *pb.FoundMessage   // the newest position at which a conversation ran out of budget
	rows, misses  uint32             // budget used so far
	bytes         uint64
	unindexed     uint64
	olderComments bool
}

// latestFirst sorts results newest first. Comments sort directly before their post, because ordering them
// by their own time would require searching every thread for each page.
func latestFirst(a, b *pb.FoundMessage) int {
	if a.ConversationId == b.ConversationId {
		return cmp.Or(cmp.Compare(b.Seq, a.Seq), cmp.Compare(b.Comment, a.Comment))
	}
	return cmp.Or(cmp.Compare(orderedAt(b), orderedAt(a)), cmp.Compare(b.ConversationId, a.ConversationId))
}

func orderedAt(m *pb.FoundMessage) int64 { return cmp.Or(m.GetPostAt(), m.GetAt()) }

// partIn returns the request for one of among conversations. It narrows the time range to results that can
// still make the page, so most conversations read only their last event.
func (p *page) partIn(id uint64, among int) *pb.SearchPartRequest {
	req := &pb.SearchPartRequest{ConversationId: id, Fuzzy: p.from.stage == stageFuzzy, Limit: uint32(p.limit) + 1}
	s := p.sought // Copy field by field; a clone would duplicate unknown fields for every dialog.
	req.Filter = &pb.SearchFilter{Words: s.Words, From: s.From, Since: s.Since, Before: s.Before, Kind: s.Kind, WithoutComments: s.WithoutComments}
	req.Max = &pb.SearchCost{
		Rows:     max(minRows, (pageRows-min(p.rows, pageRows))/2),
		Misses:   max(minMisses, (pageMisses-min(p.misses, pageMisses))/uint32(min(among, maxShares))),
		Comments: pageComments,
		Bytes:    max(minBytes, (pageBytes-min(p.bytes, pageBytes))/2),
		Fresh:    max(minFresh, pageFresh/uint32(among)),
	}
	if p.bytes >= maxBytes {
		req.Max.Bytes = 0
	}
	switch {
	case p.from.id == 0:
	case id == p.from.id:
		req.BeforeSeq = p.from.seq + min(1, p.from.comment)
		req.BeforeComment = p.from.comment
	case id > p.from.id:
		req.Before = p.from.at
	default:
		req.Before = p.from.at + 1
	}
	req.Since = orderedAt(p.stopped)
	if len(p.found) > p.limit {
		req.Since = max(req.Since, orderedAt(p.found[p.limit]))
	}
	return req
}

func (p *page) add(part *pb.SearchPartResponse) {
	p.rows = p.rows + part.Cost.Rows
	p.misses = p.misses + part.Cost.Misses
	p.bytes = p.bytes + part.Cost.Bytes
	p.unindexed = p.unindexed + part.Unindexed
	p.olderComments = p.olderComments || part.OlderComments
	p.found = append(p.found, part.Found...)
	slices.SortStableFunc(p.found, latestFirst)
	p.found = p.found[:min(len(p.found), p.limit+1)]
	if part.Stopped != nil && (p.stopped == nil || latestFirst(part.Stopped, p.stopped) < 0) {
		p.stopped = part.Stopped
	}
}

// close builds the response, cutting it off at the newest point where a conversation ran out of budget.
// next is the conversation ID after which the next batch starts, or 0.
func (p *page) close(next uint64) *pb.SearchMessagesResponse {
	end := p.stopped
	if end != nil {
		p.found = slices.DeleteFunc(p.found, func(m *pb.FoundMessage) bool { return latestFirst(m, end) > 0 })
	}
	if len(p.found) > p.limit {
		end = p.found[p.limit-1]
		p.found = p.found[:p.limit]
	}
	resp := &pb.SearchMessagesResponse{
		Found:         p.found,
		Fuzzy:         p.from.stage == stageFuzzy && len(p.found) > 0,
		Unindexed:     p.unindexed,
		OlderComments: p.olderComments,
	}
	stage := p.from.stage
	if len(p.found) > 0 {
		stage = max(stage, stageExact)
	}
	if end != nil {
		resp.Cursor = entity.JoinCursor(stage, p.from.part, uint64(orderedAt(end)), end.ConversationId, end.Seq, end.Comment)
	} else if next != 0 {
		resp.Cursor = entity.JoinCursor(stage, next, 0, 0, 0, 0)
	}
	return resp
}

// cursor is the position at which a page ended. If id is 0, the next page starts a new batch of dialogs.
type cursor struct {
	stage   uint64
	part    uint64 // the batch holds the dialogs after this conversation ID
	at      int64
	id, seq uint64
	comment uint64 // position in the thread of the post at seq; zero if the post is finished
}

// The stages of a search.
const (
	stageInitial = iota
	stageExact
	stageFuzzy // restarted with typo tolerance after finding nothing
)

func parseCursor(s string) (cursor, error) {
	if s == "" {
		return cursor{}, nil
	}
	n, ok := entity.SplitCursor(s, 6)
	if !ok || n[0] > stageFuzzy || n[2] >= math.MaxInt64 {
		return cursor{}, entity.ErrInvalidCursor
	}
	return cursor{n[0], n[1], int64(n[2]), n[3], n[4], n[5]}, nil
}
