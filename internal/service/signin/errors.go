package signin

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errUserExists = entity.DefineError(entity.Conflict, "user_exists",
		"user {user} already exists")
	errSignInAddressTooLong = entity.DefineError(entity.TooLarge, "sign_in_address_too_long",
		"an email address or phone number can be at most {limit} characters long")
	errInvalidEmail = entity.DefineError(entity.Invalid, "invalid_email",
		"enter an email address like name@example.org, with no accented or non-Latin letters before the @")
	errInvalidPhoneNumber = entity.DefineError(entity.Invalid, "invalid_phone_number",
		"this phone number is not valid; check the country code and the number of digits")
	errInvalidEmailOrPhone = entity.DefineError(entity.Invalid, "invalid_email_or_phone",
		"enter an email address, or a phone number that starts with + and the country code")
	errSignInRateLimited = entity.DefineError(entity.Exhausted, "sign_in_rate_limited",
		"too many {budget}; try again in {seconds} seconds")
	errPhoneCountryNotSupported = entity.DefineError(entity.Denied, "phone_country_not_supported",
		"this server cannot send codes to phone numbers in that country")
	errCodeDeliveryNotSupported = entity.DefineError(entity.Unsupported, "code_delivery_not_supported",
		"this server cannot send codes by {method}; use another sign-in method")
	errCodeIncorrect = entity.DefineError(entity.Denied, "code_incorrect",
		"the code is incorrect; check it and try again")
	errRecoveryRequiresEmail = entity.DefineError(entity.Invalid, "recovery_requires_email",
		"only an email address can be used to reset your two-step verification password")
	errVerifiedRequiresServerKey = entity.DefineError(entity.Denied, "verified_requires_server_key",
		"only a server key can add an email address or phone number without a code")
	errCredentialInUse = entity.DefineError(entity.Conflict, "credential_in_use",
		"this sign-in method is linked to another account; remove it from that account first")
	errEmailUndeliverable = entity.DefineError(entity.Invalid, "email_undeliverable",
		"email cannot be sent to this address; check it and try again")
	errCredentialBarred = entity.DefineError(entity.Denied, "credential_barred",
		"this sign-in method belonged to a restricted account and cannot be used until {time}")
	errCredentialFromRestrictedAccount = entity.DefineError(entity.Denied, "credential_from_restricted_account",
		"this sign-in method belonged to a restricted account and cannot be used for another account yet")
	errCredentialAccountMismatch = entity.DefineError(entity.Conflict, "credential_account_mismatch",
		"this sign-in method belongs to a different account")
	errCredentialBeingReleased = entity.DefineError(entity.Overloaded, "credential_being_released",
		"this sign-in method belongs to an account that is being deleted; try again in a moment")
	errNoAccountToRecover = entity.DefineError(entity.NotFound, "no_account_to_recover",
		"no account can be recovered with this sign-in method")
	errSignUpClosed = entity.DefineError(entity.Denied, "sign_up_closed",
		"you do not have an account, and this server is not accepting new sign-ups")
	errInvitationRequired = entity.DefineError(entity.Denied, "invitation_required",
		"you do not have an account, and this server is by invitation only; ask a member for an invite link")
	errWrongRegion = entity.DefineError(entity.Denied, "wrong_region",
		"accounts for your country are stored in the region {region}; sign up at {url}")
	errRegionUnavailable = entity.DefineError(entity.Overloaded, "region_unavailable",
		"accounts for your country are stored in the region {region}, but {url} is not responding; try again later")
	errNoRegion = entity.DefineError(entity.Denied, "no_region",
		"sign-up is not available in your country")
	errPasskeysUnavailable = entity.DefineError(entity.Unsupported, "passkeys_unavailable",
		"passkeys are not available on this server; the operator must set a domain name in public_url and valid passkey_origins")
	errPasskeyInvalid = entity.DefineError(entity.Denied, "passkey_invalid",
		"this passkey could not be verified; try another passkey or sign-in method")
	errInvalidPasswordLength = entity.DefineError(entity.Invalid, "invalid_password_length",
		"a password must be {min} to {max} characters long")
	errPasswordTooWeak = entity.DefineError(entity.Invalid, "password_too_weak",
		"this password is too easy to guess; choose another")
	errPasswordBreached = entity.DefineError(entity.Invalid, "password_breached",
		"this password has appeared in a data breach; choose another")
	errPasswordIncorrect = entity.DefineError(entity.Denied, "password_incorrect",
		"the password is incorrect")
	errUsernameUnavailable = entity.DefineError(entity.Conflict, "username_unavailable",
		"this username is not available; choose another")
	errPasswordSignUpDisabled = entity.DefineError(entity.Denied, "password_sign_up_disabled",
		"this server does not allow signing up with only a username and password")
	errHintContainsPassword = entity.DefineError(entity.Invalid, "hint_contains_password",
		"the hint must not contain the password")
	errProofOfWorkInvalid = entity.DefineError(entity.Invalid, "proof_of_work_invalid",
		"proof_of_work does not solve a challenge for this installation and recipient; omit it to get a new challenge")
	errProofOfWorkExpired = entity.DefineError(entity.Expired, "proof_of_work_expired",
		"proof_of_work has expired or was already used; omit it to get a new challenge")
	errSignInProviderNotFound = entity.DefineError(entity.NotFound, "sign_in_provider_not_found",
		"this sign-in provider is not configured on this server")
	errProviderSignInFailed = entity.DefineError(entity.Denied, "provider_sign_in_failed",
		"signing in with {provider} failed; try again")
	errProviderAccountNotAllowed = entity.DefineError(entity.Denied, "provider_account_not_allowed",
		"this {provider} account does not have access to this server; use another account, or ask your administrator")
	errProviderEmailUnverified = entity.DefineError(entity.Denied, "provider_email_unverified",
		"{provider} has not verified your email address; verify it there, or ask your administrator")
	errProviderEmailInUse = entity.DefineError(entity.Conflict, "provider_email_in_use",
		"your email address belongs to an account that is linked to a different {provider} account; ask your administrator")
	errSignInNotEnabled = entity.DefineError(entity.Unsupported, "sign_in_not_enabled",
		"sign-in requires a tenant with accounts = \"kith\"; if there are several, set installation.tenant")
	errInvalidInstallationSecret = entity.DefineError(entity.Invalid, "invalid_installation_secret",
		"installation.secret must be {min} to {max} random characters; generate it once and store it in the app")
	errSignInTimeout = entity.DefineError(entity.Unknown, "sign_in_timeout",
		"the request timed out; try again")
	errSignInServiceUnavailable = entity.DefineError(entity.Overloaded, "sign_in_service_unavailable",
		"{service} is not responding; try again in a moment")
	errChallengeInvalid = entity.DefineError(entity.Invalid, "challenge_invalid",
		"this sign-in request is not valid or was started on another device; start over")
	errChallengeExpired = entity.DefineError(entity.Expired, "challenge_expired",
		"this sign-in request has expired; start over")
	errRefreshTokenInvalid = entity.DefineError(entity.Unauthorized, "refresh_token_invalid",
		"your session is no longer valid; sign in again")
	errRefreshTokenReused = entity.DefineError(entity.Unauthorized, "refresh_token_reused",
		"this device was signed out because its session may have been stolen; sign in again")
	errExpiresInTooLarge = entity.DefineError(entity.TooLarge, "expires_in_too_large",
		"expires_in must be at most {seconds} seconds")
	errPasswordHashingOverloaded = entity.DefineError(entity.Overloaded, "password_hashing_overloaded",
		"the server is handling too many password requests; try again in a moment")
	errLocalOnly = entity.DefineError(entity.Denied, "local_only",
		"this page is available only on the server's machine")
)
