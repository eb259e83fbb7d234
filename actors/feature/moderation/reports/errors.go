package reports

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errCannotReportSelf = entity.DefineError(entity.Invalid, "cannot_report_self",
		"you cannot report yourself")
	errReportReasonRequired = entity.DefineError(entity.Invalid, "report_reason_required",
		"choose a reason for the report")
	errDailyReportLimitReached = entity.DefineError(entity.TooLarge, "daily_report_limit_reached",
		"you have reached your daily limit for reports; try again later")
)
