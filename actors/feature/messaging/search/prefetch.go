package search

import (
	"iter"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/text"
)

// A single store searches conversations and threads one at a time, and each gets what the earlier ones left
// of the budget. With several stores, the functions in this file search them all in one batch, with equal
// shares. They do nothing on a single store.

// minThreadRows is the minimum budget of a prefetched thread. It covers about 1,000 comments.
const minThreadRows = firstBlocks * filteredBlockRows

// prefetchParts searches the given conversations, and returns the results by ID. Each gets one of among shares.
func (p *page) prefetchParts(v *entity.View, ids []uint64, among int, forums threadBudget) map[uint64]*pb.SearchPartResponse {
	parts := map[uint64]*pb.SearchPartResponse{}
	shares := uint32(among)
	entity.Prefetch(v, slices.Values(ids), len(ids), func(id uint64) {
		req := p.partIn(id, among)
		if most := req.Max; id != p.from.id { // The cursor's conversation may have ended the last page, so it keeps its budget.
			most.Rows = min(most.Rows, max(minRows, pageRows/shares))
			most.Misses = max(minMisses, pageMisses/shares)
			most.Bytes = min(most.Bytes, maxBytes/uint64(shares))
		}
		forums.allot(req)
		parts[id] = askPart(v, req)
	})
	return parts
}

// prefetch prefetches the access checks of a tribe, page or thread in one round trip.
func (w *scanner) prefetch(r *lazyScope, req *pb.SearchPartRequest, comments bool) {
	entity.PrefetchTogether(w.v,
		func() { w.prefetchFilter(r.intervals, endOf(w.v, req)) },
		func() {
			if comments {
				prefetchPosts(w.v, r.scope(), req)
			}
		},
	)
}

// prefetchFilter prefetches the visibility of all messages that run could reach within its budget,
// regardless of their text.
func (w *scanner) prefetchFilter(intervals []*pb.Interval, before uint64) {
	conversation.PrefetchPostFilter(w.v, w.access, func(yield func(seq uint64, author uint32) bool) {
		more := true
		through := indexedThrough(w.v)
		first := w.v.FirstSince(w.since)
		fresh := w.budget.GetFresh()
		blocks := uint64(w.budget.GetRows()/filteredBlockRows) + 1
		for _, in := range slices.Backward(intervals) {
			last := before - 1
			if in.Through != 0 {
				last = min(last, in.Through)
			}
			skim(w.v, max(in.From, through+1), last, func(seq uint64, author uint32, _ []byte) bool {
				if fresh == 0 || !more {
					return false
				}
				fresh--
				more = yield(seq, author)
				return more
			})
			from := max(in.From, first)
			last = min(last, through)
			if from > last {
				continue
			}
			end := last/blockSeqs + 1
			count := min(max(1, blocks), end-from/blockSeqs)
			blocks -= min(blocks, count)
			blockRows(w.v, &text.Word{Term: authorTerm(0)}, end-count, end, func(block uint64, row []byte) {
				for offset, author := range authorsIn(row) {
					more = more && yield(block*blockSeqs+uint64(offset), author)
				}
			})
		}
	})
}

// prefetchPosts prefetches the caller's access to the posts whose threads addComments could reach.
func prefetchPosts(v *entity.View, scope entity.ReadScope, req *pb.SearchPartRequest) {
	entity.Prefetch(v, commentedPosts(v, req), pageComments/threadComments, func(post *entity.Event) {
		entity.Together(v, func() { scope.Allows(post.Seq) }, func() { postAccess(v, post.Seq) })
	})
}

// prefetchThreads searches the threads that addComments could reach, and returns the results by post.
func prefetchThreads(v *entity.View, scope entity.ReadScope, req *pb.SearchPartRequest) map[uint64]*pb.SearchPartResponse {
	parts := map[uint64]*pb.SearchPartResponse{}
	entity.PrefetchTogether(v, func() {
		posts := slices.Collect(commentedPosts(v, req))
		entity.Prefetch(v, slices.Values(posts), len(posts), func(post *entity.Event) {
			if isReadable(v, scope, post.Seq) {
				ask := threadRequest(v, req, post.Seq, int(req.Limit), max(minThreadRows, req.Max.Comments/uint32(len(posts))))
				ask.Max.Bytes = min(req.Max.Bytes, max(minBytes, req.Max.Bytes/uint64(len(posts))))
				ask.Access = postAccess(v, post.Seq)
				parts[post.Seq] = inThread(v, ask, post)
			}
		})
	})
	return parts
}

// commentedPosts yields the posts that addComments would visit if their threads were empty.
func commentedPosts(v *entity.View, req *pb.SearchPartRequest) iter.Seq[*entity.Event] {
	return func(yield func(*entity.Event) bool) {
		end := endOf(v, req)
		spent := uint32(0)
		first, left := threadRange(req, end)
		for key := range conversation.Commented.ScanBefore(v, pb.CommentedPostKey{Seq: first}) {
			left--
			if left < 0 || spent >= req.Max.GetComments() {
				return
			}
			switch post := v.Event(key.Seq); {
			case key.Seq >= end:
			case post == nil:
				spent++
			case v.EventTime(post).UnixMilli() < req.Since || !yield(post):
				return
			default:
				spent += threadComments
			}
		}
	}
}

// postAccess returns the caller's access to a post of this tribe or page, so that its thread need not ask.
func postAccess(v *entity.View, seq uint64) *pb.PostAccessResponse {
	return entity.AskOptional[*pb.PostAccessResponse](v, &pb.PostAccessRequest{ConversationId: v.Self().ID, Seq: seq, UserId: v.Caller().User})
}
