package trust

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// The rights feature writes these tables.
var (
	// CopyParts lists the objects of a case's data copies, for downloads, backups and file checks.
	CopyParts = entity.TableBy[pb.DataCopyPartKey]()
	// LegalCases lists the open legal cases about a user, on the user's entity.
	LegalCases = entity.TableBy[pb.LegalCaseLinkKey]()
)

// HasHold reports whether a case has a legal hold.
func HasHold(_ entity.Viewer, c *pb.Case) bool { return c.Kind == pb.Case_LEGAL && len(c.Copies) > 0 }

// HoldPending reports whether an approved hold has yet to copy this user's data. It asks the cases, because a
// tell from the approval could arrive after the user's request to delete the account. An erasure waits for the copy,
// because a snapshot of the store would not survive a crash.
func HoldPending(v entity.Viewer) bool {
	var ids []uint64
	for key := range LegalCases.Scan(v, nil) {
		ids = append(ids, key.Id)
	}
	return slices.Contains(entity.Each(v, ids, func(id uint64) bool {
		resp, err := entity.Ask[*pb.DataCopyPendingResponse](v, &pb.DataCopyPendingRequest{CaseId: id})
		return err != nil || resp.Pending // An erasure cannot be undone, so it waits if the answer is unknown.
	}), true)
}
