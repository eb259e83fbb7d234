package user

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// Files stores the user's uploads. The files feature writes to it.
var Files = entity.TableBy[pb.OwnFileKey]()

// HasFiles reports whether the user has any files.
func HasFiles(v entity.Viewer) bool {
	return Files.Any(v, nil)
}
