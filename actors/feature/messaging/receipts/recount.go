package receipts

import (
	"fmt"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// recount counts the unread messages of each member from the log, and compares the result with
// the stored counts.
func recount(v *entity.View, report func(sentence string)) {
	log := readLog(v)
	for key := range conversation.CurrentMembers.Scan(v, nil) {
		m, ok := conversation.Members.Get(v, pb.MemberKey(key))
		if !ok || m.Number == 0 {
			continue // conversation.Check reports this.
		}
		unread, mentions := log.unread(v, m)
		if gotUnread, gotMentions := conversation.Unread(v, m, conversation.ReadPosition(v, m)); gotUnread != unread || gotMentions != mentions {
			report(fmt.Sprintf("member %d has %d unread messages and %d mentions, but the stored counts are %d and %d",
				m.Number, unread, mentions, gotUnread, gotMentions))
		}
	}
	for key := range conversation.Mentions.Scan(v, nil) {
		if !conversation.MessageExists(v, key.Seq) {
			report(fmt.Sprintf("mentions exist for missing message %d", key.Seq))
		}
	}
	for key := range conversation.Markers.Scan(v, nil) {
		if row := marker(v, key.Member); row.Read > v.Head().Seq || row.Delivered > v.Head().Seq || conversation.Name(v, key.Member) == "" {
			report(fmt.Sprintf("the marker of member %d is beyond the end of the log, or there is no such member", key.Member))
		}
	}
}

// logSummary holds the per-message data needed to recompute unread counts.
type logSummary struct {
	ordinals []uint64            // ascending ordinals of the messages that can be unread
	seqs     []uint64            // parallel to ordinals
	authors  []string            // parallel to ordinals
	own      map[string]uint64   // ordinal of the last message of each author
	mentions map[uint32][]uint64 // ordinals of mentioning messages, by member number, or 0 for all members
}

func readLog(v *entity.View) *logSummary {
	log := &logSummary{own: map[string]uint64{}, mentions: map[uint32][]uint64{}}
	v.MessagesAfter(0, func(e *entity.Event) bool {
		log.own[e.By] = e.Ordinal()
		sent, ok := e.Body.(*pb.MessageSent)
		if ok && sent.Revoked || conversation.IsQuiet(sent) || conversation.IsRestrictedPost(v, e.Seq) {
			return true
		}
		log.ordinals = append(log.ordinals, e.Ordinal())
		log.seqs = append(log.seqs, e.Seq)
		log.authors = append(log.authors, e.By)
		if row, found := conversation.Mentions.Get(v, pb.MentionsKey{Seq: e.Seq}); row.GetAll() {
			log.mentions[0] = append(log.mentions[0], e.Ordinal())
		} else if found {
			for _, number := range row.Members {
				log.mentions[number] = append(log.mentions[number], e.Ordinal())
			}
		}
		return true
	})
	return log
}

// unread counts the messages after a member's read position. It leaves out their own messages, messages
// from before they joined and those that they have deleted.
func (l *logSummary) unread(v *entity.View, m *pb.Member) (unread, mentions uint32) {
	row := marker(v, m.Number)
	after := max(row.GetOrdinal(), m.JoinedOrdinal, m.HiddenOrdinal)
	if m.UserId != "" && row.GetBehind() == 0 { // An empty ID would match messages without an author.
		after = max(after, l.own[m.UserId])
	}
	first, _ := slices.BinarySearch(l.ordinals, after+1)
	hidden := map[uint64]bool{}
	for key := range conversation.Hidden.Scan(v, pb.HiddenMessageByMember(m.Number)) {
		if i, there := slices.BinarySearch(l.seqs, key.Seq); there && i >= first {
			hidden[l.ordinals[i]] = true
		}
	}
	for i := first; row.GetBehind() != 0 && i < len(l.ordinals); i++ {
		if l.authors[i] == m.UserId || l.authors[i] == "" && conversation.IsOwnUnsigned(v, m, l.ordinals[i]) {
			hidden[l.ordinals[i]] = true
		}
	}
	count := len(l.ordinals) - first - len(hidden)
	of := 0
	for _, ordinal := range slices.Concat(l.mentions[0], l.mentions[m.Number]) {
		if ordinal > after && !hidden[ordinal] {
			of++
		}
	}
	return uint32(min(count, conversation.MaxUnread)), uint32(min(of, conversation.MaxUnread))
}
