package staff

import "kith.example/actors/entity"

var (
	errTooManyStaff = entity.DefineError(entity.TooLarge, "too_many_staff",
		"the staff can have at most {max} members")
	errRecentKeyToken = entity.DefineError(entity.Conflict, "staff_account_has_key_token",
		"a server key issued a token for this account in the last {hours} hours; wait, or use another account")
)
