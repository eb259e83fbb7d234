package vault

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errVaultItemNotFound = entity.DefineError(entity.NotFound, "vault_item_not_found",
		"this item is not in your encrypted storage")
	errVaultVersionConflict = entity.DefineError(entity.Conflict, "vault_version_conflict",
		"another device has changed this item; reload it and try again")
	errVaultFull = entity.DefineError(entity.TooLarge, "vault_full",
		"your encrypted storage can hold at most {limit} items; delete some first")
)
