package assistants

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errCannotStopAnswer = entity.DefineError(entity.Denied, "cannot_stop_answer",
		"only admins and the user who asked the question can stop this answer")
	errAssistantConsentRequired = entity.DefineError(entity.Denied, "assistant_consent_required",
		"agree to share your questions with the assistant first")
	errTooManyGrants = entity.DefineError(entity.TooLarge, "too_many_grants",
		"you can give assistants at most {limit} permissions; remove one first")
	errAssistantNotFound = entity.DefineError(entity.NotFound, "assistant_not_found",
		"the assistant was not found")
	errAssistantLocationAdultsOnly = entity.DefineError(entity.Denied, "assistant_location_adults_only",
		"only adults can share their location with an assistant")
	errTooManyOpenAnswers = entity.DefineError(entity.TooLarge, "too_many_open_answers",
		"the assistant is still answering earlier questions; wait, or stop one of the answers")
	errAnswerNotFound = entity.DefineError(entity.NotFound, "answer_not_found",
		"message {seq} is not an assistant's answer or a question that is being answered")
)
