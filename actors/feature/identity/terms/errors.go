package terms

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errTermsVersionNotFound = entity.DefineError(entity.NotFound, "terms_version_not_found",
		"version {version} of the terms was not found")
	errTermsNotConfigured = entity.DefineError(entity.NotFound, "terms_not_configured",
		"this server has no terms to accept")
	errTermsChanged = entity.DefineError(entity.Conflict, "terms_changed",
		"the terms have changed; read version {version} before you accept")
)
