package replica

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errLeaderLost = entity.DefineError(entity.Unknown, "leader_lost",
		"this server lost contact with its cluster, so the request may have taken effect; retry with the same request_id")
	errLeaderReplyUnreadable = entity.DefineError(entity.Unknown, "leader_reply_unreadable",
		"the request took effect, but this server cannot decode the leader's response")
	errNodeBehind = entity.DefineError(entity.Overloaded, "node_behind",
		"this server is catching up with its cluster; retry with the same request_id")
)
