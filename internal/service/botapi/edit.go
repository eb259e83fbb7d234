package botapi

import (
	"cmp"

	"kith.example/actors/pb"
)

var errEditNotFound = badRequest("message to edit not found")

// editParams are the parameters that all methods that edit a message share.
type editParams struct {
	messageParams
	InlineMessageID string       `json:"inline_message_id"`
	ReplyMarkup     *replyMarkup `json:"reply_markup"`
}

// edit replaces a message's keyboard, and its content with the result of change. If change is nil, the
// content stays. change must not modify old.
func (r *request) edit(p *editParams, change func(old *pb.Content) (*pb.Content, error)) (any, error) {
	markup, err := p.ReplyMarkup.nativeInline()
	if err != nil {
		return nil, err
	}
	if p.InlineMessageID != "" {
		return r.editInline(p.InlineMessageID, markup, change)
	}
	chat, seq, err := r.resolveMessage(p.messageParams)
	if err != nil {
		return nil, err
	}
	if err := r.takeEdit(chat); err != nil {
		return nil, err
	}
	req := &pb.EditRequest{ConversationId: chat.conversation, Seq: seq, Markup: markup}
	if change != nil {
		old, err := r.readMessage(chat, seq)
		if old == nil {
			return nil, cmp.Or[error](err, errEditNotFound)
		}
		if req.Content, err = change(old.Sent.GetContent()); err != nil {
			return nil, err
		}
	}
	edited, err := call[*pb.EditResponse](r, req)
	switch {
	case isMessageMissing(err):
		return nil, errEditNotFound
	case err != nil:
		return nil, r.chatError(chat, err)
	case edited.Seq == 0:
		return nil, errNotModified
	}
	return r.writtenMessage(chat, seq), nil
}

type editMessageTextParams struct {
	editParams
	textParams
}

func editMessageText(r *request, p *editMessageTextParams) (any, error) {
	return r.edit(&p.editParams, func(old *pb.Content) (*pb.Content, error) {
		if old.GetText() == nil {
			return nil, badRequest("there is no text in the message to edit")
		}
		return r.textContent(&p.textParams)
	})
}

func editMessageReplyMarkup(r *request, p *editParams) (any, error) { return r.edit(p, nil) }

func deleteMessage(r *request, p *messageParams) (bool, error) {
	chat, seq, err := r.resolveMessage(*p)
	if err != nil || isMemberMessage(p.MessageID) {
		return true, err
	}
	revoked, err := call[*pb.RevokeResponse](r, &pb.RevokeRequest{ConversationId: chat.conversation, Seq: seq})
	if isMessageMissing(err) || err == nil && revoked.Seq == 0 {
		return false, badRequest("message to delete not found")
	}
	return true, r.chatError(chat, err)
}
