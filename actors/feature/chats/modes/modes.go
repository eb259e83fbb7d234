// Package modes implements two per-conversation privacy settings: discreet mode, which hides a
// member's read receipts and typing, and protection against forwarding. The receipts, typing and
// messages features enforce them.
//
// Both settings are stored in the conversation, so that they apply as soon as they are acknowledged. A setting sent
// from the user's entity would arrive later.
package modes

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Feature implements the Modes service.
var Feature = entity.Feature{Name: "modes", Parts: []entity.Part{
	entity.Command(setDiscreet),
	entity.Command(syncDiscreet),
	entity.Command(setProtected),
}}

// setDiscreet stores the setting in the caller's read marker. Other members cannot observe the write,
// because changes to a discreet marker are hidden.
func setDiscreet(tx *entity.Tx, req *pb.SetDiscreetRequest) (*pb.SetDiscreetResponse, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	if conversation.SetDiscreet(tx, me, req.On) {
		tx.Tell(tx.Caller().Ref(), &pb.SyncDiscreetRequest{ConversationId: tx.Self().ID})
	}
	return &pb.SetDiscreetResponse{}, nil
}

func syncDiscreet(tx *entity.Tx, req *pb.SyncDiscreetRequest) (*pb.SyncDiscreetResponse, error) {
	tx.Emit(&pb.DialogChanged{ConversationId: req.ConversationId})
	return &pb.SyncDiscreetResponse{}, nil
}

func setProtected(tx *entity.Tx, req *pb.SetProtectedRequest) (*pb.SetProtectedResponse, error) {
	me, err := conversation.RequireMemberOrBlocker(tx)
	if err != nil {
		return nil, err
	}
	info := conversation.Info.Edit(tx)
	before := len(info.ProtectedBy)
	if info.Type == pb.Conversation_DIRECT {
		conversation.ClearProtection(info, me.Number)
	} else {
		if err := conversation.RequireRight(tx, me, pb.Right_CHANGE_SETTINGS); err != nil {
			return nil, err
		}
		info.ProtectedBy = nil
	}
	if req.On {
		info.ProtectedBy = append(info.ProtectedBy, me.Number)
	}
	resp := &pb.SetProtectedResponse{Protected: len(info.ProtectedBy) > 0}
	if before == len(info.ProtectedBy) {
		return resp, nil
	}
	if req.On && info.Type == pb.Conversation_DIRECT {
		info.ProtectedSeqs = append(info.ProtectedSeqs, tx.Head().Seq+1)
	}
	conversation.Info.Put(tx, info)
	tx.Emit(&pb.ProtectionChanged{On: req.On, Protected: resp.Protected})
	return resp, nil
}
