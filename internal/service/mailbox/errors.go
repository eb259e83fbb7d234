package mailbox

import "kith.example/actors/entity"

var (
	errBatchTooLarge = entity.DefineError(entity.TooLarge, "too_many_recipient_devices",
		"a request can address at most {limit} devices")
	errTimeout = entity.DefineError(entity.Unknown, "mailbox_timeout",
		"the server did not reach all recipients in time; try again")
)
