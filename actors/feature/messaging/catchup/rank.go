package catchup

import (
	"cmp"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/pb"
	"kith.example/actors/text"
)

const (
	maxWriters = 8
	maxTopics  = 5
	// minSignalCount is the number of replies, reactions or topic words that a message needs to earn the
	// corresponding reason.
	minSignalCount = 2
	// A summary is padded with recent messages until it has minHighlights highlights.
	minHighlights = 3
)

// summarize ranks the candidates and returns a summary with at most limit highlights.
func (s *logRange) summarize(limit int) *pb.MissedResponse {
	resp := &pb.MissedResponse{ConversationId: s.v.Self().ID, Messages: uint32(len(s.messages)), Partial: s.partial, Writers: s.writers()}
	all := slices.Concat(s.messages, s.earlier)
	var topics text.Topics
	for i, m := range all {
		gist := topics.Add(conversation.PersistentText(m.sent.Content))
		// Skip channels, where subscribers cannot reply, and polls, which are answered by votes.
		if gist.IsQuestion && i < len(s.messages) && m.replies == 0 && !m.answered &&
			!conversation.HidesMembers(s.v) && !slices.Contains(m.reasons, pb.Highlight_POLL) {
			m.addReason(pb.Highlight_UNANSWERED)
		}
		if gist.MentionsTime {
			m.addReason(pb.Highlight_NAMES_A_TIME)
		}
	}
	words, having := topics.Top(maxTopics)
	for i, m := range all {
		m.computeScore(having[i])
	}
	resp.Topics = words
	if len(s.messages) > 0 {
		resp.Since = s.v.EventTime(s.messages[len(s.messages)-1].Event).UnixMilli()
	}
	for _, m := range pick(all, limit) {
		resp.Highlights = append(resp.Highlights, &pb.Highlight{
			Quote: conversation.Quote(s.v, m.Event, m.sent), Reasons: m.reasons, Replies: m.replies, Reactions: m.reactions,
		})
	}
	return resp
}

func (s *logRange) writers() (all []*pb.MissedWriter) {
	byID := map[string]*pb.MissedWriter{}
	for _, m := range s.messages {
		if m.By == "" {
			continue
		}
		if byID[m.By] == nil {
			byID[m.By] = &pb.MissedWriter{UserId: m.By}
			all = append(all, byID[m.By])
		}
		byID[m.By].Messages++
	}
	slices.SortStableFunc(all, func(a, b *pb.MissedWriter) int { return cmp.Compare(b.Messages, a.Messages) })
	return all[:min(len(all), maxWriters)]
}

// computeScore adds the count-based reasons to m and scores it. Mentions of the reader and replies to them
// weigh most, followed by attention from other members. Signals that the author controls, such as a
// question mark, weigh least.
func (m *message) computeScore(topics int) {
	if m.replies >= minSignalCount {
		m.addReason(pb.Highlight_DISCUSSED)
	}
	if m.reactions >= minSignalCount {
		m.addReason(pb.Highlight_LIKED)
	}
	if topics >= minSignalCount {
		m.addReason(pb.Highlight_ON_TOPIC)
	}
	slices.Sort(m.reasons)
	const enough = 10 // further replies or reactions do not raise the score
	for _, reason := range m.reasons {
		m.score += [...]int{
			pb.Highlight_MENTIONS_YOU: 200, pb.Highlight_REPLIES_TO_YOU: 150, pb.Highlight_PINNED: 60, pb.Highlight_MEETUP: 50, pb.Highlight_POLL: 40,
			pb.Highlight_DISCUSSED: 14 + 4*int(min(m.replies, enough)), pb.Highlight_LIKED: 10 + 3*int(min(m.reactions, enough)),
			pb.Highlight_UNANSWERED: 20, pb.Highlight_NAMES_A_TIME: 12, pb.Highlight_ON_TOPIC: 2 * topics,
		}[reason]
	}
}

// pick returns the highest-scoring messages. Each pick lowers the scores of its author's other messages by
// a third, so that one author cannot dominate the list.
func pick(all []*message, limit int) (best []*message) {
	for len(best) < limit && len(all) > 0 {
		m := slices.MaxFunc(all, func(a, b *message) int { return cmp.Or(a.score-b.score, cmp.Compare(a.Seq, b.Seq)) })
		if len(m.reasons) == 0 {
			if len(best) >= minHighlights {
				break
			}
			m.addReason(pb.Highlight_LATEST)
		}
		best = append(best, m)
		all = slices.DeleteFunc(all, func(other *message) bool { return other == m })
		for _, other := range all {
			if other.By == m.By {
				other.score -= other.score / 3
			}
		}
	}
	return best
}
