package groups

import (
	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

// takeOut looks to the others as if the member had left. If they are the owner and there is no heir,
// the conversation is dissolved.
func takeOut(tx *entity.Tx, req *pb.TakeOutRequest) (*pb.TakeOutResponse, error) {
	row, known := conversation.Members.Get(tx, pb.MemberKey{User: req.User})
	if !known {
		return &pb.TakeOutResponse{}, nil
	}
	if m, here := conversation.Member(tx, row.UserId); here {
		showOut(tx, m)
	}
	if req.Expelled {
		conversation.Expel(tx, row.UserId)
	}
	return &pb.TakeOutResponse{}, nil
}

func showOut(tx *entity.Tx, m *pb.Member) {
	if bequeath(tx, m) {
		conversation.Exit(tx, farewell(tx, &pb.MemberLeft{UserId: m.UserId}), m.UserId)
	} else {
		disband(tx)
	}
	reviewInvitations(tx, m)
}

func disbandForTribe(tx *entity.Tx, _ *pb.DisbandRequest) (*pb.DisbandResponse, error) {
	if conversation.Of(tx).GetDissolvedAt() == 0 {
		disband(tx)
		tx.Continue(&pb.VoidInvitationsRequest{})
	}
	return &pb.DisbandResponse{}, nil
}
