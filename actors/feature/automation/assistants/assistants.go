// Package assistants lets users ask a language model in a direct conversation or a group. Steps
// check permissions, select the model's context, store the streamed answer, and finish it exactly
// once. The journal consumer in internal/service/assistants calls the model. Server keys and bots stream
// their messages in the same way.
//
// On the conversation, open_answers.go has what all streamed messages share, and streams.go and drafts.go
// have those of server keys and bots. questions.go detects questions, answers.go writes their answers, context.go builds
// the context, tools.go records tool calls, and receipts.go reports the sources. On the user, grants.go stores access grants,
// and usage.go enforces quotas and records usage.
//
// A user's own agents use the same grants, reads and usage records through internal/service/mcpserver. agents.go
// connects them, and agent_calls.go checks and records their tool calls.
package assistants

import (
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature registers the Assistants service and its hooks.
var Feature = entity.Feature{Name: "assistants", Parts: []entity.Part{
	entity.ConsumedBy(entity.Consumer{
		Name: "assistants", Events: []proto.Message{&pb.AnswerPending{}, &pb.AnswerChanged{}, &pb.AnswerEnded{}}, Concurrent: true,
	}),
	entity.Query(list),

	entity.After(onMessageSent),
	entity.After(onMessageRevoked),
	entity.After(onMessagesExpired),
	entity.After(onMessageEdited),
	entity.Query(listOpenAnswers),
	entity.Query(text),
	entity.Query(receipt),

	entity.Query(waiting),
	entity.Query(ended),
	entity.Command(begin),
	entity.Command(write),
	entity.Command(recordCall),
	entity.Command(confirm),
	entity.Command(stop),
	entity.Command(abort),
	entity.Command(retryStalled),
	entity.Before(beforeForgetPerson),
	entity.Command(forgetPage),

	entity.Command(startStream),
	entity.Command(writeStream),
	entity.Command(finishStream),
	entity.Command(keepStream),
	entity.Command(sendDraft),

	entity.Query(history),
	entity.Query(read),
	entity.Query(allows),
	entity.Query(authorAllows),
	conversation.DefineQuotedAuthors(quoted),

	entity.Command(grant),
	entity.Query(checkGrant),
	entity.Command(revoke),
	entity.Query(listGrants),
	entity.After(onConsentWithdrawn),
	entity.After(onConsentGiven),
	entity.OnClockBack(pb.Kind_USER, clockWasAhead),

	entity.Command(admit),
	entity.Command(recordOutcome),
	entity.Query(isQuestionOpen),
	entity.Command(forgetTexts),
	entity.Query(listUsage),
	entity.Command(audit),

	entity.Command(connectAgent),
	entity.Command(refreshAgent),
	entity.Query(listAgents),
	entity.Command(setAgentChats),
	entity.Command(disconnectAgent),
	entity.Query(checkAgentChat),
	entity.After(onDialogLeft),
	entity.After(onDeviceSignedOut),
	entity.After(onCredentialsChanged),
	entity.Before(beforeRecognizeDevice),
	entity.Query(authenticateAgent),
	entity.Query(agentAccess),
	entity.Command(recordAgentCall),
	entity.Command(agentSend),
	entity.Command(recordAgentSent),

	entity.Verify(pb.Kind_CONVERSATION, check),
}}

var (
	askPurpose     = policy.NewPurpose("assistants", 1, "to send your questions, and any data you allow an assistant to read, to its AI model", hasAssistants{})
	improvePurpose = policy.NewPurpose("improve_assistants", 1, "to improve assistants by saving your questions and their answers", hasAssistants{})
)

// hasAssistants is a condition that holds if the tenant has configured an assistant.
type hasAssistants struct{}

// Of reports whether the policy has at least one assistant.
func (hasAssistants) Of(g policy.Provider) bool { return len(g.Policy().Assistants) > 0 }

var (
	questionsPerDay = policy.NewInt("assistant_questions_per_day", 50, policy.Setting[int]{Unit: "questions", Min: 1, Max: 1_000_000,
		Profiles: map[string]int{"dev": 1000},
		About:    "limits the questions that a user can ask assistants per day, including through the AI API. The default is low because each question costs the operator money."})
	minorQuestionsPerDay = policy.NewInt("assistant_questions_per_day_of_minors", 20, policy.Setting[int]{Unit: "questions", Min: 0, Max: 1_000_000,
		About: "limits the questions that a minor can ask assistants per day, if it is lower than assistant_questions_per_day. Zero disables assistants for minors."})
	recordTTL = policy.NewDuration("assistant_record_ttl", 180*day, policy.Setting[time.Duration]{Min: day, Max: 1094 * day,
		Profiles: map[string]time.Duration{"baba": 89 * day},
		About:    "is how long the usage record of a question to an assistant is kept. The record includes the time, model, categories of data and outcome. The baba profile keeps it for less than 90 days."})
)

const day = 24 * time.Hour

func list(v *entity.View, _ *pb.ListAssistantsRequest) (*pb.ListAssistantsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	return &pb.ListAssistantsResponse{
		Assistants: v.Policy().Assistants, Agreed: user.Consented(v, askPurpose),
		QuestionsPerDay: uint32(dailyQuota(v)), QuestionsLeft: uint32(questionsLeft(v)), RecordDays: uint32(recordTTL.Of(v) / day),
	}, nil
}
