package bots

import (
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

func readBatch(v *entity.View, req *pb.BotReadBatchRequest) (*pb.BotReadBatchResponse, error) {
	resp := &pb.BotReadBatchResponse{}
	numbers := slices.Clone(req.Users)
	for _, answer := range entity.AskAll[*pb.BotChat](v, req.Chats) {
		if answer.Err != nil && answer.Err.Code != entity.NotFound {
			return nil, answer.Err
		}
		if chat := answer.Reply; chat != nil {
			resp.Chats = append(resp.Chats, chat)
			numbers = appendUsers(v, append(numbers, chat.Peer), chat.Messages...)
		}
	}
	slices.Sort(numbers)
	var asks []*pb.BotReadUserRequest
	for _, number := range slices.Compact(numbers) {
		if number != 0 {
			asks = append(asks, &pb.BotReadUserRequest{User: number})
		}
	}
	for _, answer := range entity.AskAll[*pb.BotUser](v, asks) {
		if answer.Err != nil && answer.Err.Code != entity.NotFound {
			return nil, answer.Err
		}
		resp.Users = append(resp.Users, answer.Reply)
	}
	resp.Users = withoutNils(resp.Users)
	return resp, nil
}

// appendUsers appends the numbers of the users whom the messages refer to, and 0 for absent ones.
func appendUsers(v *entity.View, numbers []uint64, messages ...*pb.BotMessage) []uint64 {
	for _, m := range messages {
		numbers = append(numbers, m.Author)
		for _, id := range append(conversation.MentionedUsers(m.Sent), m.Sent.Forwarded.GetBy(), m.Sent.ViaBot) {
			numbers = append(numbers, entity.SubjectNumber(v.Self().Tenant, id))
		}
		if m.Replied != nil {
			numbers = appendUsers(v, numbers, m.Replied)
		}
	}
	return numbers
}

func withoutNils[T any](items []*T) []*T {
	return slices.DeleteFunc(items, func(item *T) bool { return item == nil })
}

func readChat(v *entity.View, req *pb.BotReadChatRequest) (*pb.BotChat, error) {
	me, err := conversation.RequireReader(v)
	if err != nil {
		return nil, err
	}
	info := conversation.Of(v)
	chat := &pb.BotChat{ConversationId: req.ConversationId, Type: info.Type, Role: me.Role}
	if me.Role == pb.Role_ROLE_UNSPECIFIED && conversation.IsThread(v) {
		return nil, conversation.ErrNotFound
	}
	if me.Role == pb.Role_ROLE_UNSPECIFIED {
		return chat, nil
	}
	chat.Title, chat.Username = info.Name, info.Username
	if conversation.IsChatThread(v) {
		if err := describeThread(v, chat); err != nil {
			return nil, err
		}
	}
	if info.Type == pb.Conversation_DIRECT {
		peer := conversation.Peer(v, me)
		if !conversation.HasStartedBot(v, peer) {
			return nil, conversation.ErrNotFound
		}
		chat.Peer = v.Person(peer.UserId).Number
	}
	scope := v.ReadScope(v.Caller())
	for _, seq := range req.Seqs {
		if m := readMessage(v, scope, seq); m != nil {
			m.Replied = readMessage(v, scope, m.Sent.ReplyTo)
			chat.Messages = append(chat.Messages, m)
		}
	}
	addDetails(v, chat.Messages)
	return chat, nil
}

// addDetails adds the results of polls, and verifies the phone numbers that users share as their own.
func addDetails(v *entity.View, messages []*pb.BotMessage) {
	var pending []*pb.BotMessage
	for _, m := range messages {
		for ; m != nil; m = m.Replied {
			if c := m.Sent.Content; conversation.IsPoll(c) || c.GetContact().GetPhone() != "" && m.Author != 0 {
				pending = append(pending, m)
			}
		}
	}
	entity.Each(v, pending, func(m *pb.BotMessage) *pb.BotMessage {
		if card := m.Sent.Content.GetContact(); card != nil {
			m.OwnContact = entity.SubjectNumber(v.Self().Tenant, card.UserId) == m.Author &&
				entity.AskOptional[*pb.OwnsNumberResponse](v, &pb.OwnsNumberRequest{User: m.Author, PhoneNumber: card.Phone}).GetYes()
			return m
		}
		list := entity.AskOptional[*pb.ListPollsResponse](v, &pb.ListPollsRequest{ConversationId: v.Self().ID, Seqs: []uint64{m.Seq}})
		if len(list.GetPolls()) > 0 {
			m.Poll = list.Polls[0]
		}
		return m
	})
}

// readMessage returns nil if seq is 0, or if the message is deleted or outside the scope.
func readMessage(v *entity.View, scope entity.ReadScope, seq uint64) *pb.BotMessage {
	if seq == 0 {
		return nil
	}
	e, sent, err := conversation.MessageWithin(v, seq, scope)
	if err != nil || sent.Content == nil {
		return nil
	}
	return &pb.BotMessage{Seq: seq, At: v.EventTime(e).UnixMilli(), Author: entity.SubjectNumber(v.Self().Tenant, e.By), Sent: sent}
}

func readUser(v *entity.View, req *pb.BotReadUserRequest) (*pb.BotUser, error) {
	account, _ := user.Accounts.Get(v)
	if account.GetUserId() == "" {
		return nil, user.ErrNotFound.With(req.User)
	}
	profile, _ := user.Profiles.Get(v)
	found := &pb.BotUser{Number: req.User, UserId: account.UserId, FirstName: profile.GetFirstName(), LastName: profile.GetLastName()}
	if profile.GetUsername() != "" && !user.IsMinor(v) { // Strangers never see a minor's username.
		found.Username = profile.Username
	}
	if req.WithDirect {
		found.DirectId = v.DirectNumber(account.UserId, v.Caller().User)
	}
	return found, nil
}
