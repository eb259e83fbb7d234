package webhooks

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errMessageCheckUnavailable = entity.DefineError(entity.Overloaded, "message_check_unavailable",
		"the content was not accepted because the moderation service is not responding; try again later")
	// errCallbackFailed and errRewriteInvalid are permanent, because clients retry Overloaded silently, which would hide
	// a broken endpoint from its developer.
	errCallbackFailed = entity.DefineError(entity.Denied, "callback_failed",
		"the app's server could not check this message; try again later")
	errRewriteInvalid = entity.DefineError(entity.Denied, "message_rewrite_invalid",
		"the app's server tried to change this text, but the change is not valid: {detail}")
)
