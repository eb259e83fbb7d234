package features_test

import (
	"fmt"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

func TestPrivacy_ExceptionCanEndAfterLimitIsLowered(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice := s.SignUp("alice")
	for i := range 5 {
		do[*pb.SetPrivacyExceptionResponse](s, alice, "Privacy.SetException", &pb.SetPrivacyExceptionRequest{
			Act:     pb.PrivacyAction_SEE_PRESENCE,
			UserIds: []string{fmt.Sprint("friend", i)},
			Rule:    pb.SetPrivacyExceptionRequest_ALLOWED,
		})
	}
	s.SetLimit("max_privacy_exceptions", 2)
	do[*pb.SetPrivacyExceptionResponse](s, alice, "Privacy.SetException", &pb.SetPrivacyExceptionRequest{
		Act:     pb.PrivacyAction_SEE_PRESENCE,
		UserIds: []string{"friend0"},
	})
}

func TestPrivacy_ExplainsRestrictionsToMinor(t *testing.T) {
	t.Parallel()
	s := newObserverFixture(t)
	s.act("Ages.Declare", `birth_date: "2011-06-01"`)
	said := do[*pb.ExplainPrivacyResponse](s.server, caller(1, ann), "Privacy.Explain", &pb.ExplainPrivacyRequest{UserId: "stranger"})
	if d := said.Decisions[0]; d.Allowed || d.Reason != pb.Reason_MINOR {
		t.Errorf("the decision is %v", d)
	}
}

func TestPrivacy_CostIsIndependentOfExceptions(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	const most, atOnce = 10_000, 100
	s := newServer(t)
	pol, _ := policy.Profile("dev")
	policy.KeyOf("max_privacy_exceptions").Set(&pol, most)
	entity.StepReads.Set(&pol, 2000) // The minimum, so a step that reads all exceptions fails.
	s.SetPolicy(pol)
	ann := s.SignUp("ann")
	first := s.SignUp("p0")
	other := s.SignUp("other")
	do[*pb.ChangeProfileResponse](s, ann, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: proto.String("Ann"), Bio: proto.String("gardener")})
	req := &pb.SetPrivacyExceptionRequest{Act: pb.PrivacyAction_SEE_BIO, Rule: pb.SetPrivacyExceptionRequest_REFUSED}
	for i := range most {
		req.UserIds = append(req.UserIds, fmt.Sprint("p", i))
		if len(req.UserIds) == atOnce {
			do[*pb.SetPrivacyExceptionResponse](s, ann, "Privacy.SetException", req)
			req.UserIds = nil
		}
	}
	req.UserIds = []string{"other"}
	if _, refused := s.Try(ann, "Privacy.SetException", req); refused == nil || refused.Code != entity.TooLarge {
		t.Errorf("one more: %v, want too_large", refused)
	}
	if excepted, usual := s.card(first, ann, 0).Bio, s.card(other, ann, 0).Bio; excepted != "" || usual == "" {
		t.Errorf("the excepted person sees %q and another one %q, want that only the second sees the bio", excepted, usual)
	}
	s.SetExternalReply("Accounts.RecordErasure", &pb.RecordErasureResponse{})
	s.DeleteAccount(ann)
	if s.CountRowsWith("p9999") != 0 {
		t.Error("exceptions have outlived their owner")
	}
}
