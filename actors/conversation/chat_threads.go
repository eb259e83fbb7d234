package conversation

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A chat thread is a thread whose root is a message in a group or channel, instead of a post. It asks its chat for
// access as any thread does (see threads.go). But it accepts all content, and its subscribers receive its events.
//
// Replies in the chat's own log would need a filter in every unread count, history page and sync, and a client
// without threads would show them out of context.

// threadRights are the rights that a thread takes from its group or channel.
const threadRights Rights = 1<<pb.Right_SEND_IMAGES | 1<<pb.Right_SEND_VIDEOS | 1<<pb.Right_SEND_VOICE | 1<<pb.Right_SEND_FILES |
	1<<pb.Right_SEND_LINKS | 1<<pb.Right_REACT | 1<<pb.Right_DELETE_MESSAGES

// MaxThreadNameChars is Easemob's limit for the name of a thread.
const MaxThreadNameChars = 64

// IsChatThread reports whether the conversation is a thread of a group or channel.
func IsChatThread(v entity.Viewer) bool { return Of(v).GetParentType() != 0 }

// IsGroupThread reports whether the conversation is a thread of a group. As in the group, all readers see the same
// messages, regardless of blocks.
func IsGroupThread(v entity.Viewer) bool { return Of(v).GetParentType() == pb.Conversation_GROUP }

// MayHaveThreads reports whether any of the conversation's messages can have a thread already. It reads only the
// conversation's row, so that a chat without threads pays nothing for them.
func MayHaveThreads(v entity.Viewer) bool { return HasPosts(v) || Of(v).GetHasThreads() }

// SupportsChatThreads reports whether the conversation is an unencrypted group or a channel.
func SupportsChatThreads(v entity.Viewer) bool {
	info := Of(v)
	return info.GetType() == pb.Conversation_GROUP && !info.Encrypted || info.GetType() == pb.Conversation_CHANNEL
}

// FirstThreadRoot returns the lowest seq whose thread the current member m may read. Earlier threads could have replies
// from m's absence.
func FirstThreadRoot(m *pb.Member) uint64 {
	return max(m.Readable[len(m.Readable)-1].From, m.ThreadsFrom)
}

// ThreadRoot returns the message or placeholder at seq if m may read its thread. It runs on the group or channel.
func ThreadRoot(v *entity.View, m *pb.Member, scope entity.ReadScope, seq uint64) (*entity.Event, *pb.MessageSent, bool) {
	if !isCurrent(m) || seq < FirstThreadRoot(m) {
		return nil, nil, false
	}
	root, sent, err := MessageWithin(v, seq, scope)
	return root, sent, err == nil && (!sent.Revoked || IsPlaceholder(v, root))
}

// ChatThreadAccess returns a user's access to the thread of the message at seq. It runs on the group or channel.
func ChatThreadAccess(v *entity.View, userID string, seq uint64) *pb.PostAccessResponse {
	me, _ := Member(v, userID)
	scope := v.ReadScope(v.Person(userID))
	if entity.IsAutomated(userID) {
		if !entity.IsBot(userID) || HidesMembers(v) {
			return &pb.PostAccessResponse{}
		}
		scope.Hidden = nil // Privacy mode may hide the root from a bot, but not the commands in its thread.
	}
	root, _, ok := ThreadRoot(v, me, scope, seq)
	if !ok {
		return &pb.PostAccessResponse{}
	}
	info := Of(v)
	all := RightsOf(v, me)
	access := &pb.PostAccessResponse{
		Reads: true, Member: true, Number: me.Number, Moderates: all.Has(pb.Right_DELETE_MESSAGES), Author: root.By, Members: info.Members,
		ChatType: info.Type, AutoDeleteSeconds: info.AutoDeleteSeconds, SlowModeSeconds: uint32(SlowModeInterval(v, me) / time.Second),
		TribeId: info.ParentId,
	}
	for _, bot := range CurrentBots(v) {
		if !HidesMembers(v) && seq >= FirstThreadRoot(bot) {
			access.Bots = append(access.Bots, &pb.PostAccessResponse_Bot{UserId: bot.UserId, ReadsAll: botReadsAll(v, bot, seq)})
		}
	}
	required := pb.Right_SEND
	if info.Type == pb.Conversation_CHANNEL {
		required = pb.Right_COMMENT
		access.Closed = !info.Comments
	}
	if !all.Has(required) {
		access.CommentError = entity.Public(RequireRight(v, me, required)).Proto()
	}
	rights := all & threadRights
	// A channel's readers see different comments, and a bot would not be told of the votes.
	if info.Type == pb.Conversation_GROUP && !entity.IsBot(userID) {
		rights |= all & NewRights(pb.Right_SEND_POLLS)
	}
	if RequireCommenter(access) == nil {
		rights |= NewRights(pb.Right_SEND)
	}
	access.Rights = rights.List()
	return access
}

// ThreadBot returns the bot with the given ID if it can read the thread that access describes, or else nil.
func ThreadBot(access *pb.PostAccessResponse, botID string) *pb.PostAccessResponse_Bot {
	for _, bot := range access.GetBots() {
		if bot.UserId == botID {
			return bot
		}
	}
	return nil
}

// botSeesReply implements privacy mode in a thread. All replies to a bot's own root count as replies to the bot.
func botSeesReply(v entity.Viewer, botID string, access *pb.PostAccessResponse, e *entity.Event) bool {
	bot := ThreadBot(access, botID)
	return bot != nil && botSeesMessage(v, botID, bot.ReadsAll || access.Author == botID, e.By, e.Body.(*pb.MessageSent))
}

// notifyBotsOfReplies is NotifyBotsOfMessages for a thread.
func notifyBotsOfReplies(tx *entity.Tx, seqs []uint64) {
	access := ParentPostAccess(tx, tx.Caller().User)
	for _, bot := range access.GetBots() {
		var updates []*pb.BotUpdate
		for _, seq := range seqs {
			if e := tx.Event(seq); botSeesReply(tx, bot.UserId, access, e) {
				sent := e.Body.(*pb.MessageSent)
				updates = appendMessageUpdates(updates, messageUpdateKind(tx, sent), seq, sent)
			}
		}
		NotifyBot(tx, tx.Person(bot.UserId).Number, updates...)
	}
}
