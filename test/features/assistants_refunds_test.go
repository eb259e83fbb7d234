package features_test

import (
	"testing"

	"kith.example/actors/pb"
)

func TestAssistants_RefundsAreLimited(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.enableAssistant("dev")
	ann := s.SignUp("ann")
	do[*pb.GiveConsentResponse](s, ann, "Consents.Give", &pb.GiveConsentRequest{Purpose: "assistants", Version: 1})
	quota := do[*pb.ListAssistantsResponse](s, ann, "Assistants.List", &pb.ListAssistantsRequest{}).QuestionsPerDay
	admitted := uint32(0)
	for question := range uint64(quota + 20) {
		request := &pb.AdmitQuestionRequest{Assistant: assistant, ConversationId: 7, Question: question + 1}
		use := s.CallInternal(ann, "Assistants.Admit", request).Reply.(*pb.AdmitQuestionResponse).Use
		if use == 0 {
			break
		}
		admitted++
		failure := &pb.RecordOutcomeRequest{Use: use, Outcome: &pb.AssistantUse{Ending: pb.Generated_FAILED}}
		s.CallInternal(ann, "Assistants.RecordOutcome", failure)
	}
	if admitted != quota+10 {
		t.Errorf("%d failing questions were admitted, want %d and 10 refunds", admitted, quota)
	}
}
