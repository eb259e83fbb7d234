package user

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Evaluator returns a function that evaluates the caller's privacy rules, either for the user userID or
// for a generic member of the audience as. Exactly one of the two must be set. conversation is a group
// shared with userID, or 0. It must run on the caller's entity.
func Evaluator(v *entity.View, userID string, as pb.Audience, conversation uint64) (func(pb.PrivacyAction) Decision, error) {
	if (userID == "") == (as == pb.Audience_AUDIENCE_UNSPECIFIED) {
		return nil, entity.ErrFieldInvalid.With("user_id", "or `as` must be set, but not both")
	}
	if userID == "" {
		return func(act pb.PrivacyAction) Decision { return MayAudience(v, as, act) }, nil
	}
	other, err := RequireOther(v, userID)
	if err != nil {
		return nil, err
	}
	who := Requester{Caller: other, Acquainted: acquainted(v, other, conversation)}
	return func(act pb.PrivacyAction) Decision { return May(v, who, act) }, nil
}

// acquainted reports whether the caller has an open direct conversation with other, or shares a group in
// which they can see each other. It ignores other's side of the direct conversation, which would reveal a
// block.
func acquainted(v *entity.View, other entity.Caller, group uint64) bool {
	return HasDirect(v, other) || shares(v, &pb.AcquaintedRequest{ConversationId: group, UserIds: []string{other.User}, OfCaller: true})
}

// SharesGroup reports whether the caller and userID are acquainted through group. It returns false if
// group is 0.
func SharesGroup(v entity.Viewer, userID string, group uint64) bool {
	return shares(v, &pb.AcquaintedRequest{ConversationId: group, UserIds: []string{userID}})
}

func shares(v entity.Viewer, req *pb.AcquaintedRequest) bool {
	if req.ConversationId == 0 {
		return false
	}
	return len(entity.AskOptional[*pb.AcquaintedResponse](v, req).GetUserIds()) > 0
}

// IsLimited reports whether the user has an active LIMITED sanction.
func IsLimited(v entity.Viewer) bool {
	account, _ := Accounts.Get(v)
	return account.GetLimited()
}

// Status returns the user's status toward other.
func Status(v entity.Viewer, other entity.Caller) *pb.PersonStatusResponse {
	status := &pb.PersonStatusResponse{Blocks: HasBlocked(v, other), Suspended: IsSuspended(v), Limited: IsLimited(v), Minor: IsMinor(v)}
	status.Knows = status.Minor && May(v, Requester{Caller: other}, pb.PrivacyAction_SEND_MESSAGE).Allowed
	return status
}

// QueryStatus returns a user's status, such as whether they are suspended. Call it from a different
// entity.
func QueryStatus(v entity.Viewer, userID string) (*pb.PersonStatusResponse, error) {
	return entity.Ask[*pb.PersonStatusResponse](v, &pb.PersonStatusRequest{UserId: userID})
}

// HiddenAsMinor reports whether a user with the given status must be hidden from the searches of the caller, whose
// own age is callerIsMinor. Adults find only the minors whom they may message.
func HiddenAsMinor(status *pb.PersonStatusResponse, callerIsMinor bool) bool {
	return status.Minor && !status.Knows && !callerIsMinor
}

// HiddenMinors returns the set of the given users to whom HiddenAsMinor applies. It fails closed: a user whose status
// is unavailable is hidden.
//
// Member lists, member search and bulk invitations must all use it. Filtering only one would identify minors by
// comparison with the others.
func HiddenMinors(v entity.Viewer, userIDs []string) map[string]bool {
	each := []*pb.PersonStatusRequest{{UserId: v.Caller().User}}
	for _, id := range userIDs {
		each = append(each, &pb.PersonStatusRequest{UserId: id})
	}
	answers := entity.AskAll[*pb.PersonStatusResponse](v, each)
	hidden := map[string]bool{}
	for i, one := range answers[1:] {
		if one.Err != nil || HiddenAsMinor(one.Reply, answers[0].Reply.GetMinor()) {
			hidden[userIDs[i]] = true
		}
	}
	return hidden
}

// WithoutBlockers returns the given members who have not blocked the caller. It also omits members whose
// query fails.
func WithoutBlockers(v entity.Viewer, members []*pb.Member) (rest []*pb.Member) {
	if len(members) == 0 {
		return nil
	}
	each := make([]*pb.PersonStatusRequest, len(members))
	for i, m := range members {
		each[i] = &pb.PersonStatusRequest{UserId: m.UserId}
	}
	for i, one := range entity.AskAll[*pb.PersonStatusResponse](v, each) {
		if one.Err == nil && !one.Reply.Blocks {
			rest = append(rest, members[i])
		}
	}
	return rest
}
