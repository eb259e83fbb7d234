package groups

import (
	"slices"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

// heirsLooked is the number of current and former members among whom the first one is looked for.
const heirsLooked = 500

// forgotten lets an erased person leave. If they were the owner and there is no heir, the conversation
// is dissolved.
func forgotten(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	info := conversation.Of(tx)
	erased, _ := conversation.Members.Get(tx, pb.MemberKey{User: req.User})
	if _, here := conversation.Member(tx, erased.GetUserId()); !here || info.GetType() == pb.Conversation_DIRECT {
		return nil
	}
	reviewInvitations(tx, erased)
	goesOn := bequeath(tx, erased)
	if (!goesOn || info.Members == 1) && info.Type == pb.Conversation_CHANNEL && conversation.EraseMessages.Of(tx) {
		// Posts may have no author, and nobody is left who could revoke them.
		tx.Continue(&pb.ForgetMessagesRequest{From: 1, Through: tx.Head().Seq})
	}
	if !goesOn {
		conversation.Dissolve(tx, &pb.GroupDissolved{})
		tx.Continue(&pb.DissolvePageRequest{})
		return nil
	}
	tx.EmitLast(farewell(tx, &pb.MemberLeft{UserId: erased.UserId}), req.User)
	return nil
}

// bequeath appoints the next owner if the member who leaves is the owner. It returns false if members
// would be left without one.
func bequeath(tx *entity.Tx, leaving *pb.Member) bool {
	if leaving.Role != pb.Role_OWNER || conversation.Of(tx).Members == 1 {
		return true
	}
	heir := heirOf(tx, leaving)
	if heir == "" {
		return false
	}
	appoint(tx, heir, pb.Role_OWNER)
	if conversation.HidesMembers(tx) {
		tx.Emit(&pb.AdminsChanged{})
	}
	return true
}

// heirOf returns the admin who has been there for the longest time. In a group without admins it is the
// first member who is still there, and in such a channel nobody.
func heirOf(tx *entity.Tx, owner *pb.Member) string {
	var heir *pb.Member
	for key := range conversation.Admins.Scan(tx, nil) {
		if m, _ := conversation.Members.Get(tx, pb.MemberKey(key)); m.Number != owner.Number && (heir == nil || m.JoinedAt < heir.JoinedAt) {
			heir = m
		}
	}
	if heir != nil || conversation.HidesMembers(tx) {
		return heir.GetUserId()
	}
	looked := 0
	for _, row := range conversation.Numbers.Scan(tx, nil) {
		if _, here := conversation.Member(tx, row.UserId); here && row.UserId != owner.UserId {
			return row.UserId
		}
		if looked++; looked == heirsLooked {
			break
		}
	}
	anybody, _ := conversation.MembersAfter(tx, 0, 2)
	return slices.DeleteFunc(anybody, func(id string) bool { return id == owner.UserId })[0]
}
