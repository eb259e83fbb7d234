package httpapi

import (
	"kith.example/actors/entity"
	"kith.example/gateway/wire"
)

// Errors that clients can receive.
var (
	errInvalidAdminBody = entity.DefineError(entity.Invalid, "invalid_admin_body",
		"the request body must be JSON such as {example}")
	errAccessRevoked = entity.DefineError(entity.Unauthorized, "access_revoked",
		"access was revoked during the request: {detail}")
	ErrUnsupportedMediaType = entity.DefineError(entity.Unsupported, "unsupported_media_type",
		"the Content-Type must be {supported}")
	errHTTPMethodNotAllowed = entity.DefineError(entity.Unsupported, "http_method_not_allowed",
		"this path supports only {allowed}")
	errImpersonationDenied = entity.DefineError(entity.Denied, "impersonation_denied",
		"only a server key can act as another user; remove the Kith-User header")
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
	errConsoleLinkExpired = entity.DefineError(entity.Unauthorized, "console_link_expired",
		"this link is no longer valid; run kith console to get a new one")
	errConsoleLinkNotLocal = entity.DefineError(entity.Denied, "console_link_not_local",
		"console links work only on the server's machine, or through an SSH tunnel to it")
	errConsoleLinkReused = entity.DefineError(entity.Unauthorized, "console_link_reused",
		"this link was already used; the session that used it has been signed out")
	errConsoleSessionRequired = entity.DefineError(entity.Unauthorized, "console_session_required",
		"you are not signed in; sessions expire after {hours} hours, or when the server restarts")
	errCommandInterrupted = entity.DefineError(entity.Unknown, "command_interrupted",
		"something went wrong on the server, but the request may have taken effect; retry with the same request_id")
	errAmbiguousHTTPFraming = entity.DefineError(entity.Invalid, "ambiguous_http_framing",
		"the HTTP request is ambiguous: {detail}")
	ErrPathNotFound = entity.DefineError(entity.Unsupported, "path_not_found",
		"this path does not exist; list the methods with GET /v1/")
	errConsoleNotOnSocket = entity.DefineError(entity.Denied, "console_not_on_socket",
		"the console is served at listen.internal; get its link with kith console")
	errOperatorSocketMismatch = entity.DefineError(entity.Denied, "operator_socket_mismatch",
		"a different program is listening at that address and pointed to this server's socket; select your server with --config")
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
	errNotOnGateway = entity.DefineError(entity.Denied, "not_on_gateway",
		"this is a gateway; run operator commands on a node, and read /metrics with the token in operator.metrics_token_file")
	errMetricsTokenRequired = entity.DefineError(entity.Unauthorized, "metrics_token_required",
		"metrics are available only on the operator socket {socket}, or with the token in operator.metrics_token_file")
	errOperatorSocketRequired = entity.DefineError(entity.Denied, "operator_socket_required",
		"this page is available only on the operator socket; run: curl --unix-socket {socket} http://localhost{path}")
	errHostNotAllowed = entity.DefineError(entity.Denied, "host_not_allowed",
		"the host name \"{host}\" is not allowed; use an IP address such as 127.0.0.1, or add the name to operator.names")
	errCrossSiteRequest = entity.DefineError(entity.Denied, "cross_site_request",
		"requests from other websites are not allowed here")
	errTooManyConcurrentRequests = entity.DefineError(entity.Exhausted, "too_many_concurrent_requests",
		"too many simultaneous requests from your IP address; the limit is {limit}")
	errHTTPRateLimited = entity.DefineError(entity.Exhausted, "http_rate_limited",
		"too many requests; the limit is {limit} per minute")
	errUpgradeRequired = entity.DefineError(entity.Unsupported, "upgrade_required",
		"this path accepts only WebSocket connections; "+wire.ProxyAdvice)
	errMalformedHTTP = entity.DefineError(entity.Invalid, "malformed_http",
		"the request is not valid HTTP")
	errAdminOperationFailed = entity.DefineError(entity.Internal, "admin_operation_failed",
		"the operation failed: {detail}")
	errRequestTimeout = entity.DefineError(entity.Expired, "request_timeout",
		"the request did not arrive in time; check your connection, and try again")
	errDataDirMismatch = entity.DefineError(entity.Conflict, "data_dir_mismatch",
		"the server at {address} uses the data directory {actual}, not {expected}; pass the right server's address with --addr, or correct --data-dir")
	errHeadersTooLarge = entity.DefineError(entity.TooLarge, "headers_too_large",
		"the request headers are larger than {limit} bytes")
	errOperatorPathNotFound = entity.DefineError(entity.Unsupported, "operator_path_not_found",
		"this path does not exist; use /console/, /healthz, /readyz, /metrics, /version or "+profiles)
)
