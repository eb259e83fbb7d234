package comments

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// IDs of the two lists of top-level comments. A list of replies uses its parent's seq as its ID, which is
// never 0 or 1.
const (
	byTime       uint64 = 0
	byPopularity uint64 = 1
)

const (
	// Default and maximum number of comments per page.
	defaultPage = 20
	maxPage     = 100
	// scanBatch limits the comments that one query scans, including comments hidden from the caller.
	scanBatch = 300
	// A post's preview shows up to summaryComments visible comments, chosen from the latest summaryWindow.
	summaryComments = 2
	summaryWindow   = 8
)

var listed = entity.TableBy[pb.ListedCommentKey]()

// entries returns a comment's keys in the sorted lists.
func entries(seq uint64, c *pb.Comment) []pb.ListedCommentKey {
	switch {
	case c == nil || c.Gone && c.Replies == 0:
		return nil
	case c.Parent != 0:
		return []pb.ListedCommentKey{{List: c.Parent, Seq: seq}}
	}
	return []pb.ListedCommentKey{{List: byTime, Seq: seq}, {List: byPopularity, Rank: math.MaxUint32 - c.Likes - c.Replies, Seq: seq}}
}

// indexComment adds a new comment to the lists. A reply to a reply is attached to the top-level comment,
// so threads are only two levels deep.
func indexComment(tx *entity.Tx, seq, replyTo uint64, widened uint32) {
	row := &pb.Comment{Widened: widened}
	if answered, ok := conversation.Comments.Get(tx, pb.CommentKey{Seq: replyTo}); ok {
		row.Parent = cmp.Or(answered.Parent, replyTo)
		updateComment(tx, row.Parent, func(c *pb.Comment) { c.Replies++ })
	}
	store(tx, seq, nil, row)
}

// updateComment applies change to a comment's row. It does nothing if the row does not exist.
func updateComment(tx *entity.Tx, seq uint64, change func(*pb.Comment)) {
	if old, ok := conversation.Comments.Get(tx, pb.CommentKey{Seq: seq}); ok {
		row := old.CloneVT()
		change(row)
		store(tx, seq, old, row)
	}
}

// store replaces a comment's row and updates its list entries.
func store(tx *entity.Tx, seq uint64, old, row *pb.Comment) {
	before, after := entries(seq, old), entries(seq, row)
	for _, key := range before {
		if !slices.Contains(after, key) {
			listed.Delete(tx, key)
		}
	}
	for _, key := range after {
		if !slices.Contains(before, key) {
			listed.Put(tx, key, &pb.ListedComment{})
		}
	}
	if len(after) == 0 {
		conversation.Comments.Delete(tx, pb.CommentKey{Seq: seq})
	} else {
		conversation.Comments.Put(tx, pb.CommentKey{Seq: seq}, row)
	}
}

// unindexComment marks a comment as deleted and updates the lists and counters.
func unindexComment(tx *entity.Tx, seq uint64) {
	row, ok := conversation.Comments.Get(tx, pb.CommentKey{Seq: seq})
	if !ok || row.Gone {
		return
	}
	updateComment(tx, seq, func(c *pb.Comment) {
		c.Gone = true
		c.Likes = 0
	})
	updateComment(tx, row.Parent, func(c *pb.Comment) { c.Replies-- })
	thread := threads.Edit(tx)
	thread.Total--
	thread.LastReplyAt = lastReplyAt(tx)
	changed(tx, thread)
	reportIfEmpty(tx)
}

// lastReplyAt returns the time of the last remaining comment in Unix milliseconds, or 0 if there is none. A deleted
// comment has a row only while it has replies, which follow it, so the last row is normally that comment.
func lastReplyAt(tx *entity.Tx) int64 {
	left := deleteBatch
	for key, row := range conversation.Comments.ScanBefore(tx, pb.CommentKey{Seq: math.MaxUint64}) {
		if e := tx.Event(key.Seq); e != nil && !row.Gone {
			return tx.EventTime(e).UnixMilli()
		}
		left--
		if left == 0 { // The comments have expired, and unlistPage has yet to reach them.
			break
		}
	}
	return 0
}

