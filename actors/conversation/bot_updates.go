package conversation

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// NotifyBot adds updates about this conversation to a bot's queue, with one tell.
func NotifyBot(tx *entity.Tx, bot uint64, updates ...*pb.BotUpdate) {
	if len(updates) == 0 {
		return
	}
	for _, u := range updates {
		u.ConversationId = tx.Self().ID
	}
	tx.Tell(entity.Ref{Tenant: tx.Self().Tenant, Kind: pb.Kind_USER, ID: bot}, &pb.EnqueueBotUpdatesRequest{Updates: updates})
}

// NotifyBotsOfMessages queues the caller's new or edited messages for each bot that can see them. Messages
// from bots cause no updates, so that two bots cannot answer each other forever.
func NotifyBotsOfMessages(tx *entity.Tx, seqs ...uint64) {
	info := Of(tx)
	if len(info.GetBots()) == 0 && info.GetParentType() == 0 || entity.IsBot(tx.Caller().User) {
		return
	}
	if IsChatThread(tx) {
		notifyBotsOfReplies(tx, seqs)
		return
	}
	messages := make([]*entity.Event, len(seqs))
	for i, seq := range seqs {
		messages[i] = tx.Event(seq)
	}
	for i, bot := range CurrentBots(tx) {
		var updates []*pb.BotUpdate
		for _, e := range messages {
			sent := e.Body.(*pb.MessageSent)
			if (entity.ReadScope{Intervals: bot.Readable}).Covers(e.Seq) && botSees(tx, bot, e.Seq, e.By, sent) {
				updates = appendMessageUpdates(updates, messageUpdateKind(tx, sent), e.Seq, sent)
			}
		}
		NotifyBot(tx, Of(tx).Bots[i], updates...)
	}
}

func messageUpdateKind(v entity.Viewer, sent *pb.MessageSent) pb.BotUpdate_Kind {
	switch inChannel, edited := Of(v).Type == pb.Conversation_CHANNEL, sent.Edited != 0; {
	case inChannel && edited:
		return pb.BotUpdate_EDITED_CHANNEL_POST
	case inChannel:
		return pb.BotUpdate_CHANNEL_POST
	case edited:
		return pb.BotUpdate_EDITED_MESSAGE
	}
	return pb.BotUpdate_MESSAGE
}

func appendMessageUpdates(updates []*pb.BotUpdate, kind pb.BotUpdate_Kind, seq uint64, sent *pb.MessageSent) []*pb.BotUpdate {
	for item := range max(1, len(sent.Content.GetAlbum().GetItems())) {
		updates = append(updates, &pb.BotUpdate{Kind: kind, Seq: seq, Item: uint32(item)})
	}
	return updates
}

// notifyBotsOfMembers tells the bots of a group that users have joined or left. seq is the event that says
// so, or 0 if there is none. Like other members, only a bot that moderates is told about those who are in minors.
func notifyBotsOfMembers(tx *entity.Tx, kind pb.BotUpdate_Kind, seq uint64, users, minors []string) {
	if HidesMembers(tx) {
		return
	}
	for _, bot := range Of(tx).Bots {
		m, _ := Members.Get(tx, pb.MemberKey{User: bot})
		var members []uint64
		for _, id := range users {
			if !slices.Contains(minors, id) || !HidesMinorsFrom(tx, m) {
				members = append(members, tx.Person(id).Number)
			}
		}
		if len(members) > 0 {
			NotifyBot(tx, bot, &pb.BotUpdate{Kind: kind, Seq: seq, User: callerNumber(tx), Members: members})
		}
	}
}

// notifyBotOfRole tells a bot that its role in a group or channel is about to change to that in m.
func notifyBotOfRole(tx *entity.Tx, key pb.MemberKey, m *pb.Member) {
	old, _ := Members.Get(tx, key)
	if old.GetRole() == m.Role || Of(tx).Type == pb.Conversation_DIRECT {
		return
	}
	status := botStatus(m.Role)
	if Bans.Has(tx, pb.BanKey(key)) {
		status = pb.BotUpdate_KICKED
	}
	notifyBotOfStatus(tx, key.User, botStatus(old.GetRole()), status)
}

// notifyBotOfSide tells the bot of a direct conversation that user, whose side is about to change, blocks or
// unblocks it.
func notifyBotOfSide(tx *entity.Tx, user *pb.Member, side pb.Side) {
	switch bots := Of(tx).Bots; {
	case len(bots) == 0 || !HasStartedBot(tx, user):
	case isCurrent(user) && side == pb.Side_CLOSED:
		notifyBotOfStatus(tx, bots[0], pb.BotUpdate_MEMBER, pb.BotUpdate_KICKED)
	case !isCurrent(user) && side != pb.Side_CLOSED:
		notifyBotOfStatus(tx, bots[0], pb.BotUpdate_KICKED, pb.BotUpdate_MEMBER)
	}
}

func notifyBotOfStatus(tx *entity.Tx, bot uint64, from, to pb.BotUpdate_Status) {
	NotifyBot(tx, bot, &pb.BotUpdate{Kind: pb.BotUpdate_MY_CHAT_MEMBER, User: callerNumber(tx), OldStatus: from, NewStatus: to})
}

func botStatus(role pb.Role) pb.BotUpdate_Status {
	switch role {
	case pb.Role_ROLE_UNSPECIFIED:
		return pb.BotUpdate_LEFT
	case pb.Role_MEMBER:
		return pb.BotUpdate_MEMBER
	}
	return pb.BotUpdate_ADMINISTRATOR
}

// callerNumber returns the caller's user number, or 0 if the caller is not a member, such as the tenant or staff.
func callerNumber(v entity.Viewer) uint64 {
	if !Members.Has(v, pb.MemberKey{User: v.Caller().Number}) {
		return 0
	}
	return v.Caller().Number
}
