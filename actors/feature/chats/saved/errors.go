package saved

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errSavedMessagesIDCollision = entity.DefineError(entity.Conflict, "saved_messages_id_collision",
		"you cannot open Saved Messages because its ID collides with another chat's")
)
