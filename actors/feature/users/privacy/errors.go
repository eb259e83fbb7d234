package privacy

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errTooManyBlockedUsers = entity.DefineError(entity.TooLarge, "too_many_blocked_users",
		"you can block at most {limit} users; unblock one first")
	errTooManyUnblocks = entity.DefineError(entity.TooLarge, "too_many_unblocks",
		"you have unblocked too many users today; try again later")
	errAudienceRestrictedForMinors = entity.DefineError(entity.Denied, "audience_restricted_for_minors",
		"users under 16 can allow this only for friends and contacts")
	errTooManyPrivacyExceptions = entity.DefineError(entity.TooLarge, "too_many_privacy_exceptions",
		"a privacy setting can have at most {limit} exceptions; remove some or choose a different audience")
)
