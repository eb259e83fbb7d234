package botapi

import (
	"strings"

	"kith.example/actors/pb"
)

type sendMessageDraftParams struct {
	textParams
	ChatID          chatID `json:"chat_id"`
	MessageThreadID int64  `json:"message_thread_id"`
	DraftID         int64  `json:"draft_id"`
	CanStop         bool   `json:"can_stop"`
}

// MessageGenerationStopped tells a bot that a user has stopped its draft.
type MessageGenerationStopped struct {
	Chat            *Chat `json:"chat"`
	MessageThreadID int64 `json:"message_thread_id,omitempty"`
	DraftID         int64 `json:"draft_id"`
}

// sendMessageDraft does not count toward the limits for messages, because bots send many drafts per message.
// Unlike Telegram, Kith also accepts drafts in groups and channels.
func sendMessageDraft(r *request, p *sendMessageDraftParams) (bool, error) {
	chat, err := r.resolveChat(p.ChatID)
	if err == nil && p.MessageThreadID != 0 && chat.peer == nil {
		chat, err = r.openThread(chat, p.MessageThreadID)
	}
	switch {
	case err != nil:
		return false, err
	case p.DraftID == 0:
		return false, badRequest("draft_id must be non-zero")
	case chat.peer == nil && !r.takeGroupDraft(chat): // The next draft or the message has the whole text.
		return true, nil
	}
	req := &pb.SendBotDraftRequest{ConversationId: chat.conversation, DraftId: p.DraftID, CanStop: p.CanStop}
	if strings.TrimSpace(p.Text) != "" {
		if req.Text, err = r.formatText(p.Text, p.ParseMode, p.Entities); err != nil {
			return false, err
		}
	}
	_, err = call[*pb.SendBotDraftResponse](r, req)
	return true, r.chatError(chat, err)
}

func renderStoppedDraft(v *view, u *pb.BotUpdate) (*Update, error) {
	chat := v.chat(u.ConversationId)
	if chat == nil {
		return nil, nil
	}
	stopped := &MessageGenerationStopped{Chat: chat, MessageThreadID: int64(v.chats[u.ConversationId].Root), DraftID: u.DraftId}
	return &Update{StoppedMessageGeneration: stopped}, nil
}
