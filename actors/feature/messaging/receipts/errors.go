package receipts

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errNoReadReceiptsInChannels = entity.DefineError(entity.Denied, "no_read_receipts_in_channels",
		"read receipts are not available in channels")
	errNoReadReceiptsInTribes = entity.DefineError(entity.Denied, "no_read_receipts_in_tribes",
		"read receipts are not available in tribes")
	errReadReceiptsRequireAuthor = entity.DefineError(entity.Denied, "read_receipts_require_author",
		"only the sender can see who has read a message")
	errReadReceiptsHiddenInChat = entity.DefineError(entity.Denied, "read_receipts_hidden_in_chat",
		"you hide your read receipts in this chat, so you cannot see anyone else's")
	errReadReceiptsOff = entity.DefineError(entity.Denied, "read_receipts_off",
		"turn on read receipts to see who has read a message")
	errGroupTooLargeForReceipts = entity.DefineError(entity.TooLarge, "group_too_large_for_receipts",
		"read receipts are available only in groups of up to {limit} members")
	errReadReceiptsExpired = entity.DefineError(entity.Expired, "read_receipts_expired",
		"read receipts are available only for {hours} hours after a message is sent")
)
