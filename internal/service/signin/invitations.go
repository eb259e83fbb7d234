package signin

import (
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// requireInvitation applies the policy key sign_up to a new account. It returns the invitation that the account must
// redeem, or nil if it needs none.
func (rq *request) requireInvitation(invitation *pb.SignUpInvitation, admitted bool) (*pb.SignUpInvitation, error) {
	switch mode := user.SignUpOf(rq.Policy); {
	case mode == user.SignUpClosed:
		return nil, errSignUpClosed
	case admitted && !user.IsOneTime(invitation):
		return nil, nil
	case mode == user.SignUpInvited && invitation.GetLink() == "":
		return nil, errInvitationRequired
	}
	return rq.redeemable(invitation), nil
}

// redeemable returns invitation, or nil if it has no effect. On an open server, only a one-time invitation has one, because
// it can grant roles.
func (rq *request) redeemable(invitation *pb.SignUpInvitation) *pb.SignUpInvitation {
	if user.SignUpOf(rq.Policy) == user.SignUpOpen && !user.IsOneTime(invitation) {
		return nil
	}
	return invitation
}
