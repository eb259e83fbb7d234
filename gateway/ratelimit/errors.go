package ratelimit

import "kith/actors/entity"

// Errors that clients can receive.
var (
	errTooManyRequestsInFlight = entity.DefineError(entity.Exhausted, "too_many_requests_in_flight",
		"too many of your requests are still in progress; wait for them to finish")
	errTooManyLookups = entity.DefineError(entity.Exhausted, "too_many_lookups",
		"you have looked up too many usernames; try again in a few seconds")
)
