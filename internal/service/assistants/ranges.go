package assistants

import (
	"slices"
	"strings"

	"kith.example/actors/pb"
)

// This file has the reads behind the tools of the AI API and the MCP server.

const (
	// MaxToolResultBytes limits the text that one read of a Range returns.
	MaxToolResultBytes = 16 << 10
	// ReadPages reads up to maxPages pages. It stops early once it has PageSize items that the model is allowed to see.
	PageSize, maxPages = 50, 4
	// maxRead limits the messages of one read. maxSearchedBytes limits the comment text that Search scans.
	maxRead, maxSearchedBytes = 500, 512 << 10
)

// A Range is the part of a conversation that one grant covers.
type Range struct {
	Grant        *pb.Grant // can expire between reads
	Conversation uint64

	since, before int64
	seqs          []uint64 // if set, the grant covers only these messages
}

// Ranges returns the ranges of r.Grants, which must have the scope CONVERSATION or MESSAGES.
func (r *Reader) Ranges() (all []Range) {
	for _, g := range r.Grants {
		for _, read := range ReadsOf(g) {
			all = append(all, Range{g, read.ConversationId, read.Since, read.Before, read.Seqs})
		}
	}
	return all
}

// ReadRange returns the messages in w that req selects, by default the latest ones. Read must be the only source of text
// and names in tool results.
func (r *Reader) ReadRange(w Range, req *pb.ReadPassagesRequest) (*pb.ReadPassagesResponse, error) {
	req.ConversationId = w.Conversation
	req.Bytes = MaxToolResultBytes
	if req.Max == 0 {
		req.Max = maxRead
	}
	if len(req.Seqs) == 0 {
		req.Since = w.since
		req.Before = w.before
		req.Seqs = w.seqs
	}
	read, err := r.Read(req)
	if err != nil {
		return nil, err
	}
	within := slices.DeleteFunc(slices.Clone(read.Passages), func(p *pb.Passage) bool {
		return p.At < w.since || w.before != 0 && p.At >= w.before || w.seqs != nil && !slices.Contains(w.seqs, p.Seq)
	})
	return &pb.ReadPassagesResponse{Name: read.Name, Passages: within, LeftOut: read.LeftOut, Partial: read.Partial, NextBeforeSeq: read.NextBeforeSeq}, nil
}

// Quotes converts the passages of a read, in reverse order. The number of omitted messages is recorded only in the
// receipt, because it could reveal to the model who used a search term.
func (r *Reader) Quotes(w Range, read *pb.ReadPassagesResponse) (quotes []Quote) {
	r.Receipt.LeftOut += read.LeftOut
	r.Truncated = r.Truncated || read.Partial
	for _, p := range slices.Backward(read.Passages) {
		quotes = append(quotes, QuoteOf(w.Conversation, read.Name, p))
	}
	return quotes
}

// Search returns the messages in w that match query, or the latest ones if it is empty. Individually granted messages and
// recent comments are few, so they are filtered in memory instead of through the search index.
func (r *Reader) Search(w Range, query string) (found []Quote, err error) {
	words := strings.Fields(strings.ToLower(query))
	var read *pb.ReadPassagesResponse
	if len(words) == 0 || w.seqs != nil {
		read, err = r.ReadRange(w, &pb.ReadPassagesRequest{})
	} else if found, err = r.searchIndex(w, query); err == nil {
		read, err = r.Read(&pb.ReadPassagesRequest{
			ConversationId: w.Conversation,
			Since:          w.since,
			Before:         w.before,
			Comments:       true,
			Bytes:          maxSearchedBytes,
			Max:            maxRead,
		})
	}
	if err != nil {
		return nil, err
	}
	return append(found, slices.DeleteFunc(r.Quotes(w, read), func(q Quote) bool {
		return slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(strings.ToLower(q.Text), word) })
	})...), nil
}

// searchIndex takes only seqs from the search results, and fetches the text through ReadRange.
func (r *Reader) searchIndex(w Range, query string) ([]Quote, error) {
	// A matching comment would return its post, which may not match.
	sought := &pb.SearchFilter{Words: query, Since: w.since, Before: w.before, WithoutComments: true}
	return r.ReadPages(w, func(cursor string) (seqs []uint64, next string, _ error) {
		page, err := Call[*pb.SearchMessagesResponse](r.As, &pb.SearchWithinRequest{
			ConversationId: w.Conversation,
			Filter:         sought,
			Limit:          PageSize,
			Cursor:         cursor,
		})
		for _, f := range page.GetFound() {
			seqs = append(seqs, f.Seq)
		}
		r.Truncated = r.Truncated || page.GetUnindexed() > 0
		return seqs, page.GetCursor(), err
	})
}

// ReadPages calls page repeatedly to list seqs, and returns a Quote for each readable message.
func (r *Reader) ReadPages(w Range, page func(cursor string) (seqs []uint64, next string, _ error)) (quotes []Quote, _ error) {
	for cursor, n := "", 0; n < maxPages && len(quotes) < PageSize; n++ {
		seqs, next, err := page(cursor)
		read := &pb.ReadPassagesResponse{}
		if err == nil && len(seqs) > 0 {
			read, err = r.ReadRange(w, &pb.ReadPassagesRequest{Seqs: seqs})
		}
		if err != nil {
			return nil, err
		}
		quotes = append(quotes, r.Quotes(w, read)...)
		cursor = next
		if cursor == "" {
			return quotes, nil
		}
	}
	r.Truncated = true
	return quotes, nil
}

// A Summary describes a conversation by the messages that a model may read. It is zero if there are none.
type Summary struct {
	Name   string // empty for a direct conversation
	Peer   string // the other user's first name in a direct conversation
	LastAt int64  // Unix milliseconds
	Unread uint32 // zero if the grant excludes new messages
}

// Summarize returns the Summary of w.
func (r *Reader) Summarize(w Range) (s Summary, _ error) {
	read, err := r.ReadRange(w, &pb.ReadPassagesRequest{})
	if err != nil || len(read.Passages) == 0 {
		return s, err
	}
	s.Name = read.Name
	for _, p := range read.Passages {
		s.LastAt = max(s.LastAt, p.At)
		if read.Name == "" && !p.Own {
			s.Peer = p.From
		}
	}
	if w.seqs != nil || w.before != 0 {
		return s, nil
	}
	counted, err := Call[*pb.DialogSummaryResponse](r.As, &pb.DialogSummaryRequest{ConversationId: w.Conversation, Count: true})
	s.Unread = counted.GetUnread()
	return s, err
}
