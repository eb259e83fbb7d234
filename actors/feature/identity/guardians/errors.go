package guardians

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errGuardianNotRequired = entity.DefineError(entity.Conflict, "guardian_not_required",
		"you do not need a guardian to use this server")
	errGuardianCodeInvalid = entity.DefineError(entity.NotFound, "guardian_code_invalid",
		"this code is not valid or was already used; ask for a new one")
	errCannotBeOwnGuardian = entity.DefineError(entity.Denied, "cannot_be_own_guardian",
		"you cannot be your own guardian")
	errGuardianMustBeAdult = entity.DefineError(entity.Denied, "guardian_must_be_adult",
		"only adults can be guardians")
	errGuardianDeviceShared = entity.DefineError(entity.Denied, "guardian_device_shared",
		"a guardian cannot share a device with the minor; accept the invitation on your own device")
	errTooManyWards = entity.DefineError(entity.TooLarge, "too_many_wards",
		"you can be the guardian of at most {limit} minors")
	errGuardianNoLongerRequired = entity.DefineError(entity.Conflict, "guardian_no_longer_required",
		"{user_id} no longer needs a guardian")
	errWardNotFound = entity.DefineError(entity.NotFound, "ward_not_found",
		"you are not the guardian of {user_id}")
)
