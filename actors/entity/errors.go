package entity

// Errors that any package can return.
var (
	ErrInternal = DefineError(Internal, "internal",
		"something went wrong on the server; try again later")
	ErrServerOverloaded = DefineError(Overloaded, "server_overloaded",
		"the server is overloaded; try again in a moment")
	ErrServerStopping = DefineError(Overloaded, "server_stopping",
		"the server is shutting down; try again in a moment")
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
)
