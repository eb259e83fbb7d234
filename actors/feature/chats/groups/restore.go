package groups

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A restore to an earlier time loses later joins, but repeats later sanctions and exits. See entity.Caller.Repeated.

// recallTarget makes the target of a repeated sanction a former member, if the restore has lost their join. The sanction
// then applies when they join again.
func recallTarget[Req interface {
	proto.Message
	GetUserId() string
}](tx *entity.Tx, req Req) error {
	if !tx.Caller().Repeated {
		return nil
	}
	if them, _ := conversation.Member(tx, req.GetUserId()); them != nil || closed(tx) {
		return nil
	}
	return conversation.AddFormerMember(tx, req.GetUserId())
}

// assignLapsedRoles repeats a change of roles for a former member, who keeps only the roles that deny rights.
func assignLapsedRoles(tx *entity.Tx, req *pb.AssignRolesRequest) {
	info := conversation.Of(tx)
	conversation.EditMember(tx, req.UserId, func(m *pb.Member) {
		m.LapsedRoles = slices.DeleteFunc(existing(info, slices.Concat(m.LapsedRoles, req.Give)), func(id uint32) bool {
			return slices.Contains(req.Take, id) || len(info.Roles[indexOfRole(info, id)].Denies) == 0
		})
	})
}

// recordReturn makes a restore repeat the join of a former member, because it may repeat their exit.
func recordReturn(tx *entity.Tx, user string) {
	if isFormerMember(tx, user) {
		tx.RepeatAfterRestore(entity.UserCaller(tx.Self().Tenant, user, ""), &pb.JoinRequest{ConversationId: tx.Self().ID})
	}
}

// repeatReturn admits a former member without the link or invitation that they had, which the restore may have lost.
func repeatReturn(tx *entity.Tx, me *pb.Member) error {
	if me == nil || closed(tx) || outsideTribe(tx) {
		return conversation.ErrNotFound
	}
	way := joinMethod{how: pb.Admission_LINK}
	if conversation.Of(tx).JoinRule == pb.JoinRule_OPEN {
		way.how = pb.Admission_OPEN
	}
	return admit(tx, way, me.UserId)
}

func isFormerMember(v entity.Viewer, user string) bool {
	m, isCurrent := conversation.Member(v, user)
	return m != nil && !isCurrent
}
