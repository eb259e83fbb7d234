package user

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// Files has what the user has uploaded. The feature files writes it.
var Files = entity.TableBy[pb.OwnFileKey]()

// HasFiles reports whether the user has any files.
func HasFiles(v entity.Viewer) bool {
	return Files.Any(v, nil)
}
