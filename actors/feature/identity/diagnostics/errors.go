package diagnostics

import "kith.example/actors/entity"

var errDiagnosticsConsentRequired = entity.DefineError(entity.Denied, "diagnostics_consent_required",
	"turn on crash and usage reports first")