func unlistPage(tx *entity.Tx, req *pb.UnlistCommentsRequest) (*pb.UnlistCommentsResponse, error) {
	var page []uint64
	for key := range conversation.Comments.ScanRange(tx, pb.CommentKey{Seq: req.From}, pb.CommentKey{Seq: req.Through + 1}) {
		if len(page) == deleteBatch {
			tx.Continue(&pb.UnlistCommentsRequest{From: key.Seq, Through: req.Through})
			break
		}
		page = append(page, key.Seq)
	}
	for _, seq := range page {
		unindexComment(tx, seq)
	}
	return &pb.UnlistCommentsResponse{}, nil
}

func list(v *entity.View, req *pb.ListCommentsRequest) (*pb.ListCommentsResponse, error) {
	above, err := requireReader(v, req.ConversationId, req.Seq)
	if err != nil {
		return nil, err
	}
	scope := conversation.ThreadScope(v, above)
	keys, err := order(v, scope, req)
	if err != nil {
		return nil, err
	}
	resp := &pb.ListCommentsResponse{Deletes: slices.Contains(above.Rights, pb.Right_DELETE_MESSAGES)}
	if err := conversation.RequireCommenter(above); err != nil {
		resp.CommentError = entity.Public(err).Proto()
	}
	if !conversation.IsThread(v) {
		return resp, nil
	}
	thread, _ := threads.Get(v)
	resp.Total = thread.GetTotal()
	if resp.Total > 0 { // An empty thread's ID would reveal that a user opened the post.
		resp.ThreadId = v.Self().ID
	}
	limit := int(min(cmp.Or(req.Limit, defaultPage), maxPage))
	looked := 0
	bytes := 0
	last := pb.ListedCommentKey{}
	for key := range entity.ReadAhead(v, keys, limit, scanBatch, prefetchComment(v, scope)) {
		looked++
		if looked > scanBatch || len(resp.Comments) == limit || bytes > entity.MaxPageBytes/2 {
			resp.Cursor = entity.Cursor(uint64(last.Rank)) + "-" + entity.Cursor(last.Seq)
			break
		}
		if item := show(v, scope, key.Seq); item.Content != nil || item.Replies > 0 {
			resp.Comments = append(resp.Comments, item)
			bytes = bytes + entity.EncodedSize(item)
		}
		last = key
	}
	return resp, nil
}

// order returns an iterator over the list that req selects, starting after its cursor.
func order(v *entity.View, scope entity.ReadScope, req *pb.ListCommentsRequest) (iter.Seq2[pb.ListedCommentKey, *pb.ListedComment], error) {
	last := pb.ListedCommentKey{List: req.Parent}
	switch {
	case pb.ListCommentsRequest_Order_name[int32(req.Order)] == "":
		return nil, entity.ErrFieldInvalid.With("order", "must be OLDEST, LATEST or HOT")
	case req.Parent == byPopularity:
		return nil, errCommentNotFound.With(req.Parent)
	case req.Order == pb.ListCommentsRequest_HOT && req.Parent == 0:
		last.List = byPopularity
	case req.Order == pb.ListCommentsRequest_LATEST:
		last.Seq = math.MaxUint64
	case req.From != 0 && req.Cursor == "":
		last.Seq = placeBefore(v, scope, req.From, req.Parent)
	}
	if req.Cursor != "" {
		first, second, _ := strings.Cut(req.Cursor, "-")
		rank, badRank := strconv.ParseUint(first, 36, 32)
		seq, badSeq := strconv.ParseUint(second, 36, 64)
		if badRank != nil || badSeq != nil {
			return nil, entity.ErrInvalidCursor
		}
		last.Rank = uint32(rank)
		last.Seq = seq
	}
	rows := listed.ScanAfter(v, nil, last)
	if req.Order == pb.ListCommentsRequest_LATEST {
		rows = listed.ScanBefore(v, last)
	}
	return func(yield func(pb.ListedCommentKey, *pb.ListedComment) bool) {
		for key, row := range rows {
			if key.List != last.List || !yield(key, row) {
				return
			}
		}
	}, nil
}

