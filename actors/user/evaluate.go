package user

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// Evaluator returns the decisions of the caller, who must be the user of this entity, about a person
// or, with `as`, about anybody in an audience. The conversation is a group in which both may be
// acquainted, or 0.
func Evaluator(v *entity.View, userID string, as pb.Audience, conversation uint64) (func(pb.PrivacyAction) Decision, error) {
	if (userID == "") == (as == pb.Audience_AUDIENCE_UNSPECIFIED) {
		return nil, entity.Errorf(entity.Invalid, "name either a person in user_id or an audience in `as`")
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

// acquainted reports whether the caller has an open direct conversation with somebody, or shares a
// group in which they see each other. It does not ask for the other person's side of the direct
// conversation: the answer would show whether they have blocked the caller.
func acquainted(v *entity.View, other entity.Caller, group uint64) bool {
	return HasDirect(v, other) || shares(v, &pb.AcquaintedRequest{ConversationId: group, UserIds: []string{other.User}, OfCaller: true})
}

// SharesGroup reports whether the caller is acquainted with somebody because both are in a group,
// which may be 0.
func SharesGroup(v entity.Viewer, userID string, group uint64) bool {
	return shares(v, &pb.AcquaintedRequest{ConversationId: group, UserIds: []string{userID}})
}

func shares(v entity.Viewer, req *pb.AcquaintedRequest) bool {
	if req.ConversationId == 0 {
		return false
	}
	shared, err := entity.Ask[*pb.AcquaintedResponse](v, req)
	return err == nil && len(shared.UserIds) > 0
}

// QueryStatus asks a person from an entity that is not theirs.
func QueryStatus(v entity.Viewer, userID string) (*pb.PersonStatusResponse, error) {
	return entity.Ask[*pb.PersonStatusResponse](v, &pb.PersonStatusRequest{UserId: userID})
}

// WithoutBlockers returns those of some members who say that they have not blocked the caller.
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
