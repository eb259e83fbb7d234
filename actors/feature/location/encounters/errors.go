package encounters

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errEncountersDisabled = entity.DefineError(entity.Unsupported, "encounters_disabled",
		"the crossed paths feature is turned off on this server")
	errEncountersAdultsOnly = entity.DefineError(entity.Denied, "encounters_adults_only",
		"the crossed paths feature is available only to adults")
	errEncountersConsentRequired = entity.DefineError(entity.Denied, "encounters_consent_required",
		"turn on the crossed paths feature first")
	errEncounterNotFound = entity.DefineError(entity.NotFound, "encounter_not_found",
		"this user is not in your crossed paths list")
	errEncounterReportTooLate = entity.DefineError(entity.Invalid, "encounter_report_too_late",
		"the deadline for reporting encounters in this six-hour period has passed")
	errTooManyEncounterReports = entity.DefineError(entity.TooLarge, "too_many_encounter_reports",
		"you can report at most {limit} encounters per six-hour period")
)
