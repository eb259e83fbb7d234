package conversation

import (
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// mentionAll is the type of a text entity that mentions all members of a group.
	mentionAll = "mention_all"

	// mentionAllInterval is the minimum time between mentions of all members of a large group. Each one can
	// cause 100,000 push notifications.
	mentionAllInterval = 10 * time.Minute

	// maxCheckedMentions limits the unread mentions of all members whose authors one count looks up. Each lookup is a
	// binary search of the log.
	maxCheckedMentions = 32
)

// MentionsAll reports whether a message mentions all members. It returns false for a forwarded message, and
// outside groups. Such a message sets one bit in a bitmap that all members share, instead of a row per member. It
// therefore counts as an unread mention even for a member who has blocked the sender.
func MentionsAll(v entity.Viewer, sent *pb.MessageSent) bool {
	return slices.ContainsFunc(TextOf(sent.GetContent()).GetEntities(), func(e *pb.TextEntity) bool { return e.Type == mentionAll }) &&
		sent.Forwarded == nil && Of(v).GetType() == pb.Conversation_GROUP
}

// AuthorizeMentionAll returns an error unless the caller may mention all members now. In a large group, it
// also records the time.
func AuthorizeMentionAll(tx *entity.Tx) error {
	if _, err := Require(tx, pb.Right_MENTION_ALL); err != nil || !Of(tx).Large {
		return err
	}
	info := Info.Edit(tx)
	if wait := remaining(tx, info.MentionedAllAt, mentionAllInterval); wait > 0 {
		return errMentionAllWait.With(waitLabel(wait))
	}
	info.MentionedAllAt = tx.Now().UnixMilli()
	Info.Put(tx, info)
	return nil
}

// CallerUnread is like Unread for the caller, whose row is me. It does not count a mention of all members by a user
// whom the caller has blocked. A large group has too many members to ask for their blocks when the message is sent.
func CallerUnread(v *entity.View, me *pb.Member, read Position) (unread, mentions uint32) {
	unread, mentions = Unread(v, me, read)
	if info := Of(v); mentions == 0 || !info.Large && info.MentionedAllAt == 0 { // The group may have been large earlier.
		return unread, mentions
	}
	return unread, mentions - min(mentions, countBlockedMentions(v, me, read))
}

// countBlockedMentions returns how many of the caller's unread mentions of all members are by blocked users. If the
// caller has blocked anyone, that includes all but the newest maxCheckedMentions.
func countBlockedMentions(v *entity.View, me *pb.Member, read Position) (n uint32) {
	ordinals := unreadMentionsOfAll(v, me, read)
	if len(ordinals) == 0 {
		return 0
	}
	v.MarkVolatile() // A block does not write to this conversation.
	blocked := entity.AskOptional[*pb.BlockedUsersResponse](v, &pb.BlockedUsersRequest{}).GetUsers()
	if len(blocked) == 0 {
		return 0
	}
	unchecked := max(0, len(ordinals)-maxCheckedMentions)
	for _, ordinal := range ordinals[unchecked:] {
		if e := messageWithOrdinal(v, ordinal, read); e != nil && e.By != "" && slices.Contains(blocked, v.Person(e.By).Number) {
			n++
		}
	}
	return n + uint32(unchecked)
}

// messageWithOrdinal returns the message with the given ordinal, which must exist and follow after.
func messageWithOrdinal(v *entity.View, ordinal uint64, after Position) *entity.Event {
	head := v.Head()
	from := after.Seq + 1
	through := head.Message - (head.Ordinal - ordinal) // Each later message takes at least one seq.
	for from < through {
		if middle := from + (through-from)/2; MessageAt(v, middle).Ordinal < ordinal {
			from = middle + 1
		} else {
			through = middle
		}
	}
	return v.Event(through)
}
