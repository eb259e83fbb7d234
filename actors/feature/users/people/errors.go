package people

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errSubscribersNotAcquainted = entity.DefineError(entity.Denied, "subscribers_not_acquainted",
		"subscribing to the same channel does not make users acquaintances")
	errGroupTooLargeForAcquaintance = entity.DefineError(entity.TooLarge, "group_too_large_for_acquaintance",
		"members count as acquaintances only in groups of up to {limit} members")
)
