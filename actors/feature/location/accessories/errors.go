package accessories

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errTooManyAccessories = entity.DefineError(entity.TooLarge, "too_many_accessories",
		"you can pair at most {limit} accessories; unpair one first")
	errInvalidAccessoryName = entity.DefineError(entity.Invalid, "invalid_accessory_name",
		"an accessory name must be a single line of 1 to {max} characters")
	errAccessoryNotFound = entity.DefineError(entity.NotFound, "accessory_not_found",
		"the accessory was not found")
)
