package httpapi

import (
	"kith.example/actors/entity"
	"kith.example/gateway/wire"
)

// Errors that clients can receive.
var (
	errAccessRevoked = entity.DefineError(entity.Unauthorized, "access_revoked",
		"access was revoked during the request: {detail}")
	ErrUnsupportedMediaType = entity.DefineError(entity.Unsupported, "unsupported_media_type",
		"the Content-Type must be {supported}")
	errHTTPMethodNotAllowed = entity.DefineError(entity.Unsupported, "http_method_not_allowed",
		"this path supports only {allowed}")
	errImpersonationDenied = entity.DefineError(entity.Denied, "impersonation_denied",
		"only a server key can act as another user; remove the Kith-User header")
	errPreviewTokenInvalid = entity.DefineError(entity.Unauthorized, "preview_token_invalid",
		"the preview token is malformed, has expired, or belongs to a device that was signed out")
	errPreviewTokenDenied = entity.DefineError(entity.Denied, "preview_token_denied",
		"a preview token can call only Mailbox.Read, Keys.Get and Messages.History")
	errTokenOutdated = entity.DefineError(entity.Unauthorized, "token_outdated",
		"a new token is required: {detail}")
	errDeviceCheckTimeout = entity.DefineError(entity.Overloaded, "device_check_timeout",
		"the server could not check whether this device is signed in; try again")
	errBodyTooLarge = entity.DefineError(entity.TooLarge, "body_too_large",
		"the request body is larger than {limit} bytes")
	errMalformedBody = entity.DefineError(entity.Invalid, "malformed_body",
		"the request body does not match its Content-Length or Transfer-Encoding header")
	errQueryTimeout = entity.DefineError(entity.Overloaded, "query_timeout",
		"the request timed out; try again")
	errCommandTimeout = entity.DefineError(entity.Unknown, "command_timeout",
		"the request timed out, but may have taken effect; retry with the same request_id")
	errIdempotencyKeyMismatch = entity.DefineError(entity.Invalid, "idempotency_key_mismatch",
		"the Idempotency-Key header and request_id differ; send only one, or the same value in both")
	errCommandInterrupted = entity.DefineError(entity.Unknown, "command_interrupted",
		"something went wrong on the server, but the request may have taken effect; retry with the same request_id")
	errAmbiguousHTTPFraming = entity.DefineError(entity.Invalid, "ambiguous_http_framing",
		"the HTTP request is ambiguous: {detail}")
	ErrPathNotFound = entity.DefineError(entity.Unsupported, "path_not_found",
		"this path does not exist; list the methods with GET /v1/")
	errInsufficientScope = entity.DefineError(entity.Denied, "insufficient_scope",
		"this request requires a key with the {scope} scope")
	errServerKeyInvalid = entity.DefineError(entity.Unauthorized, "server_key_invalid",
		"this server key does not exist, has expired or was revoked")
	errServerKeyAddressDenied = entity.DefineError(entity.Denied, "server_key_address_denied",
		"this server key cannot be used from your IP address")
	errUnsupportedContentEncoding = entity.DefineError(entity.Unsupported, "unsupported_content_encoding",
		"the request body must not be compressed")
	errUnsupportedCharset = entity.DefineError(entity.Unsupported, "unsupported_charset",
		"the charset must be utf-8")
	errNotAcceptable = entity.DefineError(entity.Unsupported, "not_acceptable",
		"the Accept header must allow {supported}")
	errNodeLost = entity.DefineError(entity.Unknown, "node_lost",
		"the gateway lost its connection to the server, so the request may have taken effect; retry with the same request_id")
	errTooManyConcurrentRequests = entity.DefineError(entity.Exhausted, "too_many_concurrent_requests",
		"too many simultaneous requests from your IP address; the limit is {limit}")
	errHTTPRateLimited = entity.DefineError(entity.Exhausted, "http_rate_limited",
		"too many requests; the limit is {limit} per minute")
	errUpgradeRequired = entity.DefineError(entity.Unsupported, "upgrade_required",
		"this path accepts only WebSocket connections; "+wire.ProxyAdvice)
	errMalformedHTTP = entity.DefineError(entity.Invalid, "malformed_http",
		"the request is not valid HTTP")
	errRequestTimeout = entity.DefineError(entity.Expired, "request_timeout",
		"the request did not arrive in time; check your connection, and try again")
	errHeadersTooLarge = entity.DefineError(entity.TooLarge, "headers_too_large",
		"the request headers are larger than {limit} bytes")
)
