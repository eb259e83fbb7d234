package privacy

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// explain never reports a suspension. The caller is not entitled to know, and the gateway rejects suspended users
// before any rule applies.
func explain(v *entity.View, req *pb.ExplainPrivacyRequest) (*pb.ExplainPrivacyResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	decide, err := user.Evaluator(v, req.UserId, req.As, req.ConversationId)
	if err != nil {
		return nil, err
	}
	resp := &pb.ExplainPrivacyResponse{}
	for act := pb.PrivacyAction_PRIVACY_ACTION_UNSPECIFIED + 1; valid(act); act++ {
		if lacksDirectory(v, act) {
			continue
		}
		d := decide(act)
		resp.Decisions = append(resp.Decisions, &pb.PrivacyDecision{Act: act, Allowed: d.Allowed, Reason: d.Reason, Audience: d.Audience})
	}
	return resp, nil
}
