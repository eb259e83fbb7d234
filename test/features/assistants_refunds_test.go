package features_test

import (
	"testing"

	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/test/sim"
)

func TestAssistants_RefundsAreLimited(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	rules, _ := policy.Profile("dev")
	rules.Assistants = []*pb.AssistantItem{sim.Assistant("ask")}
	policy.KeyOf("assistant_questions_per_day").Set(&rules, 2)
	s.SetPolicy(rules)
	ann := s.SignUp("ann")
	do[*pb.GiveConsentResponse](s, ann, "Consents.Give", &pb.GiveConsentRequest{Purpose: "assistants", Version: 1})
	admitted := 0
	for question := range uint64(20) {
		request := &pb.AdmitQuestionRequest{Assistant: assistant, ConversationId: 7, Question: question + 1}
		use := s.CallInternal(ann, "Assistants.Admit", request).Reply.(*pb.AdmitQuestionResponse).Use
		if use == 0 {
			break
		}
		admitted++
		failure := &pb.RecordOutcomeRequest{Use: use, Outcome: &pb.AssistantUse{Ending: pb.Generated_FAILED}}
		s.CallInternal(ann, "Assistants.RecordOutcome", failure)
	}
	if admitted != 12 {
		t.Errorf("%d failing questions were admitted, want 2 and 10 refunds", admitted)
	}
}
