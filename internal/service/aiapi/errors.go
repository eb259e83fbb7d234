package aiapi

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errAIToolsScopeRequired = entity.DefineError(entity.Denied, "ai_tools_scope_required",
		"kith_tools requires a key with the read scope")
	errAIAssistantBusy = entity.DefineError(entity.Overloaded, "ai_assistant_busy",
		"this assistant is generating too many answers; try again in a moment")
	errAIConsentRequired = entity.DefineError(entity.Denied, "ai_consent_required",
		"consent to the purpose \"assistants\" is required; give it in the app, or with Consents.Give")
	errAINotAllowed = entity.DefineError(entity.Denied, "ai_not_allowed",
		"this account is not allowed to use assistants")
	errAIQuotaExceeded = entity.DefineError(entity.TooLarge, "ai_quota_exceeded",
		"you have used up your quota of questions; it refills gradually, and Assistants.List returns the remaining number")
	errAITooManyPending = entity.DefineError(entity.Exhausted, "ai_too_many_pending",
		"too many of your questions are pending; wait for their answers")
	errAIContentBlocked = entity.DefineError(entity.Invalid, "ai_content_blocked",
		"the moderation model rejected this text")
	errAISelfHarm = entity.DefineError(entity.Invalid, "ai_self_harm",
		help)
	errAIConsentWithdrawn = entity.DefineError(entity.Denied, "ai_consent_withdrawn",
		"consent or access to data was withdrawn while the answer was being generated")
	errAIModerationUnavailable = entity.DefineError(entity.Overloaded, "ai_moderation_unavailable",
		"the moderation model is unreachable, so no text can be processed; try again later")
	errAIModelTimeout = entity.DefineError(entity.Unknown, "ai_model_timeout",
		"the model did not respond in time; try again")
	errAIModelFailed = entity.DefineError(entity.Internal, "ai_model_failed",
		"the model provider returned an error")
	errAIModelRejected = entity.DefineError(entity.Invalid, "ai_model_rejected",
		"the model rejected the request; it may be too long, or contain a field that the model does not support")
	errAIModelOverloaded = entity.DefineError(entity.Overloaded, "ai_model_overloaded",
		"the model is overloaded; try again in a moment")
	errAIModelNotFound = entity.DefineError(entity.NotFound, "ai_model_not_found",
		"model must be the name of an assistant; list them with GET /v1/models")
	errAIInvalidRequest = entity.DefineError(entity.Invalid, "ai_invalid_request",
		"invalid request: {detail}")
	errTooManyAIRequests = entity.DefineError(entity.Overloaded, "too_many_ai_requests",
		"the server is generating too many answers; try again in a moment")
	errClientDisconnected = entity.DefineError(entity.Expired, "client_disconnected",
		"the client disconnected before the response was complete")
)
