package user

import "kith.example/actors/entity"

// Check verifies that the entity's number matches its user ID.
func Check(v *entity.View, report func(sentence string)) {
	account, ok := Accounts.Get(v)
	if ok && account.UserId != "" && entity.UserNumber(v.Self().Tenant, account.UserId) != v.Self().ID {
		report("user ID " + account.UserId + " does not match the entity number")
	}
}
