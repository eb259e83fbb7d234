package signin

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errCodeResendTooSoon = entity.DefineError(entity.Exhausted, "code_resend_too_soon",
		"a code was just sent; you can request another in {seconds} seconds")
	errTooManySignInAttempts = entity.DefineError(entity.Exhausted, "too_many_sign_in_attempts",
		"too many attempts; try again later, or use a device you have signed in on before")
	// ErrSignInRequired ends a session without making its client erase anything.
	ErrSignInRequired = entity.DefineError(entity.Unauthorized, "sign_in_required",
		"{cause}; sign in again")
	errProviderSignInRequired = entity.DefineError(entity.Denied, "provider_sign_in_required",
		"sign in with {provider} to continue using this account")
	errProviderNotRemovable = entity.DefineError(entity.Denied, "provider_not_removable",
		"your account is managed through {provider}, so you cannot remove this sign-in method")
	// ErrResetLinkInvalid does not say why, because the holder of an old link may not be the owner.
	ErrResetLinkInvalid = entity.DefineError(entity.Denied, "reset_link_invalid",
		"this link has expired or was already used; ask the server admin for a new one")
	errCodeExpired = entity.DefineError(entity.Expired, "code_expired",
		"this code is no longer valid; request a new one")
	errInvalidCredentialLabel = entity.DefineError(entity.Invalid, "invalid_credential_label",
		"a passkey name or password hint must be a single line of at most {limit} characters")
	errTooManyCredentials = entity.DefineError(entity.TooLarge, "too_many_credentials",
		"you can have at most {limit} sign-in methods; remove one first")
	errRecoveryEmailNotDistinct = entity.DefineError(entity.Conflict, "recovery_email_not_distinct",
		"your recovery email must be different from the email you sign in with")
	errTwoStepVerificationNotEnabled = entity.DefineError(entity.Conflict, "two_step_verification_not_enabled",
		"turn on two-step verification before you add a recovery email")
	errLastSignInMethod = entity.DefineError(entity.Conflict, "last_sign_in_method",
		"removing this would leave you unable to sign in; add another sign-in method first")
	errSecondFactorRequired = entity.DefineError(entity.Denied, "second_factor_required",
		"use your two-step verification password, a passkey, or a code sent to your recovery email")
	errTooManySignIns = entity.DefineError(entity.Exhausted, "too_many_sign_ins",
		"there have been too many sign-ins to this account; try again in an hour")
	errPasskeyCloned = entity.DefineError(entity.Denied, "passkey_cloned",
		"this passkey may have been copied; sign in with another method and remove the passkey")
	errProofAlreadyUsed = entity.DefineError(entity.Expired, "proof_already_used",
		"this verification was already used or is no longer valid; start over")
	errOldNumberNotVerified = entity.DefineError(entity.Denied, "old_number_not_verified",
		"verify your old phone number with a code first, or report it as lost")
	errNumberLookupFailed = entity.DefineError(entity.Overloaded, "number_lookup_failed",
		"could not check whether the phone number is in use: {detail}")
	errAccountRecoveryCooldown = entity.DefineError(entity.Exhausted, "account_recovery_cooldown",
		"an account recovery was just completed or canceled; try again in {minutes} minutes")
	errAccountRecoveryNotFound = entity.DefineError(entity.NotFound, "account_recovery_not_found",
		"no account recovery is in progress")
	errAccountRecoveryInProgress = entity.DefineError(entity.Denied, "account_recovery_in_progress",
		"account recovery is in progress, so you cannot do this until {time}")
	errAccountRecoveryUnavailable = entity.DefineError(entity.Denied, "account_recovery_unavailable",
		"account recovery is not available for this account yet; sign in and remove any devices and sign-in methods you do not recognize")
	errRecoveryCredentialRequired = entity.DefineError(entity.Denied, "recovery_credential_required",
		"to start or cancel account recovery, verify your identity with {label}")
	errRecoveryPasswordRequired = entity.DefineError(entity.Denied, "recovery_password_required",
		"to start or cancel account recovery, verify your identity with your password")
	errResetRequiresSignedInDevice = entity.DefineError(entity.Denied, "reset_requires_signed_in_device",
		"reset your two-step verification password on the device where you are already signed in")
	errDeviceNotTrusted = entity.DefineError(entity.Denied, "device_not_trusted",
		"you cannot do this on a new device yet; confirm this sign-in on another of your devices, or wait until {time}")
	errIdentityConfirmationRequired = entity.DefineError(entity.Denied, "identity_confirmation_required",
		"confirm your identity before you make this change")
	errCredentialTooNew = entity.DefineError(entity.Denied, "credential_too_new",
		"this sign-in method was added too recently to confirm changes; use your password or a passkey")
	errCredentialNotOwned = entity.DefineError(entity.Denied, "credential_not_owned",
		"this sign-in method is not linked to your account")
)
