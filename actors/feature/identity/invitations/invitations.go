// Package invitations decides which invite links can create an account, and records who invited whom. A link is a
// user's personal link, a conversation's link, or the operator's one-time invitation (one_time.go).
package invitations

import (
	"cmp"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature implements the Invitations and OneTimeInvitations services.
var Feature = entity.Feature{Name: "invitations", Parts: []entity.Part{
	entity.Query(describe),
	entity.Query(check),
	entity.AfterCommands(hookFor),
	entity.Query(getInviter),
	entity.Command(charge),
	entity.Command(record),
	entity.Command(noteInvitee),
	entity.Before(beforeForgetRelation),

	entity.Command(createOneTime),
	entity.Query(awaitsAdmin),
	entity.Command(forFirstAdmin),
	entity.Query(listOneTime),
	entity.Command(revokeOneTime),
	entity.Query(findOneTime),
	entity.Command(useOneTime),
}}

var signUpsPerInviter = policy.NewInt("sign_ups_per_inviter", 200, policy.Setting[int]{
	Unit:  "accounts per day",
	Min:   1,
	Max:   100_000,
	About: "limits the accounts that one user's links create if sign_up is invited, in case a link leaks.",
})

const (
	signUpQuota = "sign-ups"
	// byOperator is the value of Account.invited_by for a one-time invitation.
	byOperator = "operator"
)

var ties = entity.TableBy[pb.InvitationTieKey]()

func describe(v *entity.View, req *pb.DescribeInvitationRequest) (*pb.DescribeInvitationResponse, error) {
	found, _, err := lookUp(v, req.Invitation)
	return found, err
}

// lookUp describes a link, or returns the error of a link that does not work at all. exhausted is true if its creator
// has reached sign_ups_per_inviter.
func lookUp(v entity.Viewer, invitation *pb.SignUpInvitation) (found *pb.DescribeInvitationResponse, exhausted bool, err error) {
	mode := user.SignUpOf(v)
	if user.IsOneTime(invitation) {
		item, err := entity.Ask[*pb.OneTimeInvitationItem](v, &pb.FindOneTimeInvitationRequest{Link: invitation.Link})
		return &pb.DescribeInvitationResponse{Admits: mode != user.SignUpClosed, Roles: item.GetRoles()}, false, err
	}
	summary, err := entity.Ask[*pb.InviteSummary](v, conversation.InviteSummaryRequest(invitation.GetConversationId(), invitation.GetLink()))
	if err != nil {
		return nil, false, err
	}
	found = &pb.DescribeInvitationResponse{Summary: summary}
	if found.Admits, err = user.LinksAdmit(v, summary.Inviter); !found.Admits || mode == user.SignUpOpen {
		return found, false, err
	}
	inviter, err := entity.Ask[*pb.GetInviterResponse](v, &pb.GetInviterRequest{UserId: summary.Inviter})
	found.Admits = inviter.GetActive()
	return found, inviter.GetExhausted(), err
}

// check returns the same error for every link that cannot create an account, so that it reveals no sanction.
func check(v *entity.View, req *pb.CheckInvitationRequest) (*pb.DescribeInvitationResponse, error) {
	switch found, exhausted, err := lookUp(v, req.Invitation); {
	case err != nil || !found.Admits:
		return nil, errInvitationInvalid
	case exhausted:
		return nil, errInvitationLimitReached
	default:
		return found, nil
	}
}

// hookFor selects the commands that create an account. The hook runs after their handlers, so a sign-up that fails for
// another reason does not use up its invitation.
func hookFor(m *entity.Method) (entity.CommandHook, error) {
	switch m.New().(type) {
	case *pb.SignUpByNameRequest, *pb.SignInDeviceRequest:
		return afterSignUp, nil
	}
	return nil, nil
}

func afterSignUp(tx *entity.Tx, req proto.Message) error {
	invitation := req.(interface{ GetInvitation() *pb.SignUpInvitation }).GetInvitation()
	if invitation == nil {
		return nil
	}
	found, err := entity.Ask[*pb.DescribeInvitationResponse](tx, &pb.CheckInvitationRequest{Invitation: invitation})
	if err != nil {
		return err
	}
	inviter := found.Summary.GetInviter()
	if err := redeem(tx, invitation, inviter); err != nil {
		return err
	}
	tellCaller(tx, &pb.RecordInviterRequest{Inviter: inviter})
	if len(found.Roles) > 0 {
		tellCaller(tx, &pb.ChangeStaffRolesRequest{UserId: tx.Caller().User, Add: found.Roles})
	}
	return nil
}

// tellCaller reaches the new user from their own entity, or from that of their username.
func tellCaller(tx *entity.Tx, req proto.Message) {
	if to := tx.Caller().Ref(); to == tx.Self() {
		tx.Continue(req)
	} else {
		tx.Tell(to, req)
	}
}

// redeem uses up the invitation before the account exists, so that two people who race for its last use cannot both win.
func redeem(tx *entity.Tx, invitation *pb.SignUpInvitation, inviter string) error {
	me := tx.Caller().Number
	if user.IsOneTime(invitation) {
		return tx.Reserve(&pb.UseOneTimeInvitationRequest{Link: invitation.Link, User: me})
	}
	if id := invitation.ConversationId; id != 0 {
		if err := tx.Reserve(&pb.HoldInviteLinkRequest{ConversationId: id, Link: invitation.Link, User: me}); err != nil {
			return errInvitationInvalid
		}
	}
	return tx.Reserve(&pb.ChargeInviterRequest{UserId: inviter})
}

func getInviter(v *entity.View, _ *pb.GetInviterRequest) (*pb.GetInviterResponse, error) {
	return &pb.GetInviterResponse{
		Active:    !user.IsErased(v) && !user.IsSuspended(v) && !user.IsLimited(v) && !user.ProviderSessionEnded(v),
		Exhausted: isExhausted(v),
	}, nil
}

func isExhausted(v entity.Viewer) bool {
	return user.DailyQuota(signUpsPerInviter.Of(v)).Exhausted(v.Now(), user.QuotaUsage(v, signUpQuota))
}

func charge(tx *entity.Tx, _ *pb.ChargeInviterRequest) (*pb.ChargeInviterResponse, error) {
	if isExhausted(tx) {
		return nil, errInvitationLimitReached
	}
	user.RecordQuotaUsage(tx, signUpQuota, user.DailyQuota(signUpsPerInviter.Of(tx)), 1)
	return &pb.ChargeInviterResponse{}, nil
}

func record(tx *entity.Tx, req *pb.RecordInviterRequest) (*pb.RecordInviterResponse, error) {
	account := user.Accounts.Edit(tx)
	if account.CreatedAt == 0 || account.InvitedBy != "" {
		return &pb.RecordInviterResponse{}, nil
	}
	account.InvitedBy = cmp.Or(req.Inviter, byOperator)
	user.Accounts.Put(tx, account)
	if req.Inviter != "" {
		inviter := tx.Person(req.Inviter)
		ties.Put(tx, tieKey(tx, inviter.Number), &pb.InvitationTie{UserId: req.Inviter, InvitedMe: true})
		tx.Tell(inviter.Ref(), &pb.NoteInviteeRequest{UserId: account.UserId})
	}
	return &pb.RecordInviterResponse{}, nil
}

func noteInvitee(tx *entity.Tx, req *pb.NoteInviteeRequest) (*pb.NoteInviteeResponse, error) {
	ties.Put(tx, tieKey(tx, tx.Person(req.UserId).Number), &pb.InvitationTie{UserId: req.UserId})
	return &pb.NoteInviteeResponse{}, nil
}

func beforeForgetRelation(tx *entity.Tx, req *pb.ForgetRelationRequest) error {
	key := tieKey(tx, req.User)
	tie, ok := ties.Get(tx, key)
	if !ok {
		return nil
	}
	ties.Delete(tx, key)
	if tie.InvitedMe {
		account := user.Accounts.Edit(tx)
		account.InvitedBy = ""
		user.Accounts.Put(tx, account)
	}
	return nil
}

func tieKey(v entity.Viewer, userNumber uint64) pb.InvitationTieKey {
	return pb.InvitationTieKey{Entity: pb.Entity{Tenant: uint32(v.Self().Tenant), Kind: pb.Kind_USER, Number: userNumber}}
}
