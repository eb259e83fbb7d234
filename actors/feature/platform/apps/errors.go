package apps

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	// ErrNotDeveloper means that the caller is not a user of the developer portal's tenant.
	ErrNotDeveloper = entity.DefineError(entity.Denied, "developer_account_required",
		"this requires a developer account; sign in to the developer portal")

	errDetailsRequired = entity.DefineError(entity.Conflict, "developer_details_required",
		"enter your contact details before you create an app")
	errInvalidEmail = entity.DefineError(entity.Invalid, "invalid_developer_email",
		"enter an email address such as name@example.com")
	errInvalidPhone = entity.DefineError(entity.Invalid, "invalid_developer_phone",
		"enter a phone number with a plus sign and the country code")
	errInvalidAppName = entity.DefineError(entity.Invalid, "invalid_app_name",
		"an app name must have 1 to 24 lowercase letters, digits and hyphens, and cannot start with a hyphen")
	errAppNameTaken = entity.DefineError(entity.Conflict, "app_name_taken",
		"you already have an app with this name")
	errTooManyApps = entity.DefineError(entity.TooLarge, "too_many_apps",
		"you can have at most {limit} apps; delete one first")
)
