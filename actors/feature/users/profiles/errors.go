package profiles

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errFirstNameRequired = entity.DefineError(entity.Invalid, "first_name_required",
		"enter your first name")
	errBioTooLong = entity.DefineError(entity.TooLarge, "bio_too_long",
		"your bio can be at most {limit} characters long")
	errInvalidBio = entity.DefineError(entity.Invalid, "invalid_bio",
		"your bio cannot contain control characters other than line breaks")
	errGenderTooLong = entity.DefineError(entity.TooLarge, "gender_too_long",
		"gender can be at most {limit} characters long")
	errNameContainsBadge = entity.DefineError(entity.Invalid, "name_contains_badge",
		"your name cannot contain check marks or warning signs, because they look like official badges")
	errUsernameTaken = entity.DefineError(entity.Conflict, "username_taken",
		"the username {username} is already taken")
	errUsernameNotOwned = entity.DefineError(entity.NotFound, "username_not_owned",
		"{username} is not your username")
	errUsernameNotFound = entity.DefineError(entity.NotFound, "username_not_found",
		"no user was found with the username {username}")
	errUsernameIsContactInfo = entity.DefineError(entity.Invalid, "username_is_contact_info",
		"usernames are public, so you cannot use a phone number or email address")
	errInvalidUsername = entity.DefineError(entity.Invalid, "invalid_username",
		"a username must be 1 to {max} characters long and can contain only a-z, 0-9, underscores, periods and hyphens")
	errInvalidUsernameCharacters = entity.DefineError(entity.Invalid, "invalid_username_characters",
		"a username must start with a letter and can contain only a-z, 0-9 and underscores")
	errInvalidUsernameLength = entity.DefineError(entity.Invalid, "invalid_username_length",
		"a username must be {min} to {max} characters long")
	errInvalidBotUsername = entity.DefineError(entity.Invalid, "invalid_bot_username",
		"the username of a bot must end in “bot”")
	errUsernameReservedForBots = entity.DefineError(entity.Invalid, "username_reserved_for_bots",
		"this username is reserved for bots")
)
