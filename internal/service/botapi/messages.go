package botapi

import (
	"strings"

	"kith.example/actors/pb"
)

// textParams are the parameters of a formatted text.
type textParams struct {
	Text      string          `json:"text"`
	ParseMode string          `json:"parse_mode"`
	Entities  []MessageEntity `json:"entities"`
}

func (r *request) textContent(p *textParams) (*pb.Content, error) {
	text, err := r.formatText(p.Text, p.ParseMode, p.Entities)
	if err != nil {
		return nil, err
	}
	if text.Text == "" {
		return nil, errTextEmpty
	}
	return &pb.Content{Type: &pb.Content_Text{Text: text}}, nil
}

type sendMessageParams struct {
	sendParams
	textParams
}

func sendMessage(r *request, p *sendMessageParams) (*Message, error) {
	content, err := r.textContent(&p.textParams)
	if err != nil {
		return nil, err
	}
	o, err := r.prepareSend(&p.sendParams)
	if err != nil {
		return nil, err
	}
	return o.send(content)
}

// activities maps each chat action to the closest typing indicator.
var activities = map[string]pb.Activity{
	"typing":            pb.Activity_ACTIVITY_UNSPECIFIED,
	"choose_sticker":    pb.Activity_ACTIVITY_UNSPECIFIED,
	"find_location":     pb.Activity_ACTIVITY_UNSPECIFIED,
	"record_audio":      pb.Activity_RECORDING,
	"record_voice":      pb.Activity_RECORDING,
	"record_video":      pb.Activity_RECORDING,
	"record_video_note": pb.Activity_RECORDING,
	"upload_audio":      pb.Activity_UPLOADING,
	"upload_document":   pb.Activity_UPLOADING,
	"upload_photo":      pb.Activity_UPLOADING,
	"upload_video":      pb.Activity_UPLOADING,
	"upload_video_note": pb.Activity_UPLOADING,
	"upload_voice":      pb.Activity_UPLOADING,
	"cancel":            pb.Activity_IDLE,
}

type sendChatActionParams struct {
	ChatID chatID `json:"chat_id"`
	Action string `json:"action"`
}

func sendChatAction(r *request, p *sendChatActionParams) (bool, error) {
	activity, ok := activities[strings.ToLower(p.Action)]
	if !ok {
		return false, badRequest("wrong parameter action in request")
	}
	chat, err := r.resolveChat(p.ChatID)
	if err != nil {
		return false, err
	}
	_, err = call[*pb.TypeResponse](r, &pb.TypeRequest{ConversationId: chat.conversation, Activity: activity})
	return true, r.chatError(chat, err)
}
