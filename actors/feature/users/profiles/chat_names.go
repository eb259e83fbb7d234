package profiles

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Public groups and channels share the namespace of usernames. These handlers run on the username's entity.

func checkChatName(v *entity.View, req *pb.CheckChatNameRequest) (*pb.CheckChatNameResponse, error) {
	if err := validateNewName(v, req.Username); err != nil {
		return nil, err
	}
	if !isAvailable(v, &pb.NameOwner{ConversationId: req.ConversationId}) {
		return nil, errUsernameTaken.With(req.Username)
	}
	return &pb.CheckChatNameResponse{}, nil
}

func claimChatName(tx *entity.Tx, req *pb.ClaimChatNameRequest) (*pb.ClaimChatNameResponse, error) {
	chat := &pb.NameOwner{ConversationId: req.ConversationId}
	if req.Release {
		giveUp(tx, chat)
	} else if !take(tx, chat) {
		tx.Tell(entity.Conversation(tx.Self().Tenant, req.ConversationId), &pb.GroupUsernameLostRequest{Username: req.Username})
	}
	return &pb.ClaimChatNameResponse{}, nil
}
