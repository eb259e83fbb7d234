package payments

import "kith.example/actors/entity"

var (
	errCheckoutUnavailable = entity.DefineError(entity.Overloaded, "checkout_unavailable",
		"the payment provider is not responding; try again later")
	errCheckoutRejected = entity.DefineError(entity.Conflict, "checkout_rejected",
		"the payment provider rejected this order; contact the seller")
)
