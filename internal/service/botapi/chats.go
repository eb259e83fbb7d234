package botapi

import (
	"kith.example/actors/conversation"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

type chatParams struct {
	ChatID chatID `json:"chat_id"`
}

func getChat(r *request, p *chatParams) (*ChatFullInfo, error) {
	chat, err := r.joinedChat(p.ChatID)
	if err != nil {
		return nil, err
	}
	id := chat.ConversationId
	pinned, err := r.latestPin(id)
	if err != nil {
		return nil, err
	}
	v, err := r.readChat(id, pinned)
	if err != nil {
		return nil, err
	}
	info := &ChatFullInfo{
		Chat: v.chat(id), PinnedMessage: v.message(id, pinned, 0),
		MaxReactionCount: policy.KeyOf("max_reactions_by_message").Value(r.bot.policy).(int),
	}
	if info.Chat == nil {
		return nil, errChatNotFound
	}
	if chat.Type == pb.Conversation_DIRECT {
		return info, nil
	}
	group, err := call[*pb.GetGroupResponse](r, &pb.GetGroupRequest{ConversationId: id})
	if err != nil {
		return nil, err
	}
	info.Description = group.Announcement
	info.SlowModeDelay = group.SlowModeSeconds
	info.JoinByRequest = group.JoinRule == pb.JoinRule_BY_REQUEST
	info.HasVisibleHistory = !group.HistoryHidden
	if chat.Type == pb.Conversation_GROUP {
		info.Permissions = renderPermissions(conversation.RankRights(group.Permissions, pb.Role_MEMBER))
	}
	return info, nil
}

func leaveChat(r *request, p *chatParams) (bool, error) {
	chat, err := r.joinedGroup(p.ChatID)
	if err != nil {
		return false, err
	}
	_, err = call[*pb.LeaveResponse](r, &pb.LeaveRequest{ConversationId: chat.ConversationId})
	return true, err
}

func pinChatMessage(r *request, p *messageParams) (bool, error) {
	chat, seq, err := r.resolveMessage(*p)
	if err != nil {
		return false, err
	}
	_, err = call[*pb.PinResponse](r, &pb.PinRequest{ConversationId: chat.conversation, Seq: seq})
	if isMessageMissing(err) {
		return false, badRequest("message to pin not found")
	}
	return true, rightsError(r.chatError(chat, err), pinAction)
}

func unpinChatMessage(r *request, p *messageParams) (bool, error) {
	chat, err := r.joinedChat(p.ChatID)
	if err != nil {
		return false, err
	}
	seq := uint64(p.MessageID)
	if p.MessageID <= 0 {
		if seq, err = r.latestPin(chat.ConversationId); err != nil {
			return false, err
		}
	}
	if seq == 0 { // Pins.Unpin would unpin all messages.
		return false, badRequest("message to unpin not found")
	}
	_, err = call[*pb.UnpinResponse](r, &pb.UnpinRequest{ConversationId: chat.ConversationId, Seq: seq})
	return true, rightsError(err, pinAction)
}

// latestPin returns the seq of the newest pinned message that the bot can see, or 0.
func (r *request) latestPin(conversation uint64) (uint64, error) {
	list, err := call[*pb.ListPinsResponse](r, &pb.ListPinsRequest{ConversationId: conversation})
	if err != nil || len(list.Pins) == 0 {
		return 0, err
	}
	return list.Pins[0].Message.Seq, nil
}

// joinedChat returns a chat of which the bot is a member.
func (r *request) joinedChat(id chatID) (*pb.BotChat, error) {
	ref, err := r.resolveChat(id)
	if err != nil {
		return nil, err
	}
	chat, err := call[*pb.BotChat](r, &pb.BotReadChatRequest{ConversationId: ref.conversation})
	if err == nil && chat.Role == pb.Role_ROLE_UNSPECIFIED {
		return nil, r.chatError(ref, conversation.ErrNotFound)
	}
	return chat, err
}

// joinedGroup is like joinedChat, but accepts only groups and channels.
func (r *request) joinedGroup(id chatID) (*pb.BotChat, error) {
	chat, err := r.joinedChat(id)
	if chat.GetType() == pb.Conversation_DIRECT {
		return nil, badRequest("method is available for supergroup and channel chats only")
	}
	return chat, err
}

// The actions that Telegram's errors name in "not enough rights to ...".
const (
	pinAction      = "manage pinned messages in the chat"
	restrictAction = "restrict/unrestrict chat member"
	inviteAction   = "manage chat invite link"
	approveAction  = "manage chat join requests"
)

// rightsError gives Telegram's text to an error about a missing right. It returns other errors, and nil,
// unchanged.
func rightsError(err error, action string) error {
	if err != nil && lacksRight(err) {
		return badRequest("not enough rights to %s", action)
	}
	return err
}
