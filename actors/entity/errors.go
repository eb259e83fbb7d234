package entity

// Errors of the kernel. Features can return the exported ones.
var (
	ErrInternal = DefineError(Internal, "internal",
		"something went wrong on the server; try again later")
	ErrServerOverloaded = errServerOverloaded.With(1)
	errServerOverloaded = DefineError(Overloaded, "server_overloaded",
		"the server is overloaded; try again in {retry_after} s")
	errDataCorrupted = DefineError(Damaged, "data_corrupted",
		"this data is corrupted on the server's disk; contact the operator")
	ErrServerStopping = DefineError(Overloaded, "server_stopping",
		"the server is shutting down; try again in a moment")
	ErrClusterUnreachable = DefineError(Overloaded, "cluster_unreachable",
		"this server cannot reach the rest of its cluster; retry with the same request_id")
	ErrRateLimited = DefineError(Exhausted, "rate_limited",
		"too many requests; try again in a few seconds")
	ErrFieldRequired = DefineError(Invalid, "field_required",
		"{field} is required")
	ErrFieldInvalid = DefineError(Invalid, "field_invalid",
		"{field} {requirement}")
	ErrFieldTooLong = DefineError(TooLarge, "field_too_long",
		"{field} is too long; use at most {limit} characters")
	ErrFieldTooLarge = DefineError(TooLarge, "field_too_large",
		"{field} is too large; the limit is {limit} bytes")
	ErrTooManyItems = DefineError(TooLarge, "too_many_items",
		"{field} has too many items; the limit is {limit}")
	ErrInvalidUserID = DefineError(Invalid, "invalid_user_id",
		"{field} is not valid: "+UserIDRule)
	ErrInvalidDeviceID = DefineError(Invalid, "invalid_device_id",
		"device_id is not valid: "+DeviceRule)
	ErrInvalidCursor = DefineError(Invalid, "invalid_cursor",
		"the cursor is not valid; use the one from the previous page, or start from the first page")
	ErrRequestIDReused = DefineError(Conflict, "request_id_reused",
		"this request_id was already used for a different request; use a new one")
	ErrLogNotFound = DefineError(NotFound, "log_not_found",
		"the event log does not exist, or you cannot read it")
	errLogTruncated = DefineError(Expired, "log_truncated",
		"events before seq {floor} are no longer stored; start from that seq, or from the end of the log")
	errRequestTooExpensive = DefineError(TooLarge, "request_too_expensive",
		"this request would read or change too much data; split it into smaller requests")
	ErrMethodNotFound = DefineError(Unsupported, "method_not_found",
		"this method does not exist; see /docs for the list of methods")
	errUserHeaderRequired = DefineError(Invalid, "user_header_required",
		"{method} must be called as a user; set the Kith-User header to a user id")
	errServerKeyRequired = DefineError(Denied, "server_key_required",
		"{method} requires a server key, without the Kith-User header")
	errServerKeyOnly = DefineError(Denied, "server_key_only",
		"only the app's backend can do this, because the policy key {key} is off")
	errHTTPOnly = DefineError(Unsupported, "http_only",
		"{method} is available only over HTTP")
	ErrTooManyPendingJobs = DefineError(Exhausted, "too_many_pending_jobs",
		"your earlier requests are still being processed; try again in a moment")
	errAssistantHasNoAccount = DefineError(NotFound, "assistant_has_no_account",
		"this user id belongs to an assistant, and assistants have no account")
	errTimerUnreadable = DefineError(Unsupported, "timer_unreadable",
		"this server cannot decode the scheduled request; upgrade it")
	errNothingToExport = DefineError(NotFound, "nothing_to_export",
		"cannot export the data of user {user_id}, who does not exist")
)
