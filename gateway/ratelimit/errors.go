package ratelimit

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	// ErrTenantRateLimited is the error for a request that Requests.TakeTenant rejects.
	ErrTenantRateLimited = entity.DefineError(entity.Exhausted, "tenant_rate_limited",
		"this app has exceeded its request quota; try again in a moment")
	errTenantConnectionQuota = entity.DefineError(entity.Exhausted, "tenant_connection_quota",
		"this app has reached its connection quota; try again later")
	errTooManyRequestsInFlight = entity.DefineError(entity.Exhausted, "too_many_requests_in_flight",
		"too many of your requests are still in progress; wait for them to finish")
	errTooManyLookups = entity.DefineError(entity.Exhausted, "too_many_lookups",
		"you have looked up too many usernames; try again in a few seconds")
)
