package diagnostics

import "kith/actors/entity"

var errDiagnosticsConsentRequired = entity.DefineError(entity.Denied, "diagnostics_consent_required",
	"turn on crash and usage reports first")
