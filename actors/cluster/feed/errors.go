package feed

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errTooManyGateways = entity.DefineError(entity.TooLarge, "too_many_gateways",
		"a cluster can have at most {limit} gateways")
	errNotForGateways = entity.DefineError(entity.Denied, "not_for_gateways",
		"a gateway can make only the requests of connected users")
)
