package receipts

import (
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// mentionType is the type of a text entity that mentions a user.
const mentionType = "mention"

func validateMention(_ *policy.Policy, e *pb.TextEntity) error {
	if !entity.ValidUserID(e.Value) {
		return entity.ErrInvalidUserID.With("entities.value")
	}
	return nil
}

// recordMentions records an unread mention for each member that a new message mentions. In a large
// conversation, where members may not be subscribed, the first few also receive a Mentioned event.
func recordMentions(tx *entity.Tx, sent *pb.MessageSent) error {
	members := mentioned(tx, tx.Head().Message, sent)
	all := conversation.MentionsAll(tx, sent)
	if len(members) == 0 && !all {
		return nil
	}
	seq := tx.Head().Message
	for i, m := range members {
		if conversation.Of(tx).GetLarge() && i < conversation.MaxMentionNotices.Of(tx) {
			told := &pb.DialogMentionRequest{ConversationId: tx.Self().ID, Seq: seq, UserId: m.UserId}
			tx.Tell(entity.User(tx.Self().Tenant, m.UserId), told)
		}
	}
	return setMentions(tx, seq, members, all)
}

// onMessageEdited updates the mentions of an edited message. Members who are mentioned only
// after an edit are not notified.
func onMessageEdited(tx *entity.Tx, edited *pb.MessageEdited) error {
	message := tx.Event(edited.Seq)
	sent, ok := message.Body.(*pb.MessageSent)
	if !ok {
		return nil // The body could not be decoded.
	}
	return setMentions(tx, edited.Seq, mentioned(tx, edited.Seq, sent), conversation.MentionsAll(tx, sent))
}

func onMessagesExpired(tx *entity.Tx, gone *pb.MessagesExpired) error {
	conversation.Mentions.DeleteRange(tx, pb.MentionsKey{Seq: gone.From}, pb.MentionsKey{Seq: gone.Through + 1})
	return nil
}

// mentioned returns the current members that a message mentions. It excludes the author, members who
// blocked the author, and members who cannot read the message.
func mentioned(tx *entity.Tx, seq uint64, sent *pb.MessageSent) (all []*pb.Member) {
	for _, id := range addressed(tx, sent) {
		if m, ok := conversation.Member(tx, id); ok && id != tx.Caller().User {
			all = append(all, m)
		}
	}
	return conversation.FilterReaders(tx, seq, user.WithoutBlockers(tx, all))
}

// addressed returns the users that a message mentions. In a group, a reply also mentions the author of the
// replied-to message.
func addressed(tx *entity.Tx, sent *pb.MessageSent) []string {
	ids := conversation.MentionedUsers(sent)
	if sent.ReplyTo == 0 || conversation.IsAnswer(sent) || conversation.Of(tx).GetType() != pb.Conversation_GROUP || !conversation.MessageExists(tx, sent.ReplyTo) {
		return ids
	}
	if author := tx.Event(sent.ReplyTo).By; author != "" && !entity.IsAutomated(author) && !slices.Contains(ids, author) {
		ids = append(ids, author)
	}
	return ids
}

// setMentions replaces the list of members whom a message mentions. It returns an error if the message
// newly mentions all members, and the caller may not do so.
func setMentions(tx *entity.Tx, seq uint64, named []*pb.Member, all bool) error {
	key := pb.MentionsKey{Seq: seq}
	old, had := conversation.Mentions.Get(tx, key)
	if !had && len(named) == 0 && !all {
		return nil
	}
	if all && !old.GetAll() {
		if err := conversation.AuthorizeMentionAll(tx); err != nil {
			return err
		}
	}
	if all {
		if rest, isBlocked := membersWithoutBlockers(tx); isBlocked {
			named = conversation.FilterReaders(tx, seq, rest)
			all = false
		}
	}
	var members []uint32
	for _, m := range named {
		members = append(members, m.Number)
	}
	message := tx.Event(seq)
	ordinal := message.Ordinal()
	if all != old.GetAll() {
		conversation.SetMentionedAll(tx, message, all)
	}
	for _, number := range old.GetMembers() {
		if !slices.Contains(members, number) {
			conversation.SetMentioned(tx, number, ordinal, false)
		}
	}
	for _, number := range members {
		if !slices.Contains(old.GetMembers(), number) {
			conversation.SetMentioned(tx, number, ordinal, true)
		}
	}
	if len(members) == 0 && !all {
		conversation.Mentions.Delete(tx, key)
		return nil
	}
	conversation.Mentions.Put(tx, key, &pb.Mentions{Members: members, All: all})
	return nil
}

// membersWithoutBlockers returns the other members who have not blocked the caller, and whether any has. A large group has
// too many members to ask, so conversation.CallerUnread checks the reader's blocks instead.
func membersWithoutBlockers(tx *entity.Tx) (rest []*pb.Member, isBlocked bool) {
	if conversation.Of(tx).GetLarge() {
		return nil, false
	}
	var others []*pb.Member
	for key := range conversation.CurrentMembers.Scan(tx, nil) {
		if m, _ := conversation.Members.Get(tx, pb.MemberKey(key)); m.UserId != tx.Caller().User && !entity.IsAutomated(m.UserId) {
			others = append(others, m)
		}
	}
	rest = user.WithoutBlockers(tx, others)
	return rest, len(rest) < len(others)
}
