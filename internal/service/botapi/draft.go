package botapi

import (
	"strings"

	"kith.example/actors/pb"
)

type sendMessageDraftParams struct {
	textParams
	ChatID  chatID `json:"chat_id"`
	DraftID int64  `json:"draft_id"`
}

// sendMessageDraft counts only toward the bot's request rate limit, because bots send many drafts per message.
// A chat shows one draft at a time, whatever its draft_id.
func sendMessageDraft(r *request, p *sendMessageDraftParams) (bool, error) {
	chat, err := r.resolveChat(p.ChatID)
	switch {
	case err != nil:
		return false, err
	case chat.peer == nil:
		return false, badRequest("drafts can be sent only to private chats")
	case p.DraftID == 0:
		return false, badRequest("draft_id must be non-zero")
	}
	req := &pb.SendBotDraftRequest{ConversationId: chat.conversation}
	if strings.TrimSpace(p.Text) != "" {
		if req.Text, err = r.formatText(p.Text, p.ParseMode, p.Entities); err != nil {
			return false, err
		}
	}
	_, err = call[*pb.SendBotDraftResponse](r, req)
	return true, r.chatError(chat, err)
}
