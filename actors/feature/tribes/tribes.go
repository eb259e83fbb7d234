// Package tribes implements communities: conversations whose messages are posts.
package tribes

import (
	"cmp"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

// Feature is the tribes feature.
var Feature = entity.Feature{Name: "tribes", Parts: []entity.Part{
	entity.Command(create),
	entity.Query(standing),
}}

// create needs no permission: anybody may found a tribe.
func create(tx *entity.Tx, req *pb.CreateTribeRequest) (*pb.CreateTribeResponse, error) {
	if conversation.Info.Has(tx) {
		return nil, entity.Errorf(entity.Conflict, "this request_id has already created a conversation")
	}
	info := &pb.Conversation{
		Type: pb.Conversation_TRIBE, CreatedAt: tx.Now().UnixMilli(), Name: req.Name,
		Visibility: cmp.Or(req.Visibility, pb.Conversation_HIDDEN), JoinRule: pb.JoinRule_INVITED,
		Permissions: &pb.Permissions{Send: pb.Role_MEMBER, Invite: pb.Role_MEMBER, ChangeInfo: pb.Role_ADMIN, Pin: pb.Role_ADMIN},
	}
	if info.Visibility == pb.Conversation_PUBLIC {
		info.JoinRule = pb.JoinRule_OPEN
	}
	if err := conversation.Validate(tx.Policy(), info); err != nil {
		return nil, err
	}
	conversation.Info.Put(tx, info)
	_, err := conversation.Enter(tx, &pb.TribeFounded{Name: req.Name}, pb.Role_OWNER, tx.Caller().User)
	return &pb.CreateTribeResponse{ConversationId: tx.Self().ID}, err
}

func standing(v *entity.View, req *pb.TribeStandingRequest) (*pb.TribeStandingResponse, error) {
	m, here := conversation.Member(v, req.UserId)
	if !here {
		return &pb.TribeStandingResponse{}, nil
	}
	return &pb.TribeStandingResponse{Role: m.Role, Denied: conversation.Denied(v, m).List()}, nil
}
