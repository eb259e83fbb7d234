// Package feed merges the posts of a user's tribes and followed pages in chronological order.
//
// It uses fan-out on read and stores nothing, so a post to five million followers is one row. A
// query asks each source for the position of its next post, merges the readable posts (merge.go), and
// loads them with Posts.Get, which checks visibility again. Copies in each reader's feed would also outlive a block.
package feed

import (
	"cmp"
	"math"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Feature is the feed.
var Feature = entity.Feature{Name: "feed", Parts: []entity.Part{entity.Query(list), entity.Query(head), entity.Query(walk), entity.Query(rights)}}

const (
	// maxPosts is the default and maximum page size.
	maxPosts = 20
	// scanBatch limits the posts that one query examines, including posts hidden from the caller.
	scanBatch = 100
	// After maxConsecutiveMisses hidden posts in a row from one source, the query skips that source's
	// hidden posts in bulk. A skip costs skipCost of the scan budget, so one query can pass about 40,000
	// hidden posts.
	maxConsecutiveMisses = 3
	skipCost             = 4
	// maxSkippedSeqs limits the seqs that one skip passes.
	maxSkippedSeqs = 2200
	// maxSources limits the tribes and pages in a feed. Each costs a seek per request.
	maxSources = 1000
)

// position is the sort key of a post in a feed: time, then source, then seq.
type position struct {
	at          int64 // Unix milliseconds
	source, seq uint64
}

func earliestFirst(a, b position) int {
	return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.source, b.source), cmp.Compare(a.seq, b.seq))
}

func list(v *entity.View, req *pb.ListFeedRequest) (*pb.ListFeedResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	last, err := parseCursor(req.Cursor)
	if err != nil {
		return nil, err
	}
	places, all := sourcesOf(v)
	heads := entity.Each(v, places, func(id uint64) position { return nextPost(v, id, last) })
	resp := &pb.ListFeedResponse{Partial: !all}
	limit := int(min(cmp.Or(req.Limit, maxPosts), maxPosts))
	v.Unlimited(func() { // Hidden posts and comments make the number of asks unpredictable.
		var page []position
		page, resp.Cursor = merge(v, heads, limit)
		load(v, resp, page)
	})
	return resp, nil
}

// load appends the posts at the given positions to resp. If they do not all fit, it moves the cursor back.
func load(v *entity.View, resp *pb.ListFeedResponse, page []position) {
	entity.Prefetch(v, slices.Values(page), len(page), func(p position) {
		entity.Together(v, func() { postAt(v, p) }, func() { placeOf(v, p.source) })
	})
	bytes := 0
	for i, p := range page {
		if bytes >= entity.MaxPageBytes/2 {
			resp.Cursor = page[i-1].cursor()
			return
		}
		if post := postAt(v, p); post != nil {
			add(v, resp, post)
			bytes += entity.EncodedSize(post)
		}
	}
}

// postAt returns nil if the post is hidden, deleted or damaged, which should not fail the whole feed.
func postAt(v *entity.View, p position) *pb.PostItem {
	post := entity.AskOptional[*pb.GetPostResponse](v, &pb.GetPostRequest{ConversationId: p.source, Seq: p.seq}).GetPost()
	if post.GetDeleted() {
		return nil
	}
	return post
}

// placeOf returns nil if the user has just left the source.
func placeOf(v *entity.View, source uint64) *pb.FeedPlace {
	return entity.AskOptional[*pb.FeedPlace](v, &pb.FeedRightsRequest{ConversationId: source})
}

func (p position) cursor() string { return entity.JoinCursor(uint64(p.at), p.source, p.seq) }

func parseCursor(cursor string) (position, error) {
	if cursor == "" {
		return position{at: math.MaxInt64}, nil
	}
	n, ok := entity.SplitCursor(cursor, 3)
	if !ok || slices.Max(n) >= 1<<entity.NumberBits || n[2] == 0 {
		return position{}, entity.ErrInvalidCursor
	}
	return position{int64(n[0]), n[1], n[2]}, nil
}

// sourcesOf returns the IDs of the tribes and pages in the user's feed, and whether the list is complete.
func sourcesOf(v *entity.View) (ids []uint64, all bool) {
	left := min(maxSources, entity.QueryAsks.Of(v)/2, entity.StepReads.Of(v)/4)
	take := func(id uint64) bool {
		left--
		if left < 0 {
			return false
		}
		if d, ok := user.Dialogs.Get(v, pb.DialogKey{Conversation: id}); ok && !d.Left && !d.Settings.GetHidden() &&
			d.Settings.GetMutedUntil() <= v.Now().UnixMilli() {
			ids = append(ids, id)
		}
		return true
	}
	take(v.PageNumber(v.Caller().User))
	for key := range user.Tribes.Scan(v, nil) {
		if !take(key.Conversation) {
			return ids, false
		}
	}
	for key := range user.Followed.Scan(v, nil) {
		if !take(key.Conversation) {
			return ids, false
		}
	}
	return ids, true
}

// nextPost returns the position of the source's first post after last in feed order. The seq is 0 if there
// is no such post.
func nextPost(v *entity.View, place uint64, last position) position {
	ask := &pb.FeedHeadRequest{ConversationId: place, At: last.at}
	if place == last.source {
		ask.Before = last.seq
		ask.At = 0
	} else if place > last.source {
		ask.At--
	}
	said := entity.AskOptional[*pb.FeedHeadResponse](v, ask)          // Treat a corrupt source as empty.
	return position{min(said.GetAt(), last.at), place, said.GetSeq()} // The clock may have been set back between two posts.
}

func add(v *entity.View, resp *pb.ListFeedResponse, post *pb.PostItem) {
	resp.Posts = append(resp.Posts, post)
	if slices.ContainsFunc(resp.Places, func(p *pb.FeedPlace) bool { return p.ConversationId == post.ConversationId }) {
		return
	}
	if place := placeOf(v, post.ConversationId); place != nil {
		resp.Places = append(resp.Places, place)
	}
}

// head does not check membership, which would double the cost of a feed. It is called only for sources
// listed in the user's own rows.
func head(v *entity.View, req *pb.FeedHeadRequest) (*pb.FeedHeadResponse, error) {
	before := uint64(math.MaxUint64)
	until := min(req.At, v.Now().UnixMilli())
	if req.Before != 0 {
		before = req.Before
		until = v.Now().UnixMilli()
	}
	seq, at := v.LastUntil(before, until)
	return &pb.FeedHeadResponse{Seq: seq, At: at}, nil
}

func rights(v *entity.View, req *pb.FeedRightsRequest) (*pb.FeedPlace, error) {
	me, err := conversation.RequireMember(v)
	if err != nil {
		return nil, err
	}
	return &pb.FeedPlace{ConversationId: req.ConversationId, Rights: conversation.RightsOf(v, me).List()}, nil
}
