package catchup

import (
	"cmp"
	"iter"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// maxMessages and maxPosts limit the scan. Posts cost more, because each needs a query to its author
	// and to its thread.
	maxMessages = 500
	maxPosts    = 200
	// maxBytes stops the scan early if the messages are long. A typical scan uses about 5% of it.
	maxBytes = 1 << 20
	// In the older part of the range, at most maxMentionRows rows are scanned to find at most maxEarlier
	// mentions of the caller.
	maxMentionRows = 2000
	maxEarlier     = maxHighlights
)

// logRange is a range of a log as one user may see it. Its limits count hidden messages, but never
// depend on their content.
type logRange struct {
	v     *entity.View
	me    *pb.Member
	scope entity.ReadScope
	from  uint64

	messages []*message // other users' messages, newest first
	earlier  []*message // older mentions and pins
	partial  bool
	bySeq    map[uint64]*message
	blocked  map[string]bool // caches whether the caller has blocked each author
}

// message is a candidate highlight with its ranking signals.
type message struct {
	*entity.Event
	sent      *pb.MessageSent
	reasons   []pb.Highlight_Reason
	replies   uint32
	reactions uint32
	answered  bool // whether the caller wrote a later message; direct conversations only
	score     int
}

func (s *logRange) read() {
	entity.PrefetchTogether(s.v, s.prefetch)
	first := s.readLatest()
	if s.partial {
		s.readMentions(first)
	}
	for seq := range s.pins {
		s.include(seq).addReason(pb.Highlight_PINNED)
	}
	entity.Each(s.v, slices.Concat(s.messages, s.earlier), func(m *message) struct{} {
		s.examine(m)
		return struct{}{}
	})
}

// prefetch checks access to every message that read could open, in one round trip.
func (s *logRange) prefetch() {
	check := func(e *entity.Event) {
		if e == nil || !s.scope.Covers(e.Seq) {
			return
		}
		sent, _ := e.Body.(*pb.MessageSent)
		entity.Together(s.v,
			func() { entity.Each(s.v, []uint64{e.Seq, cmp.Or(sent.GetReplyTo(), e.Seq)}, s.scope.Allows) },
			func() { entity.Each(s.v, []string{e.By, conversation.Originator(s.v, e)}, s.hasBlocked) },
		)
	}
	entity.Together(s.v,
		func() { entity.Prefetch(s.v, s.latest, s.maxLatest(), check) },
		func() {
			entity.Prefetch(
				s.v,
				s.mentions(s.v.Head().Seq+1, maxMessages+maxMentionRows),
				maxMessages+maxMentionRows,
				func(seq uint64) { check(s.v.Event(seq)) },
			)
		},
		func() { entity.Prefetch(s.v, s.pins, maxMessages, func(seq uint64) { check(s.v.Event(seq)) }) },
	)
}

// pins yields the seqs of the messages that other users pinned during the range.
func (s *logRange) pins(yield func(uint64) bool) {
	for key, pin := range conversation.Pins.Scan(s.v, nil) { // A conversation has few pins, so a full scan is cheap.
		if pin.Seq >= s.from && pin.By != s.me.Number && s.scope.Covers(pin.Seq) && !yield(key.Seq) {
			return
		}
	}
}

// readLatest scans the range backward until it reaches a limit, and returns the lowest seq scanned.
func (s *logRange) readLatest() (first uint64) {
	left := s.maxLatest()
	room := maxBytes
	wrote := false
	replies := map[uint64]uint32{}
	direct := conversation.Of(s.v).GetType() == pb.Conversation_DIRECT
	for e := range s.latest {
		s.partial = left == 0 || room < 0
		if s.partial {
			break
		}
		left = left - 1
		first = e.Seq
		m := s.open(e)
		if m == nil {
			continue
		}
		room -= m.sent.SizeVT()
		replies[m.sent.ReplyTo]++
		if e.By == s.me.UserId {
			wrote = true
		} else {
			m.replies = replies[e.Seq]
			m.answered = direct && wrote
			s.messages = append(s.messages, m)
			s.bySeq[e.Seq] = m
		}
	}
	return first
}

func (s *logRange) maxLatest() int {
	if conversation.HasPosts(s.v) {
		return maxPosts
	}
	return maxMessages
}

