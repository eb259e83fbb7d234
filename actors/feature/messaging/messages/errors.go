package messages

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errPushContentRequiresKey = entity.DefineError(entity.Denied, "push_content_requires_key",
		"only the app's server can set the push notification of a message")
	errMessageExportDisabled = entity.DefineError(entity.Denied, "message_export_disabled",
		"this app's backend cannot read messages; turn on backend_reads_messages")
	errDailyForwardLimitReached = entity.DefineError(entity.TooLarge, "daily_forward_limit_reached",
		"you have forwarded too many messages today; try again tomorrow")
	errTooManyForwardedMessages = entity.DefineError(entity.TooLarge, "too_many_forwarded_messages",
		"you can forward at most {limit} messages at a time")
	errTooManyForwardedFiles = entity.DefineError(entity.TooLarge, "too_many_forwarded_files",
		"you can forward at most {limit} files at a time; select fewer messages")
	errForwardTooLarge = entity.DefineError(entity.TooLarge, "forward_too_large",
		"you can forward at most {kib} KB at a time; select fewer messages")
	errPostNotForwardable = entity.DefineError(entity.Denied, "post_not_forwardable",
		"posts and comments cannot be forwarded; share the post instead")
	errClearedMessageNotForwardable = entity.DefineError(entity.Denied, "cleared_message_not_forwardable",
		"message {seq} cannot be forwarded because the other user cleared the chat")
	errMessageEditedWhileAbsent = entity.DefineError(entity.NotFound, "message_edited_while_absent",
		"message {seq} is unavailable because it was edited while you were not a member")
	errMessageForwardedTooOften = entity.DefineError(entity.TooLarge, "message_forwarded_too_often",
		"you can forward the same message at most {limit} times")
	errEditRequiresAuthor = entity.DefineError(entity.Denied, "edit_requires_author",
		"you can edit only your own messages")
	errForwardedMessageNotEditable = entity.DefineError(entity.Denied, "forwarded_message_not_editable",
		"forwarded messages cannot be edited")
	errMessageNotEditable = entity.DefineError(entity.Denied, "message_not_editable",
		"this type of message cannot be edited; delete it and send a new one")
	errRevokeRequiresAuthor = entity.DefineError(entity.Denied, "revoke_requires_author",
		"you can delete only your own messages for everyone")
	errRevokeRequiresAuthorOrAdmin = entity.DefineError(entity.Denied, "revoke_requires_author_or_admin",
		"only the author or an admin can delete this message for everyone")
	errDeleteForMeUnsupported = entity.DefineError(entity.Invalid, "delete_for_me_unsupported",
		"tribe posts and comments cannot be deleted just for you")
	errClearHistoryUnsupported = entity.DefineError(entity.Invalid, "clear_history_unsupported",
		"only the history of a chat or channel can be cleared")
	errSlowModeSingleMessage = entity.DefineError(entity.TooLarge, "slow_mode_single_message",
		"slow mode is on; forward one message at a time")
	errTooManyMessagesToDelete = entity.DefineError(entity.TooLarge, "too_many_messages_to_delete",
		"you can delete at most {limit} messages at a time")
	errEditDisabled = entity.DefineError(entity.Expired, "edit_disabled",
		"editing messages is turned off")
	errRevokeDisabled = entity.DefineError(entity.Expired, "revoke_disabled",
		"deleting messages for everyone is turned off")
	errEditWindowExpired = entity.DefineError(entity.Expired, "edit_window_expired",
		"messages can be edited only within {seconds} of sending")
	errRevokeWindowExpired = entity.DefineError(entity.Expired, "revoke_window_expired",
		"messages can be deleted for everyone only within {seconds} of sending")
)
