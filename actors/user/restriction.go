package user

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// ProcessingRestrictions is written by the rights feature.
var ProcessingRestrictions = entity.OneRow[pb.ProcessingRestriction]()

// ProcessingRestricted reports whether staff have granted the user's restriction or objection. If so, only a
// person may sanction the user.
func ProcessingRestricted(v entity.Viewer) bool { return ProcessingRestrictions.Has(v) }
