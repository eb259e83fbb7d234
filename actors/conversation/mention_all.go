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

	// maxCheckedMentions limits the authors that one count looks up in the log, with a binary search each. Only
	// mentions that were stored without markAuthored need that.
	maxCheckedMentions = 32

	// authorBits is the number of low bits that hold the author in the block of an authoredKey.
	authorBits = 32
)

// MentionsAll reports whether a message mentions all members. It returns false for a forwarded message, and
// outside groups. Such a message sets bits in bitmaps that all members share, instead of a row per member.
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

// SetMentionedAll records whether a message mentions all members.
func SetMentionedAll(tx *entity.Tx, message *entity.Event, on bool) {
	var author uint32
	if message.By != "" {
		author = lookupMember(tx, tx.Person(message.By)).GetNumber()
	}
	ordinal := message.Ordinal()
	setMark(tx, 0, markMentioned, ordinal, on)
	setBit(tx, authoredKey(ordinal/markBlock, author), ordinal, on)
}

// authoredKey returns the key of one author's mentions of all members in a block. Keys sort by block, so that one range
// covers the unread or expired messages of all authors.
func authoredKey(block uint64, author uint32) pb.MessageBitmapKey {
	return markKey(0, markAuthored, block<<authorBits|uint64(author))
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

// countBlockedMentions returns how many of the caller's unread mentions of all members are by blocked users. It
// considers the newest MaxUnread. Of those without markAuthored, all but the newest maxCheckedMentions count as blocked.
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
	isBlocked := func(id string) bool { return id != "" && slices.Contains(blocked, v.Person(id).Number) }
	ordinals = ordinals[max(0, len(ordinals)-MaxUnread):]
	known, byBlocked := readAuthored(v, ordinals[0], isBlocked)
	checked := 0
	for _, ordinal := range slices.Backward(ordinals) {
		switch {
		case byBlocked.has(ordinal):
			n++
		case known.has(ordinal):
		case checked == maxCheckedMentions:
			n++
		default:
			checked++
			if e := messageWithOrdinal(v, ordinal, read); e != nil && isBlocked(e.By) {
				n++
			}
		}
	}
	return n
}

// readAuthored returns the mentions of all members that have markAuthored, starting at the block of the ordinal from, and
// those among them whose author matches. It looks up each author once.
func readAuthored(v *entity.View, from uint64, matches func(userID string) bool) (all, matching marks) {
	all = marks{}
	matching = marks{}
	authors := map[uint32]bool{}
	for key, row := range bitmaps.ScanRange(v, authoredKey(from/markBlock, 0), markKey(0, markAuthored+1, 0)) {
		block := key.Block >> authorBits
		author := uint32(key.Block)
		if _, ok := authors[author]; !ok {
			authors[author] = matches(name(v, author))
		}
		all.add(block, row.Bits)
		if authors[author] {
			matching.add(block, row.Bits)
		}
	}
	return all, matching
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
