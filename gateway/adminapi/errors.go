package adminapi

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	ErrTenantNotConfigured = entity.DefineError(entity.NotFound, "tenant_not_configured",
		"the tenant {tenant} does not exist; see kith tenant list")
	ErrInvalidArgument = entity.DefineError(entity.Invalid, "invalid_operator_argument",
		"invalid argument: {detail}")
	errInvalidAdminBody = entity.DefineError(entity.Invalid, "invalid_admin_body",
		"the request body must be JSON such as {example}")
	errConsoleLinkExpired = entity.DefineError(entity.Unauthorized, "console_link_expired",
		"this link is no longer valid; run kith console to get a new one")
	errConsoleLinkNotLocal = entity.DefineError(entity.Denied, "console_link_not_local",
		"console links work only on the server's machine, or through an SSH tunnel to it")
	errConsoleLinkReused = entity.DefineError(entity.Unauthorized, "console_link_reused",
		"this link was already used; the session that used it has been signed out")
	errConsoleSessionRequired = entity.DefineError(entity.Unauthorized, "console_session_required",
		"you are not signed in; sessions expire after {hours} hours, or when the server restarts")
	errConsoleNotOnSocket = entity.DefineError(entity.Denied, "console_not_on_socket",
		"the console is served at listen.internal; get its link with kith console")
	errOperatorSocketMismatch = entity.DefineError(entity.Denied, "operator_socket_mismatch",
		"a different program is listening at that address and pointed to this server's socket; select your server with --config")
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
	errAdminOperationFailed = entity.DefineError(entity.Internal, "admin_operation_failed",
		"the operation failed: {detail}")
	errDataDirMismatch = entity.DefineError(entity.Conflict, "data_dir_mismatch",
		"the server at {address} uses the data directory {actual}, not {expected}; pass the right server's address with --addr, or correct --data-dir")
	errOperatorPathNotFound = entity.DefineError(entity.Unsupported, "operator_path_not_found",
		"this path does not exist; use /console/, /healthz, /readyz, /metrics, /version or "+profiles)
)
