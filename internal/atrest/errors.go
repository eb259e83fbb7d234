package atrest

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errStoreNotEncrypted = entity.DefineError(entity.Conflict, "store_not_encrypted",
		"this server's data is not encrypted; to encrypt it, restore a backup with kith restore --encrypt")
	errRewrapFailed = entity.DefineError(entity.Conflict, "rewrap_failed",
		"the keyring could not be rewrapped: {problem}")
)
