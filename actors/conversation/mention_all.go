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
