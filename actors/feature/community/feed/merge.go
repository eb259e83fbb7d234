package feed

import (
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A merger examines the posts of all sources in feed order.
type merger struct {
	*entity.View
	next   []position                 // the next post of each source, oldest first
	misses map[uint64]uint32          // consecutive hidden posts, by source
	steps  map[[2]uint64]*pb.FeedStep // fetched steps, by source and seq
}

// merge returns the positions of up to limit readable posts, newest first, and the cursor of the next page.
// heads holds the position of each source's first post.
func merge(v *entity.View, heads []position, limit int) (page []position, cursor string) {
	m := &merger{View: v, misses: map[uint64]uint32{}, steps: map[[2]uint64]*pb.FeedStep{}}
	m.next = slices.DeleteFunc(heads, func(p position) bool { return p.seq == 0 })
	slices.SortFunc(m.next, earliestFirst)
	m.prefetch(entity.FirstPrefetch(limit))
	var last position
	// A typical post needs up to 10 asks: for the post, its author, its comments and their authors.
	for left := min(scanBatch, entity.QueryAsks.Of(v)/20); len(m.next) > 0 && left > 0 && len(page) < limit; left-- {
		last = m.next[len(m.next)-1]
		step := m.stepAt(last, left)
		if step.Readable {
			page = append(page, last)
			m.misses[last.source] = 0
		} else {
			m.misses[last.source]++
			if m.misses[last.source] >= maxConsecutiveMisses {
				left -= skipCost
			}
		}
		m.next = m.next[:len(m.next)-1]
		if step.NextSeq != 0 {
			p := position{min(step.NextAt, last.at), last.source, step.NextSeq} // The clock may have been set back between two posts.
			i, _ := slices.BinarySearchFunc(m.next, p, earliestFirst)
			m.next = slices.Insert(m.next, i, p)
		}
	}
	if len(m.next) == 0 {
		return page, ""
	}
	return page, last.cursor()
}

// stepAt examines the post at p, which is the newest in m.next. left is the remaining scan budget.
func (m *merger) stepAt(p position, left int) *pb.FeedStep {
	key := [2]uint64{p.source, p.seq}
	if m.steps[key] == nil {
		m.prefetch(left)
	}
	if m.steps[key] == nil {
		m.fetch(p, 1, 0)
	}
	if step := m.steps[key]; step != nil {
		return step
	}
	next := nextPost(m.View, p.source, p) // Treat a damaged post as hidden.
	return &pb.FeedStep{NextSeq: next.seq, NextAt: next.at}
}

// prefetch fetches the steps for all posts that can be among the next count in feed order. Those are in the
// count sources with the newest posts, and are no older than the first post of any other source.
func (m *merger) prefetch(count int) {
	since := int64(0)
	if len(m.next) > count {
		since = m.next[len(m.next)-count-1].at
	}
	entity.Prefetch2(m.View, slices.Backward(m.next), count, func(i int, p position) {
		newerSources := len(m.next) - 1 - i
		m.fetch(p, count-newerSources, since)
	})
}

func (m *merger) fetch(from position, limit int, since int64) {
	req := &pb.FeedWalkRequest{ConversationId: from.source, Seq: from.seq, Misses: m.misses[from.source], Limit: uint32(limit), Since: since}
	for _, step := range entity.AskOptional[*pb.FeedWalkResponse](m, req).GetSteps() {
		m.steps[[2]uint64{from.source, step.Seq}] = step
	}
}

// walk runs on a source. Like head, it does not check membership. A step does not depend on the length of
// the walk, so a feed is the same whether it fetches one step at a time or many.
func walk(v *entity.View, req *pb.FeedWalkRequest) (*pb.FeedWalkResponse, error) {
	resp := &pb.FeedWalkResponse{}
	v.Unlimited(func() { resp.Steps = walkSteps(v, req) })
	return resp, nil
}

func walkSteps(v *entity.View, req *pb.FeedWalkRequest) (steps []*pb.FeedStep) {
	reader := conversation.NewReader(v, v.Caller())
	limit := int(min(req.Limit, scanBatch))
	posts := func(yield func(*entity.Event) bool) { v.MessagesBefore(req.Seq+1, yield) }
	entity.Prefetch(v, posts, limit, func(post *entity.Event) { reader.CanRead(post) })
	firstSkip := uint64(0) // The walk ends maxSkippedSeqs below it, so that all skips share one prefetch.
	for seq, misses := req.Seq, req.Misses; seq != 0 && len(steps) < limit && seq+maxSkippedSeqs >= firstSkip; {
		post := v.Event(seq)
		before := seq
		step := &pb.FeedStep{Seq: seq, Readable: post != nil && reader.CanRead(post)}
		if step.Readable {
			misses = 0
		} else {
			misses++
			if misses >= maxConsecutiveMisses {
				if firstSkip == 0 {
					firstSkip = seq
					conversation.PrefetchPosts(v, seq, 2*maxSkippedSeqs)
				}
				next, _ := conversation.SkipHiddenPosts(v, seq, maxSkippedSeqs)
				before = next + 1
			}
		}
		step.NextSeq, step.NextAt = v.LastUntil(before, v.Now().UnixMilli())
		steps = append(steps, step)
		seq = step.NextSeq
		if step.NextAt < req.Since {
			break
		}
	}
	return steps
}
