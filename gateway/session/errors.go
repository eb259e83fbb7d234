package session

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errAlreadySubscribed = entity.DefineError(entity.Conflict, "already_subscribed",
		"this connection is already subscribed to the channel")
	errTooManyUserSubscriptions = entity.DefineError(entity.Exhausted, "too_many_user_subscriptions",
		"you are subscribed to too many users; unsubscribe from some first")
	errUserHasTooManySubscribers = entity.DefineError(entity.TooLarge, "user_has_too_many_subscribers",
		"too many clients are subscribed to this user; call People.Get instead")
	errUserSubscriptionsFull = entity.DefineError(entity.Overloaded, "user_subscriptions_full",
		"the server cannot accept more subscriptions to users; try again later")
	errInvalidUserChannel = entity.DefineError(entity.Invalid, "invalid_user_channel",
		"a user's channel must be named p:<user id>, with the optional data {\"conversation_id\": <number>}")
	errTokenIdentityChanged = entity.DefineError(entity.Unauthorized, "token_identity_changed",
		"the new token must be for the same user and device")
	errTooManyUnreadResponses = entity.DefineError(entity.Overloaded, "too_many_unread_responses",
		"too many responses are waiting to be read; read them before you send more requests")
	errResponseNotSent = entity.DefineError(entity.Unknown, "response_not_sent",
		"the command took effect, but its response could not be sent: {detail}")
	errResponseTooLarge = entity.DefineError(entity.TooLarge, "response_too_large",
		"the response is larger than {limit} bytes; request fewer items")
	errFrameTooLarge = entity.DefineError(entity.TooLarge, "frame_too_large",
		"the request is larger than {limit} bytes; split it into smaller requests")
	errConnectPending = entity.DefineError(entity.Overloaded, "connect_pending",
		"too much data was sent before the connect command finished; wait for its response, and try again")
	errCommandNotSupported = entity.DefineError(entity.Unsupported, "command_not_supported",
		"this server supports only the commands connect, refresh, rpc, subscribe, unsubscribe and ping")
	errTooManyPendingSubscriptions = entity.DefineError(entity.Exhausted, "too_many_pending_subscriptions",
		"too many subscribe commands are in progress; wait for them to finish")
	errUnknownChannel = entity.DefineError(entity.NotFound, "unknown_channel",
		"the channel name is not valid; use c:<conversation id> or p:<user id>")
	errSubscriptionDenied = entity.DefineError(entity.Denied, "subscription_denied",
		"the chat does not exist, or you are not a member")
	errRoomAtCapacity = entity.DefineError(entity.Exhausted, "room_at_capacity",
		"this room is full; try again later")
	errSubscriptionCanceled = entity.DefineError(entity.Conflict, "subscription_canceled",
		"the client unsubscribed before the subscribe command finished")
	errRecoveryUnavailable = entity.DefineError(entity.Overloaded, "recovery_unavailable",
		"the server cannot restore your subscriptions right now: {detail}")
	errConnectingTooOften = entity.DefineError(entity.Exhausted, "connecting_too_often",
		"you are connecting too often; try again in a few seconds")
)
