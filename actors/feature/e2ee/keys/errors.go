package keys

import "kith.example/actors/entity"

var (
	errIdentityExists = entity.DefineError(entity.Conflict, "identity_exists",
		"this account already has encryption keys; enter your recovery key, or reset them")
	errIdentityChanged = entity.DefineError(entity.Conflict, "identity_changed",
		"this account's encryption keys have changed; link this device again")
	errTooManyAddresses = entity.DefineError(entity.TooLarge, "too_many_encryption_devices",
		"you can use encrypted chats on at most {limit} devices; sign out of one first")
	errTooManyKeyOwners = entity.DefineError(entity.TooLarge, "too_many_key_owners",
		"you can request the keys of at most {limit} users at a time")
	errTooManyOneTimeKeys = entity.DefineError(entity.TooLarge, "too_many_one_time_keys",
		"you can upload at most {limit} one-time keys at a time")
)
