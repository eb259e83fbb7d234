package user

import "kith/actors/entity"

// Errors that clients can receive.
var (
	ErrNotFound = entity.DefineError(entity.NotFound, "user_not_found",
		"user {user_id} was not found")
	ErrRequestNotFound = entity.DefineError(entity.NotFound, "request_not_found",
		"there is no request from this user; they may have canceled it")
	ErrLocationOnOtherDevice = entity.DefineError(entity.Denied, "location_on_other_device",
		"another of your devices is sharing your location")
	ErrNotSignedIn = entity.DefineError(entity.Unauthorized, "device_signed_out",
		"this device was signed out; sign in again")
)
