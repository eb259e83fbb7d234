// Package typing sends typing indicators. It stores nothing.
package typing

import (
	"slices"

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
	entity.Query(threadAudience),
}}

var maxTypingMembers = policy.NewInt("max_typing_members", 200, policy.Setting[int]{Unit: "members", Min: 0, Max: 500,
	About: "is the size of the largest conversation that shows typing indicators. In larger conversations, someone is almost " +
		"always typing."})

func typed(tx *entity.Tx, req *pb.TypeRequest) (*pb.TypeResponse, error) {
	me, err := conversation.RequireSender(&tx.View) // With tx, a thread would store the user as a participant.
	if err != nil {
		return nil, err
	}
	if pb.Activity_name[int32(req.Activity)] == "" {
		return nil, entity.ErrFieldInvalid.With("activity", "must be ACTIVITY_UNSPECIFIED, RECORDING, UPLOADING or IDLE")
	}
	if conversation.IsGroupThread(tx) {
		return &pb.TypeResponse{}, signalInThread(tx, &pb.Typed{Activity: req.Activity})
	}
	if !showsTyping(&tx.View, me) {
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

// showsTyping reports whether other members may see that me is typing.
func showsTyping(v *entity.View, me *pb.Member) bool {
	return int(conversation.Of(v).Members) <= maxTypingMembers.Of(v) && !conversation.HidesMembers(v) &&
		!conversation.HasPerReaderVisibility(v) && !conversation.HasPendingRequest(v, me) && !conversation.Discreet(v, me)
}

// signalInThread sends a typing indicator by the rules of the thread's group. A signal to all subscribers would also
// reach blocked users and discreet members.
func signalInThread(tx *entity.Tx, signal *pb.Typed) error {
	info := conversation.Of(tx)
	audience := entity.AskOptional[*pb.ThreadAudienceResponse](tx, &pb.ThreadAudienceRequest{ConversationId: info.ParentId, Seq: info.Post})
	if len(audience.GetUsers()) == 0 {
		return nil
	}
	blocked, err := entity.Ask[*pb.BlockedUsersResponse](tx, &pb.BlockedUsersRequest{})
	if err != nil {
		return err
	}
	users := slices.DeleteFunc(slices.Clone(audience.Users), func(number uint64) bool {
		_, isBlocked := slices.BinarySearch(blocked.Users, number)
		return isBlocked
	})
	tx.SignalFromCaller(users, signal)
	return nil
}

// threadAudience runs on the group.
func threadAudience(v *entity.View, req *pb.ThreadAudienceRequest) (*pb.ThreadAudienceResponse, error) {
	me, err := conversation.RequireMember(v)
	if err != nil {
		return nil, err
	}
	resp := &pb.ThreadAudienceResponse{}
	if !showsTyping(v, me) {
		return resp, nil
	}
	for key := range conversation.CurrentMembers.Scan(v, nil) {
		m, _ := conversation.Members.Get(v, pb.MemberKey(key))
		if req.Seq >= conversation.FirstThreadRoot(m) && !conversation.Discreet(v, m) {
			resp.Users = append(resp.Users, key.User)
		}
	}
	return resp, nil
}

// blockedUsers runs on the typing user's entity.
func blockedUsers(v *entity.View, _ *pb.BlockedUsersRequest) (*pb.BlockedUsersResponse, error) {
	resp := &pb.BlockedUsersResponse{}
	for key := range user.Blocked.Scan(v, nil) {
		resp.Users = append(resp.Users, key.User)
	}
	return resp, nil
}
