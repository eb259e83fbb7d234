package dialogs

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errHiddenDialogNotPinnable = entity.DefineError(entity.Denied, "hidden_dialog_not_pinnable",
		"hidden chats cannot be pinned; unhide the chat first")
	errTooManyPinnedDialogs = entity.DefineError(entity.TooLarge, "too_many_pinned_dialogs",
		"you can pin at most {limit} chats; unpin one first")
	errInvalidSyncToken = entity.DefineError(entity.Invalid, "invalid_sync_token",
		"the sync token is not valid; use the token from the last response, or omit it for a full sync")
)
