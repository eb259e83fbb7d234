package nearby

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errNearbyVisibilityRequired = entity.DefineError(entity.Denied, "nearby_visibility_required",
		"make yourself visible to see people nearby")
	errInterestsConsentRequired = entity.DefineError(entity.Denied, "interests_consent_required",
		"agree to show shared interests to people nearby first")
	errTooManyInterests = entity.DefineError(entity.TooLarge, "too_many_interests",
		"you can have at most {limit} interests")
	errInterestTooLong = entity.DefineError(entity.TooLarge, "interest_too_long",
		"an interest can be at most {limit} characters long")
	errInvalidInterest = entity.DefineError(entity.Invalid, "invalid_interest",
		"an interest cannot be empty or contain control characters")
	errInterestsDailyLimit = entity.DefineError(entity.TooLarge, "interests_daily_limit",
		"you can add at most {limit} interests a day; try again later")
	errNearbyDurationTooLong = entity.DefineError(entity.TooLarge, "nearby_duration_too_long",
		"you can stay visible for at most {max_minutes} minutes at a time")
	errNearbyConsentRequired = entity.DefineError(entity.Denied, "nearby_consent_required",
		"agree to share your approximate location with people nearby first")
	errNearbyDisabled = entity.DefineError(entity.Unsupported, "nearby_disabled",
		"the people nearby feature is turned off on this server")
	errNearbyAdultsOnly = entity.DefineError(entity.Denied, "nearby_adults_only",
		"the people nearby feature is available only to adults")
	errNearbyAgeRequired = entity.DefineError(entity.Denied, "nearby_age_required",
		"enter your date of birth to use the people nearby feature")
	errNearbyDailyLimit = entity.DefineError(entity.TooLarge, "nearby_daily_limit",
		"you can make yourself visible at most {limit} times a day; try again later")
	errNearbyListExpired = entity.DefineError(entity.Expired, "nearby_list_expired",
		"this list of people nearby is out of date; load it again")
	errNearbySharingEnded = entity.DefineError(entity.NotFound, "nearby_sharing_ended",
		"you are not visible to people nearby")
)
