package botapi

import (
	"strconv"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A chatID is a parameter that names a chat: a user's number, a negated conversation ID, or the @username
// of a public group or channel.
type chatID string

// A chatRef is a resolved chatID. The conversation need not exist, and the bot need not be a member.
type chatRef struct {
	conversation uint64
	peer         *pb.BotUser // nil unless the chat is private
	group, root  uint64      // set if the conversation is a thread
}

func (r *request) resolveChat(id chatID) (chatRef, error) {
	text := strings.TrimSpace(string(id))
	if text == "" {
		return chatRef{}, badRequest("chat_id is empty")
	}
	if username, ok := strings.CutPrefix(text, "@"); ok {
		found, err := call[*pb.FindNameResponse](r, &pb.FindNameRequest{Username: username})
		if err != nil && entity.Public(err).Code.Temporary() {
			return chatRef{}, err
		}
		if found.GetConversationId() == 0 {
			return chatRef{}, errChatNotFound
		}
		return chatRef{conversation: found.ConversationId}, nil
	}
	number, err := strconv.ParseInt(text, 10, 64)
	switch {
	case err == nil && isEntityNumber(-number):
		return chatRef{conversation: uint64(-number)}, nil
	case err != nil || !isEntityNumber(number):
		return chatRef{}, errChatNotFound
	}
	peer, err := call[*pb.BotUser](r, &pb.BotReadUserRequest{User: uint64(number), WithDirect: true})
	switch {
	case isNotFound(err):
		return chatRef{}, errChatNotFound
	case entity.IsBot(peer.GetUserId()):
		return chatRef{}, forbidden("bots can't send messages to bots")
	}
	return chatRef{conversation: peer.GetDirectId(), peer: peer}, err
}

// resolveUser returns the user with an ID of the Bot API, or errUserNotFound.
func (r *request) resolveUser(id int64) (*pb.BotUser, error) {
	if !isEntityNumber(id) {
		return nil, errUserNotFound
	}
	u, err := call[*pb.BotUser](r, &pb.BotReadUserRequest{User: uint64(id)})
	if isNotFound(err) {
		return nil, errUserNotFound
	}
	return u, err
}

func isEntityNumber(n int64) bool { return n > 0 && n < 1<<entity.NumberBits }

// chatError replaces "chat not found" with 403 if the bot is a former member of the chat. It returns other
// errors, and nil, unchanged.
func (r *request) chatError(chat chatRef, err error) error {
	if hasReason(err, "thread_not_found") {
		return errThreadNotFound
	}
	if chat.peer != nil || !hasReason(err, "conversation_not_found") {
		return err
	}
	former, readErr := call[*pb.BotChat](r, &pb.BotReadChatRequest{ConversationId: chat.conversation})
	if readErr != nil {
		return err
	}
	return forbidden("bot is not a member of the %s chat", chatType(former))
}

// messageParams are the parameters that name a message.
type messageParams struct {
	ChatID    chatID `json:"chat_id"`
	MessageID int64  `json:"message_id"`
}

// resolveMessage returns the chat and seq of a message, which need not exist.
func (r *request) resolveMessage(p messageParams) (chatRef, uint64, error) {
	if p.MessageID <= 0 {
		return chatRef{}, 0, badRequest("message identifier is not specified")
	}
	chat, err := r.resolveChat(p.ChatID)
	if err != nil {
		return chat, 0, err
	}
	return r.locateMessage(chat, p.MessageID)
}
