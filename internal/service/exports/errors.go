package exports

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errExportDownloadInProgress = entity.DefineError(entity.Conflict, "export_download_in_progress",
		"your data export is already being downloaded; wait for that download to finish")
	errTooManyExportDownloads = entity.DefineError(entity.Overloaded, "too_many_export_downloads",
		"too many data exports are being downloaded; try again in a few minutes")
	errExportDownloadDenied = entity.DefineError(entity.Denied, "export_download_denied",
		"server keys cannot download data exports; use the user's token, or kith export")
)
