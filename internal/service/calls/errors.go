package calls

import "kith.example/actors/entity"

var errRelayUnavailable = entity.DefineError(entity.Unknown, "relay_unavailable",
	"the server could not assign a relay to the call; try again")
