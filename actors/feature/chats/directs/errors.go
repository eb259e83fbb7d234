package directs

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errCannotMessageSelf = entity.DefineError(entity.Invalid, "cannot_message_self",
		"you cannot start a chat with yourself")
	errRecipientBlocked = entity.DefineError(entity.Denied, "recipient_blocked",
		"you blocked this user; unblock them to send a message")
	errDirectIDCollision = entity.DefineError(entity.Conflict, "direct_id_collision",
		"you cannot start a chat with {user_id} because its ID collides with another chat's")
	errTooManyMessageRequests = entity.DefineError(entity.TooLarge, "too_many_message_requests",
		"you have sent too many message requests today; try again tomorrow")
	errRecipientDeleted = entity.DefineError(entity.NotFound, "recipient_deleted",
		"this user has deleted their account")
	errCannotMessageUser = entity.DefineError(entity.Denied, "cannot_message_user",
		"you cannot send messages to this user")
	errPersonalLinkInvalid = entity.DefineError(entity.NotFound, "personal_link_invalid",
		"this invite link does not work; ask its owner for a new one")
	errNotDirectChat = entity.DefineError(entity.Invalid, "not_direct_chat",
		"this is available only in one-to-one chats")
	errMessageRequestPending = entity.DefineError(entity.Denied, "message_request_pending",
		"accept or decline this message request first")
	errNotMessageRequest = entity.DefineError(entity.Denied, "not_message_request",
		"this chat is not a message request; block the user to stop receiving their messages")
	errClearHistoryDisabled = entity.DefineError(entity.Denied, "clear_history_disabled",
		"clearing a chat for both sides is turned off; you can delete messages for yourself")
	errMessageRequestLimitReached = entity.DefineError(entity.Denied, "message_request_limit_reached",
		"you can send only {limit} messages until this user accepts your request")
)
