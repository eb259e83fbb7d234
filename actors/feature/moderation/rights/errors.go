package rights

import "kith.example/actors/entity"

var (
	errCopyNotFound = entity.DefineError(entity.NotFound, "data_copy_not_found",
		"the copy does not exist, or has been deleted")
	errCopyNotReady = entity.DefineError(entity.Conflict, "data_copy_not_ready",
		"the copy is still being written; try again later")
	errCannotCopy = entity.DefineError(entity.Conflict, "data_copy_unavailable",
		"no new copy can be made, because the account was deleted or the case already has {max} copies")
	errDisclosureRequired = entity.DefineError(entity.Denied, "disclosure_required",
		"a disclosure must be approved before you can download this copy")
	errScopeTooLarge = entity.DefineError(entity.TooLarge, "hold_scope_too_large",
		"a hold can name at most {max} conversations")
	errInvalidHoldPeriod = entity.DefineError(entity.Invalid, "invalid_hold_period",
		"the period must start in the past, and end after it starts")
)
