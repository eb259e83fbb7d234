package diagnostics

import "kith.example/actors/entity"

var errTooManyDiagnosticReports = entity.DefineError(entity.TooLarge, "too_many_diagnostic_reports",
	"too many crash and usage reports; send at most one per minute")
