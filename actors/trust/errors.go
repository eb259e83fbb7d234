package trust

import "kith.example/actors/entity"

// Errors that the features with cases share.
var (
	ErrCaseNotFound = entity.DefineError(entity.NotFound, "case_not_found",
		"the case does not exist, or you cannot see it")
	ErrStaffRoleRequired = entity.DefineError(entity.Denied, "staff_role_required",
		"you do not have the staff role that this requires")
	ErrAttachmentTooLarge = entity.DefineError(entity.TooLarge, "case_attachment_too_large",
		"an attachment can be at most {max} MB")
	errOwnCase = entity.DefineError(entity.Denied, "own_case",
		"you cannot review your own report or request; leave it to another reviewer")
	errClaimRequired = entity.DefineError(entity.Denied, "case_claim_required",
		"claim the case first, which records your access in the audit log")
)
