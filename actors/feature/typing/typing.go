// Package typing sends typing indicators. It stores nothing.
package typing

import (
	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

// Feature is typing.
var Feature = entity.Feature{Name: "typing", Parts: []entity.Part{
	entity.Command(typed),
	entity.Query(blockedUsers),
}}

var maxTypingMembers = policy.NewInt("max_typing_members", 200, policy.Setting[int]{Unit: "members", Min: 0, Max: 500,
	About: "bounds the members of a conversation in which others see who is typing. 200: in larger ones, somebody always is."})

// typed sends no signal in a conversation with many members, because somebody is always typing
// there. It refuses people who may not send messages.
func typed(tx *entity.Tx, req *pb.TypeRequest) (*pb.TypeResponse, error) {
	me, err := conversation.RequireSender(tx)
	if err != nil {
		return nil, err
	}
	if pb.Activity_name[int32(req.Activity)] == "" {
		return nil, entity.Errorf(entity.Invalid, "there is no activity %d", req.Activity)
	}
	if int(conversation.Of(tx).Members) > maxTypingMembers.Of(tx) || conversation.HidesMembers(tx) || conversation.HasPerReaderVisibility(tx) ||
		conversation.HasPendingRequest(tx, me) || conversation.Discreet(tx, me) {
		return &pb.TypeResponse{}, nil
	}
	var blocked *pb.BlockedUsersResponse
	if conversation.Of(tx).Type != pb.Conversation_DIRECT { // There, whoever has blocked cannot type.
		if blocked, err = entity.Ask[*pb.BlockedUsersResponse](tx, &pb.BlockedUsersRequest{}); err != nil {
			return nil, err
		}
	}
	conversation.SignalNonDiscreet(tx, &pb.Typed{Activity: req.Activity}, blocked.GetUsers())
	return &pb.TypeResponse{}, nil
}

// blockedUsers runs on the person who types.
func blockedUsers(v *entity.View, _ *pb.BlockedUsersRequest) (*pb.BlockedUsersResponse, error) {
	resp := &pb.BlockedUsersResponse{}
	for key := range user.Blocked.Scan(v, nil) {
		resp.Users = append(resp.Users, key.User)
	}
	return resp, nil
}
