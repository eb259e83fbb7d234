package ages

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errBirthDateAlreadySet = entity.DefineError(entity.Conflict, "birth_date_already_set",
		"you already entered a different date of birth; contact support to correct it")
	errInvalidBirthDate = entity.DefineError(entity.Invalid, "invalid_birth_date",
		"enter a valid date of birth in the past, such as 2001-05-31")
	errAgesDisabled = entity.DefineError(entity.Denied, "ages_disabled",
		"this server does not collect users' ages")
	errInvalidCountry = entity.DefineError(entity.Invalid, "invalid_country",
		"enter a valid country code, such as DE")
	errTooManyAgeReports = entity.DefineError(entity.TooLarge, "too_many_age_reports",
		"you recently reported {limit} users; contact support to report more")
	errUnderageEraseRequired = entity.DefineError(entity.Conflict, "underage_erase_required",
		"this date of birth makes the user too young for this server; erase their account instead")
	errUserNotUnderage = entity.DefineError(entity.Conflict, "user_not_underage",
		"the user is old enough according to this date of birth and country, so the account was not deleted")
)
