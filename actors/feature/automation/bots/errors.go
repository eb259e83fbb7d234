package bots

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errBotsDisabled = entity.DefineError(entity.Denied, "bots_disabled",
		"bots are turned off on this server")
	errTooManyBots = entity.DefineError(entity.TooLarge, "too_many_bots",
		"you can own at most {limit} bots")
	errButtonNotFound = entity.DefineError(entity.NotFound, "button_not_found",
		"this button is no longer available")
	errInvalidBotCommand = entity.DefineError(entity.Invalid, "invalid_bot_command",
		"a command must be 1 to 32 characters long and can contain only a-z, 0-9 and underscores")
)
