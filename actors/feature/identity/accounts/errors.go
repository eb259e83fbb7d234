package accounts

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errAccountNotFound = entity.DefineError(entity.NotFound, "account_not_found",
		"the account was not found")
	errErasureListUnavailable = entity.DefineError(entity.Overloaded, "erasure_list_unavailable",
		"the server cannot record the account deletion: {detail}")
	errExportRequestedRecently = entity.DefineError(entity.TooLarge, "export_requested_recently",
		"you recently requested a data export; you can request another after {time}")
	errExportNotFound = entity.DefineError(entity.NotFound, "export_not_found",
		"there is no data export to download; request one first")
	errExportNotReady = entity.DefineError(entity.Conflict, "export_not_ready",
		"your data export is not ready yet; download it after {time}")
	errInvalidIdleDays = entity.DefineError(entity.Invalid, "invalid_idle_days",
		"choose a period from {min} to {max} days")
)
