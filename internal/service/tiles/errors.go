package tiles

import "kith.example/actors/entity"

// Errors that clients can receive.
var errTileHostUnavailable = entity.DefineError(entity.Overloaded, "tile_host_unavailable",
	"the map provider is not responding; try again later")
