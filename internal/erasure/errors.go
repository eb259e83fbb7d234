package erasure

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errTenantDeletionNotRecorded = entity.DefineError(entity.Overloaded, "tenant_deletion_not_recorded",
		"the tenant was deleted, but a restore could bring it back until the erasure list can be written; the server keeps trying: {error}")
	errErasureListWriteFailed = entity.DefineError(entity.Overloaded, "erasure_list_write_failed",
		"the erasure list could not be written; check the server log")
)
