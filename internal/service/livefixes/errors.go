package livefixes

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errLiveTokenDenied = entity.DefineError(entity.Denied, "live_token_denied",
		"this device is not sharing that live location")
	errLiveTokenInvalid = entity.DefineError(entity.Unauthorized, "live_token_invalid",
		"the live location's token is invalid or has expired")
)
