package limiter

import "kith.example/actors/entity"

// ErrShareExceeded is the default error for a party that has used up its share of a pool.
var ErrShareExceeded = entity.DefineError(entity.Exhausted, "fair_share_exceeded",
	"this account or app has too many requests in progress; try again in a moment")
