package mirror

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errPeerObjectNotFound = entity.DefineError(entity.NotFound, "peer_object_not_found",
		"the node does not have this object")
)
