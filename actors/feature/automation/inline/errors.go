package inline

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errInlineBotNotAllowed = entity.DefineError(entity.Denied, "inline_bot_not_allowed",
		"allow this bot to receive your queries first")
	errInlineModeDisabled = entity.DefineError(entity.Denied, "inline_mode_disabled",
		"this bot does not answer inline queries")
)
