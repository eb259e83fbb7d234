package webhooks

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errWebhookUnavailable = entity.DefineError(entity.Overloaded, "webhook_unavailable",
		"the tenant's webhook is not responding; try again later")
)
