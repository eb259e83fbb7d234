package conversation

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A member who was added by another user never agreed to join. The functions in this file check such a
// member's privacy settings before an action exposes them.

// MayShowAdmins reports whether the caller may expose the list of admins. Every other admin who is not an
// active member, or who has blocked the user that added them, must allow the caller to add them to groups.
// Server keys are always allowed.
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

// Blockers returns the given members who have blocked either the user that added them or the user other,
// which may be empty. If exceptAdmins is set, admins are checked only against other. A failed query counts
// as no block, so that a failure cannot cause a conversation to be dissolved.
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

// Addable returns the users whose privacy settings allow the caller to add them. acquainted lists the
// users who share a conversation with the caller.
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

// IsActiveMember reports whether user is a current member who joined voluntarily or has sent a message.
func IsActiveMember(v entity.Viewer, user string) bool {
	return len(ActiveMembers(v, []string{user})) > 0
}
