package search

import (
	"maps"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Each thread is a conversation with its own log and index, so a tribe, page, group or channel searches its threads one at
// a time. As in scanner, the stopping point must not depend on the text of hidden messages.
//
// Indexing comments under their tribe would gain little, because hidden comments must use up a page's budget like
// visible ones. It would also delay finding new comments.

const (
	// threadComments is the fixed cost of searching a thread, in comments. It covers reading the post and
	// querying its author.
	threadComments = 16
	// latestThreads limits the threads per tribe or page in a global search. Without it, members of a
	// large tribe would need dozens of pages to reach an old chat message.
	latestThreads = 200
	// sharedThreads limits the total threads in a global search. Excess threads are skipped rather than
	// paged: each tribe would stop at a different point, and the next page would repeat the other tribes'
	// work.
	sharedThreads = 600
)

// threadBudget divides the threads that a search of all dialogs may read among its conversations.
type threadBudget struct {
	threads   map[uint64]uint32 // thread count per conversation, capped at latestThreads
	discussed int               // number of conversations with threads
	share     uint32            // thread limit per conversation
	searched  uint32            // total threads to search
}

// newThreadBudget divides the threads equally among conversations, and redistributes unused shares.
func newThreadBudget(ids []uint64, outlines []chatOutline) threadBudget {
	f := threadBudget{threads: map[uint64]uint32{}, share: latestThreads}
	for i, o := range outlines {
		if o.mayHaveThreads {
			f.threads[ids[i]] = o.threads
		}
	}
	counts := slices.DeleteFunc(slices.Sorted(maps.Values(f.threads)), func(n uint32) bool { return n == 0 })
	f.discussed = len(counts)
	for i, n := range counts {
		if fair := max(1, (sharedThreads-min(f.searched, sharedThreads))/uint32(len(counts)-i)); n > fair {
			f.share = min(f.share, fair)
		}
		f.searched += min(n, f.share)
	}
	return f
}

// allot sets the thread, row and comment limits in req.
func (f threadBudget) allot(req *pb.SearchPartRequest) {
	req.Threads = f.share
	req.Max.Comments = max(minComments, pageComments/uint32(2+2*f.discussed))
	if n, is := f.threads[req.ConversationId]; is {
		req.Max.Rows = max(req.Max.Rows, pageRows/uint32(len(f.threads)))
		req.Max.Comments = max(req.Max.Comments, pageComments*min(n, f.share)/max(1, f.searched))
	}
}

func threads(v *entity.View, req *pb.SearchThreadsRequest) (*pb.SearchThreadsResponse, error) {
	if _, err := conversation.RequireMember(v); err != nil {
		return nil, err
	}
	resp := &pb.SearchThreadsResponse{MayHaveThreads: conversation.MayHaveThreads(v)}
	if req.Vocabulary {
		resp.Vocabulary, resp.HasVocabulary = vocabularyOf(v)
	}
	if !resp.MayHaveThreads {
		return resp, nil
	}
	for range conversation.Commented.Scan(v, nil) {
		resp.Threads++
		if resp.Threads == latestThreads {
			break
		}
	}
	return resp, nil
}

// addComments adds matching comments to resp, which already holds the matching posts. If the budget runs
// out, it sets resp.Stopped or resp.OlderComments.
func addComments(v *entity.View, scope entity.ReadScope, req *pb.SearchPartRequest, resp *pb.SearchPartResponse) {
	if _, member := conversation.Member(v, v.Caller().User); !member {
		return
	}
	posts := resp.Found
	end := endOf(v, req)
	spent := &pb.SearchCost{}
	first, left := threadRange(req, end)
	prefetched := prefetchThreads(v, scope, req)
	defer func() {
		resp.Cost.Misses += spent.Misses
		resp.Cost.Bytes += spent.Bytes
	}()
	giveUp := func(before *pb.FoundMessage) {
		resp.OlderComments = req.Threads != 0
		if req.Threads == 0 {
			resp.Stopped = before
		}
	}
	for key := range conversation.Commented.ScanBefore(v, pb.CommentedPostKey{Seq: first}) {
		for len(posts) > 0 && posts[0].Seq > key.Seq {
			posts = posts[1:]
		}
		wanted := int(req.Limit) - (len(resp.Found) - len(posts))
		left--
		if wanted <= 0 || key.Seq < resp.Stopped.GetSeq() || left < 0 {
			resp.OlderComments = left < 0
			return
		}
		if key.Seq >= end {
			continue
		}
		post := v.Event(key.Seq)
		if post == nil { // The post has just expired.
			spent.Comments++
			if spent.Comments > pageComments {
				return
			}
			continue
		}
		at := v.EventTime(post).UnixMilli()
		most := req.Max
		if at < req.Since {
			return
		}
		if spent.Comments >= most.GetComments() || spent.Misses >= most.GetMisses() || spent.Bytes >= most.GetBytes() {
			giveUp(&pb.FoundMessage{ConversationId: v.Self().ID, Seq: key.Seq + 1, At: at})
			return
		}
		spent.Comments += threadComments
		if isReadable(v, scope, key.Seq) {
			said, ok := prefetched[key.Seq]
			if !ok {
				said = inThread(v, threadRequest(v, req, key.Seq, wanted, most.Comments-min(spent.Comments, most.Comments)), post)
			}
			resp.Found = append(resp.Found, said.GetFound()...)
			resp.Unindexed = resp.Unindexed + said.GetUnindexed()
			read := said.GetCost()
			spent.Comments = spent.Comments + read.GetComments()
			spent.Misses = spent.Misses + read.GetMisses()
			spent.Bytes = spent.Bytes + read.GetBytes()
			if said.GetStopped() != nil {
				giveUp(said.Stopped)
				return
			}
		}
	}
}

// threadRange returns the seq below which threads are counted, and how many may be searched.
func threadRange(req *pb.SearchPartRequest, end uint64) (first uint64, count int) {
	if req.Threads != 0 {
		return math.MaxUint64, int(req.Threads)
	}
	return end, math.MaxInt
}

func isReadable(v *entity.View, scope entity.ReadScope, post uint64) bool {
	root, sent, err := conversation.MessageWithin(v, post, scope)
	if (err != nil || sent.Revoked) && conversation.HasPosts(v) {
		root, sent, err = conversation.PostOrPlaceholder(v, post)
	}
	return err == nil && (!sent.Revoked || conversation.IsPlaceholder(v, root))
}

// threadRequest returns the request that searches a post's thread.
func threadRequest(v *entity.View, req *pb.SearchPartRequest, post uint64, limit int, rows uint32) *pb.SearchPartRequest {
	ask := &pb.SearchPartRequest{
		ConversationId: v.ThreadNumber(v.Self().ID, post), Filter: req.Filter, Fuzzy: req.Fuzzy, Limit: uint32(limit), FromAbove: true,
		Max: &pb.SearchCost{Rows: max(minRows, rows), Misses: req.Max.Misses, Fresh: req.Max.Fresh, Bytes: req.Max.Bytes},
	}
	if post+1 == req.BeforeSeq {
		ask.BeforeSeq = req.BeforeComment
	}
	return ask
}

// inThread searches a post's thread, and rewrites the results' positions relative to the tribe or page. A
// damaged thread is reported as unindexed.
func inThread(v *entity.View, ask *pb.SearchPartRequest, post *entity.Event) *pb.SearchPartResponse {
	said, err := entity.Ask[*pb.SearchPartResponse](v, ask)
	if err != nil {
		return &pb.SearchPartResponse{Unindexed: 1}
	}
	said = proto.CloneOf(said)
	for _, m := range append(said.GetFound(), said.GetStopped()) {
		if m != nil {
			m.ThreadId = m.ConversationId
			m.Comment = m.Seq
			m.ConversationId = v.Self().ID
			m.Seq = post.Seq
			m.PostAt = v.EventTime(post).UnixMilli()
		}
	}
	return said
}
