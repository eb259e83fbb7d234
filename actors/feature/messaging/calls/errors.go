package calls

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errCallsDisabled = entity.DefineError(entity.Unsupported, "calls_disabled",
		"calls are turned off on this server")
	errCallsUnsupported = entity.DefineError(entity.Denied, "calls_unsupported",
		"calls are not available in this chat")
	errCallRequestPending = entity.DefineError(entity.Denied, "call_request_pending",
		"you can call after the message request is accepted")
	errTooManyUnansweredCalls = entity.DefineError(entity.TooLarge, "too_many_unanswered_calls",
		"too many of your calls were not answered; send a message, or try again later")
	errCallEnded = entity.DefineError(entity.NotFound, "call_ended",
		"this call has ended")
	errAnsweredElsewhere = entity.DefineError(entity.Conflict, "answered_elsewhere",
		"you are in this call on another device")
	errCallFull = entity.DefineError(entity.TooLarge, "call_full",
		"this call is full; at most {limit} people can join")
	errNotInCall = entity.DefineError(entity.Denied, "not_in_call",
		"this device is not in the call")
)
