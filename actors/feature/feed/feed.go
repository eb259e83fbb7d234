// Package feed merges the posts of a user's tribes and followed pages in chronological order.
//
// It uses fan-out on read and stores nothing, so a post to five million followers is one row. A
// query asks each source for the position of its next post, then loads the latest posts with
// Posts.Get, which checks visibility.
package feed

import (
	"cmp"
	"math"
	"slices"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// Feature is the feed.
var Feature = entity.Feature{Name: "feed", Parts: []entity.Part{entity.Query(list), entity.Query(head), entity.Query(rights)}}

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
	// maxSources limits the tribes and pages in a feed. Reading 1,000 sources takes about 30 ms.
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
	resp := &pb.ListFeedResponse{}
	var next []position // the next post of each source, oldest first
	places, all := sourcesOf(v)
	for _, id := range places {
		if s := nextPost(v, id, last); s.seq != 0 {
			next = append(next, s)
		}
	}
	slices.SortFunc(next, earliestFirst)
	limit := int(min(cmp.Or(req.Limit, maxPosts), maxPosts))
	v.Unlimited(func() { last, next = fill(v, resp, next, limit) }) // Hidden posts and comments make the number of asks unpredictable.
	if resp.Partial = !all; len(next) > 0 {
		resp.Cursor = entity.JoinCursor(uint64(last.at), last.source, last.seq)
	}
	return resp, nil
}

// fill appends posts to resp. It returns the last position that it examined, and the next position of each
// remaining source.
func fill(v *entity.View, resp *pb.ListFeedResponse, next []position, limit int) (last position, rest []position) {
	// A typical post needs up to 10 asks: for the post, its author, its comments, their authors and the
	// next post.
	left, missed := min(scanBatch, entity.QueryAsks.Of(v)/20), map[uint64]int{}
	for bytes := 0; len(next) > 0 && left > 0 && len(resp.Posts) < limit && bytes < entity.MaxPageBytes/2; left-- {
		last, next = next[len(next)-1], next[:len(next)-1]
		from := last
		// An error means that the post is hidden or its source is corrupt. Neither should fail the whole
		// feed.
		if got, err := entity.Ask[*pb.GetPostResponse](v, &pb.GetPostRequest{ConversationId: last.source, Seq: last.seq}); err == nil {
			add(v, resp, got.Post)
			bytes, missed[last.source] = bytes+entity.EncodedSize(got.Post), 0
		} else if missed[last.source]++; missed[last.source] >= maxConsecutiveMisses {
			from.seq, left = skipHidden(v, last), left-skipCost
		}
		if s := nextPost(v, last.source, from); s.seq != 0 {
			i, _ := slices.BinarySearchFunc(next, s, earliestFirst)
			next = slices.Insert(next, i, s)
		}
	}
	return last, next
}

// skipHidden skips up to 2,200 posts that are hidden from the caller, and returns the seq before which to
// resume reading the source.
func skipHidden(v *entity.View, from position) uint64 {
	list, err := entity.Ask[*pb.ListPostsResponse](v, &pb.ListPostsRequest{ConversationId: from.source, Cursor: entity.Cursor(from.seq), Limit: 1})
	if err != nil {
		return from.seq
	}
	if len(list.Posts) > 0 {
		return list.Posts[0].Seq + 1
	}
	if before, ok := entity.SplitCursor(list.Cursor, 1); ok {
		return before[0]
	}
	return 1 // The source has no more posts.
}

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
		if left--; left < 0 {
			return false
		}
		if d, ok := user.Dialogs.Get(v, pb.DialogKey{Conversation: id}); ok && !d.Left && !d.Settings.GetHidden() && d.Settings.GetMutedUntil() <= v.Now().UnixMilli() {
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
		ask.Before, ask.At = last.seq, 0
	} else if place > last.source {
		ask.At--
	}
	said, _ := entity.Ask[*pb.FeedHeadResponse](v, ask)               // Treat a corrupt source as empty.
	return position{min(said.GetAt(), last.at), place, said.GetSeq()} // The clock may have been set back between two posts.
}

func add(v *entity.View, resp *pb.ListFeedResponse, post *pb.PostItem) {
	resp.Posts = append(resp.Posts, post)
	if slices.ContainsFunc(resp.Places, func(p *pb.FeedPlace) bool { return p.ConversationId == post.ConversationId }) {
		return
	}
	if place, err := entity.Ask[*pb.FeedPlace](v, &pb.FeedRightsRequest{ConversationId: post.ConversationId}); err == nil { // Fails if the user has just left.
		resp.Places = append(resp.Places, place)
	}
}

// head does not check membership, which would double the cost of a feed. It is called only for sources
// listed in the user's own rows.
func head(v *entity.View, req *pb.FeedHeadRequest) (*pb.FeedHeadResponse, error) {
	before, until := uint64(math.MaxUint64), min(req.At, v.Now().UnixMilli())
	if req.Before != 0 {
		before, until = req.Before, v.Now().UnixMilli()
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
