package devices

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errTooManyDevices = entity.DefineError(entity.Denied, "too_many_devices",
		"you are signed in on too many devices of this type (the limit is {limit}); sign out of one first")
	errDeviceNotFound = entity.DefineError(entity.NotFound, "device_not_found",
		"that device is not signed in to your account")
	errTokenIssueTimeRequired = entity.DefineError(entity.Unauthorized, "token_issue_time_required",
		"this device was signed out; use a new token with an iat claim later than the sign-out")
	errDeviceRecentlySignedOut = entity.DefineError(entity.Expired, "device_recently_signed_out",
		"this device was just signed out; reconnect with a new token")
	errTokenPredatesRestore = entity.DefineError(entity.Expired, "token_predates_restore",
		"the server was restored from a backup; reconnect with a new token")
	errSessionAgeReached = entity.DefineError(entity.Expired, "session_age_reached",
		"your session has reached its maximum age; sign in again")
)
