package botupdates

import "kith.example/actors/entity"

var errWebhookActive = entity.DefineError(entity.Conflict, "bot_webhook_active",
	"the bot has a webhook; delete it before polling for updates")
