// Package typing sends typing indicators. It stores nothing.
package typing

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature implements the Typing service.
var Feature = entity.Feature{Name: "typing", Parts: []entity.Part{
	entity.Command(typed),
	entity.Query(blockedUsers),
}}

var maxTypingMembers = policy.NewInt("max_typing_members", 200, policy.Setting[int]{Unit: "members", Min: 0, Max: 500,
	About: "is the size of the largest conversation that shows typing indicators. In larger conversations, someone is almost " +
		"always typing."})

func typed(tx *entity.Tx, req *pb.TypeRequest) (*pb.TypeResponse, error) {
	me, err := conversation.RequireSender(tx)
	if err != nil {
		return nil, err
	}
	if pb.Activity_name[int32(req.Activity)] == "" {
		return nil, entity.ErrFieldInvalid.With("activity", "must be ACTIVITY_UNSPECIFIED, RECORDING, UPLOADING or IDLE")
	}
	if int(conversation.Of(tx).Members) > maxTypingMembers.Of(tx) || conversation.HidesMembers(tx) || conversation.HasPerReaderVisibility(tx) ||
		conversation.HasPendingRequest(tx, me) || conversation.Discreet(tx, me) {
		return &pb.TypeResponse{}, nil
	}
	var blocked *pb.BlockedUsersResponse
	if conversation.Of(tx).Type != pb.Conversation_DIRECT { // In a direct conversation, RequireSender already rejects a blocker.
		if blocked, err = entity.Ask[*pb.BlockedUsersResponse](tx, &pb.BlockedUsersRequest{}); err != nil {
			return nil, err
		}
	}
	conversation.SignalNonDiscreet(tx, &pb.Typed{Activity: req.Activity}, blocked.GetUsers())
	return &pb.TypeResponse{}, nil
}

// blockedUsers runs on the typing user's entity.
func blockedUsers(v *entity.View, _ *pb.BlockedUsersRequest) (*pb.BlockedUsersResponse, error) {
	resp := &pb.BlockedUsersResponse{}
	for key := range user.Blocked.Scan(v, nil) {
		resp.Users = append(resp.Users, key.User)
	}
	return resp, nil
}
