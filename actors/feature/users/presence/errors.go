package presence

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errStatusTooLong = entity.DefineError(entity.TooLarge, "status_too_long",
		"the status is too long; use at most {limit} characters")
)
