package groups

import (
	"cmp"
	"iter"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// maxSuccessorsScanned limits each of the two scans for a new owner: first current and former members in
// join order, then current members only.
const maxSuccessorsScanned = 500

// maxSuccessorsAsked limits the candidates that are checked for a block of the departing owner.
const maxSuccessorsAsked = 20

// beforeForgetPerson removes an erased user from the conversation. Only a page ends with its owner. Any other
// conversation continues, even without a successor, so that its members keep what they wrote.
func beforeForgetPerson(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	info := conversation.Of(tx)
	if conversation.IsManaged(info) {
		tx.CancelTimer(pb.BanKey{User: req.User}.AppendTo(nil), &pb.SanctionEndsRequest{})
	}
	erased, _ := conversation.Members.Get(tx, pb.MemberKey{User: req.User})
	if info.GetAppOwned() && isLastPerson(tx, erased) { // Erasure clears such a group, as it does any other.
		releaseFromApp(tx)
		conversation.DeleteDetails(tx)
	}
	if _, here := conversation.Member(tx, erased.GetUserId()); !here || info.GetType() == pb.Conversation_DIRECT {
		return nil
	}
	reviewInvitations(tx, erased)
	if info.Members == 1 && !conversation.Of(tx).AppOwned {
		conversation.DeleteDetails(tx)
		conversation.ClearAdminLog(tx)
	}
	if info.Type == pb.Conversation_PAGE && erased.Role == pb.Role_OWNER && info.Members > 1 {
		abandon(tx)
		return nil
	}
	transferOwnership(tx, erased)
	tx.EmitLast(exitEvent(tx, &pb.MemberLeft{UserId: erased.UserId}), req.User)
	return nil
}

// isLastPerson reports whether m is the only current or former member, apart from bots and assistants. m may be nil.
func isLastPerson(tx *entity.Tx, m *pb.Member) bool {
	if m == nil || entity.IsAutomated(m.UserId) {
		return false
	}
	for _, other := range conversation.Members.Scan(tx, nil) {
		if other.Number != m.Number && !entity.IsAutomated(other.UserId) {
			return false
		}
	}
	return true
}

// transferOwnership appoints a successor if the departing member is the owner. It returns false if the
// remaining members would have no owner.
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

// successorOf returns the user ID of the next owner, or "" if no member qualifies. Members who were added
// and never participated are chosen last, and never where roles are public. It skips members who have
// blocked the owner, and non-admins who have blocked the user who added them.
func successorOf(tx *entity.Tx, owner *pb.Member) string {
	var active, silent []string
	for user := range successors(tx) {
		switch {
		case user == owner.UserId || entity.IsAutomated(user) || slices.Contains(active, user):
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

// successors yields the candidates for ownership, starting with the admins in join order. Except in
// channels, it continues with the earliest members, then a batch of other members.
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
			looked++
			if looked == maxSuccessorsScanned {
				others, _ := conversation.MembersAfter(tx, 0, maxSuccessorsScanned)
				slices.Values(others)(yield)
				return
			}
		}
	}
}
