package search

import (
	"math"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// Each thread is a conversation with a log and an index of its own, so a tribe or a page asks its threads one by one. As in a
// walk, where that ends does not depend on the words of anything that the reader may not see.

const (
	// threadComments is as how many comments a thread counts, beside its own: its post is read, and the author of that is asked.
	threadComments = 16
	// latestThreads bounds the threads of one tribe or page in a search of all dialogs. Otherwise an old message of a chat
	// would be dozens of pages away for everybody in a large tribe.
	latestThreads = 200
)

// placesOf returns in how many tribes and pages the user is, up to mostShares.
func placesOf(v *entity.View) (n uint32) {
	for range user.Tribes.Scan(v, nil) {
		if n++; n == mostShares {
			return n
		}
	}
	for range user.Followed.Scan(v, nil) {
		if n++; n == mostShares {
			return n
		}
	}
	return n
}

// addComments adds the comments that can get into the page to a part that has its posts. It may end that part earlier.
func addComments(v *entity.View, reach entity.Reach, req *pb.SearchPartRequest, resp *pb.SearchPartResponse) {
	if _, member := conversation.Member(v, v.Caller().User); !member {
		return
	}
	posts, end, spent := resp.Found, endOf(v, req), &pb.SearchEffort{}
	first, left := end, math.MaxInt
	if req.Threads != 0 {
		first, left = math.MaxUint64, int(req.Threads)
	}
	defer func() {
		resp.Effort.Comments, resp.Effort.Misses, resp.Effort.Bytes = spent.Comments, resp.Effort.Misses+spent.Misses, resp.Effort.Bytes+spent.Bytes
	}()
	for key := range conversation.Commented.ScanBefore(v, pb.CommentedPostKey{Seq: first}) {
		for len(posts) > 0 && posts[0].Seq > key.Seq {
			posts = posts[1:]
		}
		wanted := int(req.Limit) - (len(resp.Found) - len(posts))
		if left--; wanted <= 0 || key.Seq < resp.Stopped.GetSeq() || left < 0 {
			resp.OlderComments = left < 0
			return
		}
		if key.Seq >= end {
			continue
		}
		post := v.Event(key.Seq)
		if post == nil { // It has just expired.
			if spent.Comments++; spent.Comments > pageComments {
				return
			}
			continue
		}
		at, most := v.Happened(post).UnixMilli(), req.Most
		if at < req.Since {
			return
		}
		if spent.Comments >= most.GetComments() || spent.Misses >= most.GetMisses() || spent.Bytes >= most.GetBytes() {
			resp.Stopped = &pb.FoundMessage{ConversationId: v.Self().ID, Seq: key.Seq + 1, At: at}
			return
		}
		spent.Comments += threadComments
		if _, sent, err := conversation.MessageWithin(v, key.Seq, reach); err == nil && !sent.Revoked {
			said := inThread(v, req, key.Seq, at, wanted, most.Comments-min(spent.Comments, most.Comments))
			resp.Found, resp.Unindexed = append(resp.Found, said.GetFound()...), resp.Unindexed+said.GetUnindexed()
			read := said.GetEffort()
			spent.Comments, spent.Misses, spent.Bytes = spent.Comments+read.GetComments(), spent.Misses+read.GetMisses(), spent.Bytes+read.GetBytes()
			if said.GetStopped() != nil {
				resp.Stopped = said.Stopped
				return
			}
		}
	}
}

// inThread returns the part of the thread under a post, with the places that its comments have in the tribe or the page. A damaged one counts as not indexed.
func inThread(v *entity.View, req *pb.SearchPartRequest, post uint64, at int64, limit int, rows uint32) *pb.SearchPartResponse {
	ask := &pb.SearchPartRequest{
		ConversationId: v.ThreadNumber(v.Self().ID, post), Sought: req.Sought, Forgive: req.Forgive, Limit: uint32(limit), FromAbove: true,
		Most: &pb.SearchEffort{Rows: max(leastRows, rows), Misses: req.Most.Misses, Fresh: req.Most.Fresh, Bytes: req.Most.Bytes},
	}
	if post+1 == req.BeforeSeq {
		ask.BeforeSeq = req.BeforeComment
	}
	said, err := entity.Ask[*pb.SearchPartResponse](v, ask)
	if err != nil {
		return &pb.SearchPartResponse{Unindexed: 1}
	}
	said = said.CloneVT()
	for _, m := range append(said.GetFound(), said.GetStopped()) {
		if m != nil {
			m.ConversationId, m.Seq, m.PostAt, m.ThreadId, m.Comment = v.Self().ID, post, at, m.ConversationId, m.Seq
		}
	}
	return said
}
