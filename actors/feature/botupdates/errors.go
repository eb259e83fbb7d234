package botupdates

import "kith/actors/entity"

// ErrWebhookActive rejects a poll by a bot that has a webhook.
var ErrWebhookActive = entity.DefineError(entity.Conflict, "bot_webhook_active",
	"the bot has a webhook; delete it before polling for updates")
