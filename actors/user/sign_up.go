package user

import (
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// The values of the policy key sign_up.
const (
	SignUpInvited = "invited"
	SignUpOpen    = "open"
	SignUpClosed  = "closed"
)

// SignUpMode is the policy key sign_up. Use SignUpOf, which also considers create_users.
var SignUpMode = policy.NewChoice("sign_up", SignUpInvited, policy.Setting[string]{
	Choices: []string{SignUpInvited, SignUpOpen, SignUpClosed},
	Profiles: map[string]string{
		"kaliu":    SignUpOpen,
		"baba":     SignUpOpen,
		"easemob":  SignUpOpen,
		"chatters": SignUpOpen,
		"embedded": SignUpClosed,
		"dev":      SignUpOpen,
		"bench":    SignUpOpen,
	},
	About: "says who can create an account with the built-in sign-in: people with an invite link, anyone, or nobody. " +
		"It does not affect users whose tokens your backend signs.",
})

const (
	everyoneInvites = "everyone"
	staffInvites    = "staff"
)

var whoCanInvite = policy.NewChoice("who_can_invite", everyoneInvites, policy.Setting[string]{
	Choices: []string{everyoneInvites, staffInvites},
	About:   "says whose personal and group links can create an account if sign_up is invited. Other links still work for existing users.",
})

// OneTimePrefix starts the token of an operator's one-time invitation.
const OneTimePrefix = "once-"

// IsOneTime reports whether an invitation is an operator's, rather than a user's link.
func IsOneTime(invitation *pb.SignUpInvitation) bool {
	return strings.HasPrefix(invitation.GetLink(), OneTimePrefix)
}

// SignUpOf returns who can create an account with the built-in sign-in.
func SignUpOf(p policy.Provider) string {
	if !CreateUsers.Of(p) {
		return SignUpClosed
	}
	return SignUpMode.Of(p)
}

// LinksAdmit reports whether the policy lets a person sign up with a link for which inviter vouches. inviter may be empty.
func LinksAdmit(v entity.Viewer, inviter string) (bool, error) {
	switch mode := SignUpOf(v); {
	case mode != SignUpInvited:
		return mode == SignUpOpen, nil
	case inviter == "" || whoCanInvite.Of(v) == everyoneInvites:
		return inviter != "", nil
	}
	staff, err := entity.Ask[*pb.ListStaffResponse](v, &pb.StaffRosterRequest{})
	return slices.ContainsFunc(staff.GetMembers(), func(m *pb.StaffRosterEntry) bool { return m.UserId == inviter }), err
}
