package groups

import (
	"cmp"
	"iter"
	"slices"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

// maxSuccessorsScanned is the number of current and former members among whom an heir is looked for, and then that of current ones.
const maxSuccessorsScanned = 500

// maxSuccessorsAsked is the number of possible heirs who are asked whether they have blocked the owner.
const maxSuccessorsAsked = 20

// beforeForgetPerson lets an erased person leave. If they were the owner and there is no heir, the conversation
// is dissolved.
func beforeForgetPerson(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	info := conversation.Of(tx)
	if conversation.IsManaged(info) {
		tx.CancelTimer(pb.BanKey{User: req.User}.AppendTo(nil), &pb.SanctionEndsRequest{})
	}
	erased, _ := conversation.Members.Get(tx, pb.MemberKey{User: req.User})
	if _, here := conversation.Member(tx, erased.GetUserId()); !here || info.GetType() == pb.Conversation_DIRECT {
		return nil
	}
	reviewInvitations(tx, erased)
	goesOn := transferOwnership(tx, erased)
	if (!goesOn || info.Members == 1) && info.Type == pb.Conversation_CHANNEL && conversation.EraseMessages.Of(tx) {
		// Posts may have no author, and nobody is left who could revoke them.
		conversation.ClearAdminLog(tx)
		tx.Continue(&pb.ForgetMessagesRequest{From: 1, Through: tx.Head().Seq})
	}
	if !goesOn {
		disband(tx)
		return nil
	}
	tx.EmitLast(exitEvent(tx, &pb.MemberLeft{UserId: erased.UserId}), req.User)
	return nil
}

// transferOwnership appoints the next owner if the member who leaves is the owner. It returns false if members
// would be left without one.
func transferOwnership(tx *entity.Tx, leaving *pb.Member) bool {
	if leaving.Role != pb.Role_OWNER || conversation.Of(tx).Members == 1 {
		return true
	}
	successor := successorOf(tx, leaving)
	if successor == "" {
		return false
	}
	appoint(tx, successor, pb.Role_OWNER)
	if conversation.HidesMembers(tx) {
		tx.Emit(&pb.AdminsChanged{})
	}
	return true
}

// successorOf returns the next owner, or "". Somebody who was only added is the last choice, and none at all
// where strangers would see them. Nobody inherits who has blocked the owner, nor, unless they are an admin,
// who has blocked the person that added them.
func successorOf(tx *entity.Tx, owner *pb.Member) string {
	var active, silent []string
	for user := range successors(tx) {
		switch {
		case user == owner.UserId || entity.IsAssistant(user) || slices.Contains(active, user):
		case conversation.IsActiveMember(tx, user):
			active = append(active, user)
		case !showsRoles(tx) && len(silent) < maxSuccessorsAsked && !slices.Contains(silent, user):
			silent = append(silent, user)
		}
		if len(active) == maxSuccessorsAsked {
			break
		}
	}
	asked := append(active, silent...)
	asked = asked[:min(len(asked), maxSuccessorsAsked)]
	unwilling := conversation.Blockers(tx, asked, owner.UserId, true)
	for _, user := range asked {
		if !slices.Contains(unwilling, user) {
			return user
		}
	}
	return ""
}

// successors yields the admins, beginning with the one who has been there for the longest time. In a group, the
// first members who are still there follow, and then some others.
func successors(tx *entity.Tx) iter.Seq[string] {
	return func(yield func(string) bool) {
		var admins []*pb.Member
		for key := range conversation.Admins.Scan(tx, nil) {
			m, _ := conversation.Members.Get(tx, pb.MemberKey(key))
			admins = append(admins, m)
		}
		slices.SortStableFunc(admins, func(a, b *pb.Member) int { return cmp.Compare(a.JoinedAt, b.JoinedAt) })
		for _, m := range admins {
			if !yield(m.UserId) {
				return
			}
		}
		if conversation.HidesMembers(tx) {
			return
		}
		looked := 0
		for _, row := range conversation.Numbers.Scan(tx, nil) {
			if _, here := conversation.Member(tx, row.UserId); here && !yield(row.UserId) {
				return
			}
			if looked++; looked == maxSuccessorsScanned {
				others, _ := conversation.MembersAfter(tx, 0, maxSuccessorsScanned)
				slices.Values(others)(yield)
				return
			}
		}
	}
}
