package pins

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errTooManyPins = entity.DefineError(entity.TooLarge, "too_many_pins",
		"a chat can have at most {limit} pinned messages; unpin one first")
)
