package botapi

import (
	"cmp"

	"kith.example/actors/pb"
)

var errCannotCopy = badRequest("the message can't be copied")

type forwardMessageParams struct {
	sendParams
	FromChatID chatID `json:"from_chat_id"`
	MessageID  int64  `json:"message_id"`
}

func forwardMessage(r *request, p *forwardMessageParams) (*Message, error) {
	from, original, err := r.readOriginal(p, "forward")
	if err != nil {
		return nil, err
	}
	o, err := r.prepareSend(&p.sendParams)
	if err != nil {
		return nil, err
	}
	copies, err := call[*pb.ForwardResponse](r, &pb.ForwardRequest{
		ConversationId: from.conversation, Seqs: []uint64{original.Seq}, ToConversationId: o.chat.conversation, Silent: o.silent,
	})
	if err != nil {
		return nil, r.chatError(o.chat, err)
	}
	return r.writtenMessage(o.chat, copies.Seqs[0]), nil
}

// readOriginal returns the message to forward or copy. verb names the action in the error.
func (r *request) readOriginal(p *forwardMessageParams, verb string) (chatRef, *pb.BotMessage, error) {
	if p.FromChatID == "" {
		return chatRef{}, nil, badRequest(`parameter "from_chat_id" is required`)
	}
	from, seq, err := r.resolveMessage(messageParams{ChatID: p.FromChatID, MessageID: p.MessageID})
	if err != nil {
		return from, nil, err
	}
	original, err := r.readMessage(from, seq)
	if original == nil {
		return from, nil, cmp.Or[error](err, badRequest("message to %s not found", verb))
	}
	return from, original, nil
}

type copyMessageParams struct {
	forwardMessageParams
	captionParams
}

// copyMessage sends the content of a message as the bot's own, if the bot may forward it.
func copyMessage(r *request, p *copyMessageParams) (*MessageID, error) {
	from, original, err := r.readOriginal(&p.forwardMessageParams, "copy")
	if err != nil {
		return nil, err
	}
	if _, err := call[*pb.ReadForForwardResponse](r, &pb.ReadForForwardRequest{ConversationId: from.conversation, Seqs: []uint64{original.Seq}}); err != nil {
		return nil, err
	}
	o, err := r.prepareSend(&p.sendParams)
	if err != nil {
		return nil, err
	}
	sent, err := o.sendCopy(from, original, &p.captionParams)
	switch {
	case hasReason(err, "reserved_content_type", "reserved_text_entity_type", "live_location_not_sendable"):
		return nil, errCannotCopy
	case err != nil:
		return nil, err
	}
	return &MessageID{sent.MessageID}, nil
}

func (o *outgoing) sendCopy(from chatRef, original *pb.BotMessage, p *captionParams) (*Message, error) {
	if poll := original.Poll; poll != nil {
		if poll.Quiz && poll.Solution == nil {
			return nil, errCannotCopy
		}
		return o.sendPoll(&pb.CreatePollRequest{
			Question: pollQuestion(original), Options: poll.Options, Anonymous: poll.Anonymous, Multiple: poll.Multiple, Quiz: poll.Solution,
		})
	}
	content := original.Sent.Content.CloneVT()
	if text := content.GetText(); text != nil {
		text.Preview = nil // Its image would tie the copy to the original.
	}
	if p.Caption != nil {
		caption, err := o.r.caption(p)
		if err != nil {
			return nil, err
		}
		content.SetCaption(caption)
	}
	return o.sendAttachment(attachment{content, &pb.FileSource{ConversationId: from.conversation, Seq: original.Seq}})
}
