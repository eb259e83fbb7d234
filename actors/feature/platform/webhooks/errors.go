package webhooks

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errMessageCheckUnavailable = entity.DefineError(entity.Overloaded, "message_check_unavailable",
		"the content was not accepted because the moderation service is not responding; try again later")
)
