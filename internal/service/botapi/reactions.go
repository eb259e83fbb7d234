package botapi

import "kith.example/actors/pb"

var errReactionInvalid = badRequest("REACTION_INVALID")

type setMessageReactionParams struct {
	messageParams
	Reaction []struct {
		Type  string `json:"type"`
		Emoji string `json:"emoji"`
	} `json:"reaction"`
}

func setMessageReaction(r *request, p *setMessageReactionParams) (bool, error) {
	chat, seq, err := r.resolveMessage(p.messageParams)
	if err != nil {
		return false, err
	}
	req := &pb.ReactRequest{ConversationId: chat.conversation, Seq: seq}
	for _, reaction := range p.Reaction {
		if reaction.Type != "emoji" {
			return false, errReactionInvalid
		}
		req.Emoji = append(req.Emoji, reaction.Emoji)
	}
	if err := r.takeEdit(chat); err != nil {
		return false, err
	}
	_, err = call[*pb.ReactResponse](r, req)
	if isMessageMissing(err) {
		return false, badRequest("message to react not found")
	}
	return true, r.chatError(chat, err)
}
