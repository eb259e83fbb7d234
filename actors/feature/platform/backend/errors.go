package backend

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errUserMetadataTooLarge = entity.DefineError(entity.TooLarge, "user_metadata_too_large",
		"a user's metadata can be at most {limit} bytes")
	errInvalidServerKeyName = entity.DefineError(entity.Invalid, "invalid_server_key_name",
		"a key name must be 1 to {max} bytes long and contain no spaces")
	errServerKeyNameTaken = entity.DefineError(entity.Conflict, "server_key_name_taken",
		"a key named {name} already exists; choose another name")
	errTooManyServerKeys = entity.DefineError(entity.TooLarge, "too_many_server_keys",
		"a tenant can have at most {limit} server keys; revoke one first")
	errServerKeyNotFound = entity.DefineError(entity.NotFound, "server_key_not_found",
		"server key {name} was not found")
)
