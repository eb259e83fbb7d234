package botapi

import (
	"cmp"

	"kith.example/actors/conversation"
	"kith.example/actors/pb"
)

// memberParams are the parameters that name a user in a chat.
type memberParams struct {
	ChatID chatID `json:"chat_id"`
	UserID int64  `json:"user_id"`
}

func getChatMember(r *request, p *memberParams) (ChatMember, error) {
	chat, err := r.joinedChat(p.ChatID)
	if err != nil {
		return nil, err
	}
	user, err := r.resolveUser(p.UserID)
	if err != nil {
		return nil, err
	}
	status, err := r.memberStatus(chat, user.Number)
	if err != nil {
		return nil, err
	}
	if status == nil { // A bot must not learn the names of strangers from their IDs.
		status = &pb.MemberStatus{}
		user = &pb.BotUser{Number: user.Number, UserId: user.UserId}
	}
	return renderMember(chat, renderUser(user), status), nil
}

// memberStatus returns nil if the user has no connection to the chat that the bot may know of.
func (r *request) memberStatus(chat *pb.BotChat, user uint64) (*pb.MemberStatus, error) {
	if chat.Type == pb.Conversation_DIRECT {
		if user != chat.Peer && user != r.bot.caller.Number {
			return nil, errMemberNotFound
		}
		return &pb.MemberStatus{Role: pb.Role_MEMBER}, nil
	}
	found, err := call[*pb.MemberStatusesResponse](r, &pb.MemberStatusesRequest{ConversationId: chat.ConversationId, User: user})
	if found.GetHidden() {
		return nil, badRequest("member list is inaccessible")
	}
	if len(found.GetStatuses()) == 0 {
		return nil, err
	}
	return found.Statuses[0], nil
}

type administratorsParams struct {
	ChatID     chatID `json:"chat_id"`
	ReturnBots bool   `json:"return_bots"`
}

func getChatAdministrators(r *request, p *administratorsParams) ([]ChatMember, error) {
	chat, err := r.joinedChat(p.ChatID)
	if err != nil {
		return nil, err
	}
	if chat.Type == pb.Conversation_DIRECT {
		return nil, badRequest("there are no administrators in the private chat")
	}
	found, err := call[*pb.MemberStatusesResponse](r, &pb.MemberStatusesRequest{ConversationId: chat.ConversationId})
	if err != nil {
		return nil, err
	}
	batch := &pb.BotReadBatchRequest{}
	for _, status := range found.Statuses {
		batch.Users = append(batch.Users, status.User)
	}
	v, err := r.read(batch)
	if err != nil {
		return nil, err
	}
	admins := []ChatMember{}
	for _, status := range found.Statuses {
		user := v.user(status.User)
		if user != nil && isAdministrator(status) && (!user.IsBot || p.ReturnBots || status.User == r.bot.caller.Number) {
			admins = append(admins, renderMember(chat, user, status))
		}
	}
	return admins, nil
}

func getChatMemberCount(r *request, p *chatParams) (uint32, error) {
	chat, err := r.joinedChat(p.ChatID)
	if err != nil {
		return 0, err
	}
	if chat.Type == pb.Conversation_DIRECT {
		return 2, nil
	}
	group, err := call[*pb.GetGroupResponse](r, &pb.GetGroupRequest{ConversationId: chat.ConversationId})
	return group.GetMembers(), err
}

// isAdministrator reports whether a member has any moderator right, by rank or through a custom role.
func isAdministrator(s *pb.MemberStatus) bool {
	return conversation.NewRights(s.Rights...)&conversation.ModeratorRights != 0
}

func renderMember(chat *pb.BotChat, user *User, s *pb.MemberStatus) ChatMember {
	isMember := s.Role != pb.Role_ROLE_UNSPECIFIED
	switch {
	case s.Role == pb.Role_OWNER:
		return ChatMemberOwner{memberBase: memberBase{Status: "creator", User: user, CustomTitle: s.Title}}
	case isAdministrator(s):
		has := conversation.NewRights(s.Rights...).Has
		return ChatMemberAdministrator{
			memberBase:    memberBase{Status: "administrator", User: user, CustomTitle: s.Title},
			CanManageChat: true, CanDeleteMessages: has(pb.Right_DELETE_MESSAGES), CanRestrictMembers: has(pb.Right_RESTRICT) && has(pb.Right_BAN),
			CanChangeInfo: has(pb.Right_CHANGE_INFO), CanInviteUsers: has(pb.Right_INVITE), CanPinMessages: has(pb.Right_PIN),
			CanPostMessages: chat.Type == pb.Conversation_CHANNEL && has(pb.Right_SEND),
		}
	case s.Banned:
		return ChatMemberBanned{memberBase{Status: "kicked", User: user}, s.BannedUntil / 1000}
	case s.Restriction != nil:
		permissions := renderPermissions(^conversation.NewRights(s.Restriction.Denies...))
		return ChatMemberRestricted{memberBase{Status: "restricted", User: user, Tag: s.Title}, permissions, isMember, s.Restriction.Until / 1000}
	case isMember:
		return memberBase{Status: "member", User: user, Tag: s.Title}
	}
	return memberBase{Status: "left", User: user}
}

// queuedStatuses expands the statuses in the update queue, which stores neither rights nor expiry times.
var queuedStatuses = map[pb.BotUpdate_Status]*pb.MemberStatus{
	pb.BotUpdate_LEFT:          {},
	pb.BotUpdate_MEMBER:        {Role: pb.Role_MEMBER},
	pb.BotUpdate_ADMINISTRATOR: {Role: pb.Role_ADMIN, Rights: conversation.RankRights(nil, pb.Role_ADMIN).List()},
	pb.BotUpdate_KICKED:        {Banned: true},
}

func renderMyChatMember(v *view, u *pb.BotUpdate) (*Update, error) {
	chat := v.chat(u.ConversationId)
	me := v.r.bot.user()
	if chat == nil {
		return nil, nil
	}
	return &Update{MyChatMember: &ChatMemberUpdated{
		Chat: chat, From: cmp.Or(v.user(u.User), anonymousSender), Date: u.At / 1000,
		OldChatMember: renderMember(v.chats[u.ConversationId], me, queuedStatuses[u.OldStatus]),
		NewChatMember: renderMember(v.chats[u.ConversationId], me, queuedStatuses[u.NewStatus]),
	}}, nil
}
