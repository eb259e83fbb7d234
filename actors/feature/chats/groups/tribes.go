package groups

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// evict removes a member as if they had left. If they are the owner and there is no successor, the
// conversation is abandoned.
func evict(tx *entity.Tx, req *pb.EvictRequest) (*pb.EvictResponse, error) {
	row, known := conversation.Members.Get(tx, pb.MemberKey{User: req.User})
	if !known {
		return &pb.EvictResponse{}, nil
	}
	if m, here := conversation.Member(tx, row.UserId); here {
		removeAsIfLeft(tx, m)
	}
	if req.Expelled {
		conversation.MarkExpelled(tx, row.UserId)
	}
	return &pb.EvictResponse{}, nil
}

func removeAsIfLeft(tx *entity.Tx, m *pb.Member) {
	transferOwnership(tx, m)
	conversation.RemoveMember(tx, exitEvent(tx, &pb.MemberLeft{UserId: m.UserId}), m.UserId)
	reviewInvitations(tx, m)
}

func disbandForTribe(tx *entity.Tx, req *pb.DisbandRequest) (*pb.DisbandResponse, error) {
	switch info := conversation.Of(tx); {
	case info.GetDissolvedAt() == 0:
		disband(tx, &pb.GroupDissolved{Abandoned: req.Abandoned})
		reviewInvitations(tx, &pb.Member{Role: pb.Role_OWNER})
	case isUnfinished(info):
		finishOldDissolution(tx)
	}
	return &pb.DisbandResponse{}, nil
}

// outsideTribe reports whether this group belongs to a tribe that the caller is not a member of. It is
// used only to hide the group; the tribe makes the authoritative check when a user joins.
func outsideTribe(v entity.Viewer) bool {
	return conversation.Of(v).ParentId != 0 && conversation.ParentTribeStatus(v, v.Caller().User).GetRole() == pb.Role_ROLE_UNSPECIFIED
}

// admittedBy returns the number of the member who invited, added or approved a user, or 0 for an open
// join. Tribes record it.
func admittedBy(tx *entity.Tx, w joinMethod) uint32 {
	switch w.how {
	case pb.Admission_INVITATION:
		return inviters(tx)[0]
	case pb.Admission_LINK:
		row, _ := links.Get(tx, pb.InviteLinkKey{Id: w.link})
		return row.GetBy()
	case pb.Admission_OPEN:
		return 0
	}
	me, _ := conversation.Member(tx, tx.Caller().User)
	return me.GetNumber()
}
