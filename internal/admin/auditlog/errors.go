package auditlog

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errAuditNotVerified = entity.DefineError(entity.Conflict, "audit_not_verified",
		"verification failed: {problem}")
)
