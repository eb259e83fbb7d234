package conversation

import (
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
)

// Whoever was only added has not chosen a conversation. These functions ask people before something is done in their name.

// MayShowAdmins reports whether the caller could add all others who have a role, and were only added or have
// blocked whoever added them.
func MayShowAdmins(tx *entity.Tx) bool {
	if tx.Caller().Key() != "" || tx.Caller().IsTenant() {
		return true
	}
	var silent, active []string
	for key := range Admins.Scan(tx, nil) {
		switch m, _ := Members.Get(tx, pb.MemberKey(key)); {
		case m.UserId == tx.Caller().User:
		case IsActiveMember(tx, m.UserId):
			active = append(active, m.UserId)
		default:
			silent = append(silent, m.UserId)
		}
	}
	asked := append(silent, Blockers(tx, active, "", false)...)
	return len(Addable(tx, asked, nil)) == len(asked)
}

// Blockers returns those of some members who have blocked whoever has added them, or another person, who may be "".
// With exceptAdmins, only the latter counts for an admin. Whoever does not answer is none: a failure must not dissolve the
func Blockers(tx *entity.Tx, members []string, other string, exceptAdmins bool) (they []string) {
	var asks []*pb.PersonStatusRequest
	for _, id := range members {
		m, _ := Member(tx, id)
		adder := Name(tx, m.GetAddedBy())
		if exceptAdmins && m.GetRole() == pb.Role_ADMIN {
			adder = ""
		}
		for _, towards := range slices.Compact([]string{adder, other}) {
			if entity.ValidUserID(towards) {
				asks = append(asks, &pb.PersonStatusRequest{UserId: id, Towards: towards})
			}
		}
	}
	for i, one := range entity.AskAll[*pb.PersonStatusResponse](tx, asks) {
		if one.Reply.GetBlocks() {
			they = append(they, asks[i].UserId)
		}
	}
	return slices.Compact(they)
}

// Addable asks users whether the caller may add them. acquainted lists those who share a
// conversation with the caller.
func Addable(tx *entity.Tx, users, acquainted []string) (willing []string) {
	var each []*pb.MayAddRequest
	for _, user := range users {
		each = append(each, &pb.MayAddRequest{UserId: user, Acquainted: slices.Contains(acquainted, user)})
	}
	for i, one := range entity.AskAll[*pb.MayAddResponse](tx, each) {
		if one.Reply.GetYes() {
			willing = append(willing, users[i])
		}
	}
	return willing
}

// IsActiveMember reports whether a user is a member who was not only added.
func IsActiveMember(v entity.Viewer, user string) bool {
	return len(ActiveMembers(v, []string{user})) > 0
}
