package auth

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	ErrExpired = entity.DefineError(entity.Unauthorized, "token_expired",
		"the token has expired; get a new one")
	ErrUnknownKey = entity.DefineError(entity.Unauthorized, "token_key_unknown",
		"the token's key id (kid) matches none of the tenant's keys; get a new token")
	ErrTokenRequired = entity.DefineError(entity.Unauthorized, "token_required",
		"a token is required; send it in the connect command, or over HTTP as \"Authorization: Bearer TOKEN\"")
	errTokenTooLong = entity.DefineError(entity.Unauthorized, "token_too_long",
		"the token is longer than {limit} bytes")
	errServerKeyHTTPOnly = entity.DefineError(entity.Unauthorized, "server_key_http_only",
		"server keys work only over HTTP; connect with a user's token")
	errTokenMalformed = entity.DefineError(entity.Unauthorized, "token_malformed",
		"the token is not a JWT")
	errTokenSignatureInvalid = entity.DefineError(entity.Unauthorized, "token_signature_invalid",
		"the token's signature is not valid; check the signing key")
	ErrTokenTenantUnknown = entity.DefineError(entity.Unauthorized, "token_tenant_unknown",
		"the token's tenant does not exist on this server")
	ErrTenantSuspended = entity.DefineError(entity.Denied, "tenant_suspended",
		"this app is suspended; contact the server's operator")
	errTokenHeaderInvalid = entity.DefineError(entity.Unauthorized, "token_header_invalid",
		"the token's {header} header {requirement}")
	errTokenClaimInvalid = entity.DefineError(entity.Unauthorized, "token_claim_invalid",
		"the token's {claim} claim {requirement}")
	errTokenLifetimeTooLong = entity.DefineError(entity.Unauthorized, "token_lifetime_too_long",
		"the token's lifetime exceeds the tenant's limit of {max_ttl}; set an earlier exp")
	errTokenNotYetValid = entity.DefineError(entity.Unauthorized, "token_not_yet_valid",
		"the token is not valid yet, because its {claim} claim is in the future; check the signer's clock")
	// ErrTooManyInvalidTokens rejects a token from an address that has sent too many invalid ones.
	ErrTooManyInvalidTokens = entity.DefineError(entity.Exhausted, "too_many_invalid_tokens",
		"too many invalid tokens were sent from your address; try again in a moment")
)