// placeBefore returns the seq to scan after so that a page starts at the given comment or, in the
// top-level list, at its parent. It returns 0 if the caller cannot read the comment.
func placeBefore(v *entity.View, scope entity.ReadScope, seq, parent uint64) uint64 {
	if !conversation.Comments.Has(v, pb.CommentKey{Seq: seq}) {
		return 0
	}
	switch item := show(v, scope, seq); {
	case item.Content == nil:
	case item.Parent == parent:
		return seq - 1
	case parent == 0:
		return item.Parent - 1
	}
	return 0
}

// show returns a comment as the caller sees it. For a deleted or hidden comment, it returns a placeholder
// without content.
func show(v *entity.View, scope entity.ReadScope, seq uint64) *pb.CommentItem {
	row, _ := conversation.Comments.Get(v, pb.CommentKey{Seq: seq})
	item := &pb.CommentItem{Seq: seq, Parent: row.GetParent(), Replies: row.GetReplies()}
	event, sent, err := conversation.MessageWithin(v, seq, scope)
	if err != nil || sent.Content == nil {
		return item
	}
	item.At = event.At
	item.By = event.By
	item.Content = sent.Content
	item.EditedAt = sent.EditedAt
	item.Forwarded = sent.Forwarded
	item.Generated = sent.Generated
	if sent.ReplyTo != 0 {
		if answered, words, err := conversation.MessageWithin(v, sent.ReplyTo, scope); err == nil && !words.Revoked {
			item.Answers = answered.By
		}
	}
	if row.GetLikes() > 0 {
		me, _ := conversation.Member(v, v.Caller().User)
		item.Likes, item.Liked = conversation.Likes(v, seq, me)
	}
	return item
}

// prefetchComment returns a function that makes the asks of show in one round trip.
func prefetchComment(v *entity.View, scope entity.ReadScope) func(pb.ListedCommentKey, *pb.ListedComment) {
	return func(key pb.ListedCommentKey, _ *pb.ListedComment) {
		if _, sent, err := conversation.MessageWithin(v, key.Seq, entity.FullScope); err == nil {
			entity.Each(v, []uint64{key.Seq, sent.ReplyTo}, scope.Allows)
		}
	}
}

func summary(v *entity.View, req *pb.ThreadSummaryRequest) (*pb.ThreadSummaryResponse, error) {
	thread, _ := threads.Get(v)
	resp := &pb.ThreadSummaryResponse{Total: thread.GetTotal()}
	if resp.Total == 0 {
		return resp, nil
	}
	scope := conversation.ThreadScope(v, req.Access)
	looked := 0
	latest := listed.ScanBefore(v, pb.ListedCommentKey{List: byPopularity})
	entity.Prefetch2(v, latest, summaryWindow, prefetchComment(v, scope))
	for key := range latest {
		if item := show(v, scope, key.Seq); item.Content != nil {
			resp.Latest = slices.Insert(resp.Latest, 0, item)
		}
		looked++
		if looked == summaryWindow || len(resp.Latest) == summaryComments {
			break
		}
	}
	return resp, nil
}

// check verifies that the thread's counters and lists match its comments.
func check(v *entity.View, report func(sentence string)) {
	total := uint32(0)
	places := 0
	replies := map[uint64]int{}
	for key, c := range conversation.Comments.Scan(v, nil) {
		replies[key.Seq] += int(c.Replies)
		if !c.Gone {
			total++
			replies[c.Parent]--
		}
		for _, entry := range entries(key.Seq, c) {
			places++
			if !listed.Has(v, entry) {
				report(fmt.Sprintf("comment %d is missing from a list", key.Seq))
			}
		}
	}
	places -= listed.Count(v, nil)
	delete(replies, 0)
	thread, _ := threads.Get(v)
	wrong := places != 0 || total != thread.GetTotal()
	for _, more := range replies {
		wrong = wrong || more != 0
	}
	if wrong {
		report("comment counters or lists do not match the stored comments")
	}
}
