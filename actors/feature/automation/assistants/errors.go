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
	errStreamRequiresKey = entity.DefineError(entity.Denied, "stream_requires_key",
		"only a server key that acts as a user can stream a message")
	errStreamUnsupported = entity.DefineError(entity.Invalid, "stream_unsupported",
		"messages can be streamed only in direct chats, groups, channels and their threads")
	errStreamEnded = entity.DefineError(entity.Expired, "stream_ended",
		"the stream was stopped, has timed out, or does not exist")
	errLongAnswerNotEditable = entity.DefineError(entity.Invalid, "long_answer_not_editable",
		"an answer that is too long for one message cannot be edited")
	errToolCallNotWaiting = entity.DefineError(entity.Expired, "tool_call_not_waiting",
		"this action is no longer waiting for your confirmation")
	errAnswerNotFound = entity.DefineError(entity.NotFound, "answer_not_found",
		"message {seq} is not an assistant's answer or a question that is being answered")
)

// Errors about agents.
var (
	// ErrAgentsUnavailable means that the tenant does not offer agents.
	ErrAgentsUnavailable = entity.DefineError(entity.NotFound, "agents_unavailable",
		"this server does not allow connecting agents")
	// ErrAgentNotConnected means that the agent is unknown, or that its user must approve it again.
	ErrAgentNotConnected = entity.DefineError(entity.NotFound, "agent_not_connected",
		"this agent is not connected; connect it again")
	// ErrAgentChatNotGranted means that the agent has no valid grant for a chat.
	ErrAgentChatNotGranted = entity.DefineError(entity.Denied, "agent_chat_not_granted",
		"the agent has no access to this chat")

	errAgentConsentRequired = entity.DefineError(entity.Denied, "agent_consent_required",
		"agree to share your chats with agents first")
	errAgentsAdultsOnly = entity.DefineError(entity.Denied, "agents_adults_only",
		"only adults can connect agents")
	errAgentDeviceUntrusted = entity.DefineError(entity.Denied, "agent_device_untrusted",
		"this device signed in recently; use another device to give an agent access")
	errTooManyAgents = entity.DefineError(entity.TooLarge, "too_many_agents",
		"you can connect at most {limit} agents; disconnect one first")
	errTooManyAgentChats = entity.DefineError(entity.TooLarge, "too_many_agent_chats",
		"an agent can have access to at most {limit} chats")
	errAgentPaused = entity.DefineError(entity.Restricted, "agent_paused",
		"this agent is paused until its user signs in again")
	errAgentReadOnly = entity.DefineError(entity.Denied, "agent_read_only",
		"the agent is not allowed to send messages")
	errAgentQuotaExceeded = entity.DefineError(entity.TooLarge, "agent_quota_exceeded",
		"your agents can make at most {limit} tool calls a day; try again later")
)
