package search

import (
	"cmp"
	"math"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/text"
)

func within(v *entity.View, req *pb.SearchWithinRequest) (*pb.SearchMessagesResponse, error) {
	if _, err := conversation.RequireReader(v); err != nil {
		return nil, err
	}
	if err := conversation.RequireUnencrypted(v); err != nil {
		return nil, err
	}
	return findPage(v, req.Filter, req.Cursor, req.Limit, func(p *page) (next uint64, err error) {
		said, err := part(v, p.partIn(v.Self().ID, 1))
		if err == nil {
			p.add(said)
		}
		return 0, err
	})
}

// part returns the newest matching messages in one conversation. The index only supplies candidates; each
// is loaded from the log with the same access checks as History.
func part(v *entity.View, req *pb.SearchPartRequest) (*pb.SearchPartResponse, error) {
	resp := &pb.SearchPartResponse{}
	sought := req.Filter
	r := &lazyScope{v: v, intervals: entity.FullScope.Intervals}
	if req.FromAbove && conversation.IsThread(v) {
		r.access = req.Access
	} else {
		if _, err := conversation.RequireReader(v); err != nil {
			return nil, err
		}
		r.intervals = r.scope().Intervals
	}
	phrases, err := parseQuery(v, sought, req.Fuzzy)
	if err != nil {
		return nil, err
	}
	since := max(sought.Since, req.Since)
	w := &scanner{
		v:        v,
		phrases:  phrases,
		kind:     sought.Kind,
		since:    since,
		budget:   req.Max,
		access:   r.access,
		filtered: conversation.HasPosts(v) || conversation.IsThread(v),
	}
	if sought.From != "" {
		w.authors = conversation.AuthorNumbers(v, sought.From)
		if w.authors == nil {
			w.authors = []uint32{unknownAuthor}
		}
	}
	w.yield = func(seq uint64) bool {
		e, sent, err := conversation.MessageWithin(v, seq, r.scope())
		if err != nil || sent.Content == nil { // The message is deleted, hidden, or was edited after the caller left.
			if !w.filtered {
				w.effort.Misses++
			}
			return true
		}
		if v.EventTime(e).UnixMilli() < since {
			return false
		}
		w.read(textOf(sent.Content), sent.SizeVT())
		if found := show(v, e, sent.Content, phrases, sought); found != nil {
			resp.Found = append(resp.Found, found)
		} else {
			w.effort.Misses++
		}
		return len(resp.Found) < int(req.Limit)
	}
	comments := !req.FromAbove && conversation.MayHaveThreads(v) && !sought.WithoutComments && v.Head().At >= req.Since
	if w.filtered {
		w.prefetch(r, req, comments)
	}
	if v.Head().At >= since {
		v.Unlimited(func() { w.run(r.intervals, endOf(v, req)) })
	}
	if e := w.stopped; e != nil && v.EventTime(e).UnixMilli() >= since {
		resp.Stopped = &pb.FoundMessage{ConversationId: v.Self().ID, Seq: e.Seq + 1, At: v.EventTime(e).UnixMilli()}
	}
	resp.Cost = &w.effort
	resp.Unindexed = w.unindexed
	if req.FromAbove {
		resp.Cost.Comments = uint32(min(uint64(w.effort.Rows+w.effort.Fresh), v.Head().Seq))
	} else if comments {
		v.Unlimited(func() { addComments(v, r.scope(), req, resp) })
	}
	return resp, nil
}

// lazyScope computes the caller's ReadScope on first use. A thread has to ask its tribe for it, and
// most threads have no match.
type lazyScope struct {
	v         *entity.View
	intervals []*pb.Interval         // the seq ranges to scan
	access    *pb.PostAccessResponse // passed down by a thread's parent, or nil
	known     *entity.ReadScope
}

func (r *lazyScope) scope() entity.ReadScope {
	if r.known == nil {
		r.known = new(conversation.ThreadScope(r.v, r.access))
	}
	return *r.known
}

// unknownAuthor is the member number used for an author who was never a member. The search then runs as it
// would for a member without messages, so that it does not reveal who is a member.
const unknownAuthor = 1<<32 - 1

// endOf returns the exclusive upper bound of the seqs to search.
func endOf(v *entity.View, req *pb.SearchPartRequest) uint64 {
	end := v.Head().Seq + 1
	if req.BeforeSeq != 0 {
		end = min(end, req.BeforeSeq)
	}
	if before := min(cmp.Or(req.Filter.Before, math.MaxInt64), cmp.Or(req.Before, math.MaxInt64)); v.Head().At >= before {
		end = min(end, v.FirstSince(before))
	}
	return end
}

// show returns the search result for a message, or nil if it does not match the filter.
func show(v *entity.View, e *entity.Event, c *pb.Content, phrases *text.Query, sought *pb.SearchFilter) *pb.FoundMessage {
	text := textOf(c)
	spans, has := phrases.Match(text)
	if !has || sought.From != "" && e.By != sought.From || !hasKind(c, sought.Kind) {
		return nil
	}
	found := &pb.FoundMessage{ConversationId: v.Self().ID, Seq: e.Seq, At: v.EventTime(e).UnixMilli(), By: e.By, Kind: sought.Kind}
	if sent, ok := e.Body.(*pb.MessageSent); ok {
		found.Forwarded = sent.Forwarded != nil
		found.Generated = sent.Generated != nil
		found.Imported = sent.Imported != nil
		found.AuthorName = sent.Imported.GetAuthorName()
	}
	if kinds := kindsOf(c); found.Kind == pb.SearchFilter_KIND_UNSPECIFIED && len(kinds) > 0 {
		found.Kind = kinds[0]
	}
	found.Excerpt, found.Words = excerpt(text, spans)
	return found
}

// queryKey is the key under which a request memoizes its parsedQuery, which all of its conversations share.
type queryKey struct {
	words string
	fuzzy bool
}

type parsedQuery struct {
	query *text.Query
	err   error
}

// parseQuery validates a filter and parses its words.
func parseQuery(v *entity.View, s *pb.SearchFilter, fuzzy bool) (*text.Query, error) {
	parsed := entity.Once(v, queryKey{s.GetWords(), fuzzy}, func() parsedQuery {
		query, err := text.ParseQuery(s.GetWords(), text.MatchOptions{Fuzzy: fuzzy})
		return parsedQuery{query, err}
	})
	p := parsed.query
	switch {
	case parsed.err != nil:
		return nil, parsed.err
	case len(p.Words()) == 0 && (s.GetWords() != "" || s.GetFrom() == "" && s.GetKind() == pb.SearchFilter_KIND_UNSPECIFIED):
		return nil, errSearchQueryRequired
	case s.From != "" && !entity.ValidUserID(s.From):
		return nil, entity.ErrInvalidUserID.With("filter.from")
	case pb.SearchFilter_Kind_name[int32(s.Kind)] == "":
		return nil, entity.ErrFieldInvalid.With("filter.kind", "must be IMAGE, VIDEO, VOICE, FILE, LINK or LOCATION")
	}
	return p, nil
}
