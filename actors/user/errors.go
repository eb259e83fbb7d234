package user

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	ErrNotFound = entity.DefineError(entity.NotFound, "user_not_found",
		"user {user_id} was not found")
	ErrRequestNotFound = entity.DefineError(entity.NotFound, "request_not_found",
		"there is no request from this user; they may have canceled it")
	ErrLocationOnOtherDevice = entity.DefineError(entity.Denied, "location_on_other_device",
		"another of your devices is sharing your location")
	ErrNotSignedIn = entity.DefineError(entity.Unauthorized, "device_signed_out",
		"this device was signed out; sign in again")
	errAccountSuspended = entity.DefineError(entity.Restricted, "account_suspended",
		"this account is suspended")
	errAgeDeclarationRequired = entity.DefineError(entity.Restricted, "age_declaration_required",
		"a date of birth is required: call Ages.Declare, or add the birthdate claim to the token")
	errBelowMinimumAge = entity.DefineError(entity.Restricted, "below_minimum_age",
		"you are too young to use this server")
	errTermsNotAccepted = entity.DefineError(entity.Restricted, "terms_not_accepted",
		"read and accept the terms of this server before you continue")
	errAccountDeletionPending = entity.DefineError(entity.Restricted, "account_deletion_pending",
		"this account is scheduled for deletion; cancel the deletion to continue")
	errRequirementNotMet = entity.DefineError(entity.Restricted, "requirement_not_met",
		"this account does not meet a requirement of the server; see Devices.Requirements")
	errGuardianRequired = entity.DefineError(entity.Restricted, "guardian_required",
		"a parent or guardian must approve your account")
	errConsentChangedTooOften = entity.DefineError(entity.TooLarge, "consent_changed_too_often",
		"you have changed this consent too many times; you can now only withdraw it")
	errDeviceInfoTooLarge = entity.DefineError(entity.TooLarge, "device_info_too_large",
		"model, os, sdk, app, network_type and carrier must be at most {limit} bytes each")
	errOwnAccountDeleted = entity.DefineError(entity.Unauthorized, "own_account_deleted",
		"this account has been deleted")
	errUserRecentlyDeleted = entity.DefineError(entity.NotFound, "user_recently_deleted",
		"this user was deleted, and their ID cannot be reused yet")
	errUserNameTooLong = entity.DefineError(entity.TooLarge, "user_name_too_long",
		"first and last names can be at most {limit} characters each")
	errNameHasControlCharacters = entity.DefineError(entity.Invalid, "name_has_control_characters",
		"names cannot contain line breaks or control characters")
	errNameNotVisible = entity.DefineError(entity.Invalid, "name_not_visible",
		"the first name must contain at least one visible character")
	errModerationReasonRequired = entity.DefineError(entity.Invalid, "moderation_reason_required",
		"enter a reason")
	errUserNotProvisioned = entity.DefineError(entity.Denied, "user_not_provisioned",
		"user {user_id} does not exist, and accounts on this server must be created by the app")
	errNotAccountOwner = entity.DefineError(entity.Denied, "not_account_owner",
		"only the account's owner can do this")
	errCannotTargetSelf = entity.DefineError(entity.Invalid, "cannot_target_self",
		"you cannot do this to yourself; choose another user")
	errUserIDUnavailable = entity.DefineError(entity.Conflict, "user_id_unavailable",
		"the user ID {user_id} is not available; choose another")
	errAccountRequirementsUnmet = entity.DefineError(entity.Denied, "account_requirements_unmet",
		"this account is restricted; see Devices.Requirements for details")
	// ErrBotNotFound means that a bot is deleted, suspended, or not the caller's to manage.
	ErrBotNotFound = entity.DefineError(entity.NotFound, "bot_not_found",
		"this bot is not available")
	// ErrBotQueryExpired rejects a bot's answer to a query.
	ErrBotQueryExpired = entity.DefineError(entity.Expired, "bot_query_expired",
		"the query is too old, or its ID is invalid")
)
