package webhooks

import "kith/actors/entity"

// Errors that clients can receive.
var (
	errMessageCheckOverloaded = entity.DefineError(entity.Overloaded, "message_check_overloaded",
		"too many messages are waiting for a content check; try again in a moment")
	errMessageCheckUnavailable = entity.DefineError(entity.Overloaded, "message_check_unavailable",
		"the content was not accepted because the moderation service is not responding; try again later")
	errMessageRejected = entity.DefineError(entity.Denied, "message_rejected",
		"this content was rejected by moderation")
	errMessageRejectedWithReason = entity.DefineError(entity.Denied, "message_rejected_with_reason",
		"{detail}")
)
