// Package botdrafts streams a bot's partial answer to a user. It stores nothing.
package botdrafts

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Feature implements the BotDrafts service.
var Feature = entity.Feature{Name: "botdrafts", Parts: []entity.Part{entity.Command(send)}}

func send(tx *entity.Tx, req *pb.SendBotDraftRequest) (*pb.SendBotDraftResponse, error) {
	if _, err := conversation.RequireSender(tx); err != nil {
		return nil, err
	}
	if conversation.Of(tx).Type != pb.Conversation_DIRECT {
		return nil, entity.ErrFieldInvalid.With("conversation_id", "must be a direct conversation")
	}
	if err := conversation.ValidateDraft(tx, req.Text.GetText(), req.Text.GetEntities()); err != nil {
		return nil, err
	}
	tx.Signal(&pb.BotDraftChanged{Text: req.Text, AfterSeq: tx.Head().Seq})
	return &pb.SendBotDraftResponse{}, nil
}