// latest yields the range's messages, newest first, including hidden ones.
func (s *logRange) latest(yield func(*entity.Event) bool) {
	for e := range conversation.ScanIntervals(s.v, s.scope, s.v.Head().Seq+1) {
		if e.Seq < s.from || !yield(e) {
			return
		}
	}
}

// readMentions adds the older messages that mention the caller, scanning backward from the given seq.
func (s *logRange) readMentions(before uint64) {
	for seq := range s.mentions(before, maxMentionRows) {
		s.include(seq)
		if len(s.earlier) == maxEarlier {
			return
		}
	}
}

// mentions scans a limited number of rows, and yields the seqs below before that mention the caller.
func (s *logRange) mentions(before uint64, rows int) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		left := rows
		for key, row := range conversation.Mentions.ScanBefore(s.v, pb.MentionsKey{Seq: before}) {
			left--
			if left < 0 || key.Seq < s.from || (row.All || slices.Contains(row.Members, s.me.Number)) && !yield(key.Seq) {
				return
			}
		}
	}
}

// include returns the candidate at seq, adding it to s.earlier if it is new. It returns nil if the message
// is hidden from the caller.
func (s *logRange) include(seq uint64) *message {
	if m := s.bySeq[seq]; m != nil {
		return m
	}
	m := s.open(s.v.Event(seq))
	if m != nil {
		s.earlier = append(s.earlier, m)
		s.bySeq[seq] = m
	}
	return m
}

// open returns a message as History would show it, or nil if it is hidden from the caller.
func (s *logRange) open(e *entity.Event) *message {
	if e == nil || !s.scope.Allows(e.Seq) {
		return nil
	}
	s.scope.Trim(e)
	sent, ok := e.Body.(*pb.MessageSent)
	if !ok || sent.Content.GetType() == nil || s.hasBlocked(e.By) || s.hasBlocked(conversation.Originator(s.v, e)) {
		return nil
	}
	return &message{Event: e, sent: sent}
}

// hasBlocked reports whether the caller has blocked author. It returns true if the query fails.
func (s *logRange) hasBlocked(author string) bool {
	yes, known := s.blocked[author]
	if !known && author != "" && author != s.me.UserId {
		said, err := entity.Ask[*pb.HasBlockedResponse](s.v, &pb.HasBlockedRequest{UserId: author})
		yes = err != nil || said.Yes
		s.blocked[author] = yes
	}
	return yes
}

// examine collects the ranking signals for m, such as mentions, replies and reactions.
func (s *logRange) examine(m *message) {
	if slices.Contains(conversation.MentionedUsers(m.sent), s.me.UserId) || conversation.MentionsAll(s.v, m.sent) {
		m.addReason(pb.Highlight_MENTIONS_YOU)
	}
	if m.sent.ReplyTo != 0 {
		if to, _, err := conversation.MessageWithin(s.v, m.sent.ReplyTo, s.scope); err == nil && to.By == s.me.UserId {
			m.addReason(pb.Highlight_REPLIES_TO_YOU)
		}
	}
	if conversation.IsPoll(m.sent.Content) {
		m.addReason(pb.Highlight_POLL)
	}
	if counts, ok := conversation.ReactionCounts.Get(s.v, pb.ReactionCountsKey{Seq: m.Seq}); ok && s.scope.Covers(counts.Seq) {
		for _, r := range counts.Emoji {
			m.reactions += r.Count
		}
	}
	if s.me.Role == pb.Role_ROLE_UNSPECIFIED || !conversation.HasPosts(s.v) { // Former members must not see later activity on a post.
		return
	}
	if g, _ := conversation.Meetups.Get(s.v, pb.MeetupKey{Seq: m.Seq}); g.GetLastEndsAt() > s.v.Now().UnixMilli() {
		m.addReason(pb.Highlight_MEETUP)
	}
	// Only the count is needed, so grant no access to the comments.
	// Keep the post even if its thread is damaged.
	thread := entity.AskOptional[*pb.ThreadSummaryResponse](s.v, &pb.ThreadSummaryRequest{
		ConversationId: s.v.Self().ID,
		Seq:            m.Seq,
		Access:         &pb.PostAccessResponse{},
	})
	m.replies += thread.GetTotal()
}

// addReason does nothing if m is nil.
func (m *message) addReason(reason pb.Highlight_Reason) {
	if m != nil {
		m.reasons = append(m.reasons, reason)
	}
}
