package trust

import (
	"fmt"

	"kith/actors/entity"
	"kith/actors/pb"
)

// Impose sanctions the user that c is about. It fills in the sanction's ID, case and time. For a measure
// without a case, c has no ID and only describes the subject.
func Impose(tx *entity.Tx, c *pb.Case, s *pb.Sanction) {
	if c.About == "" || c.AboutErased {
		return
	}
	s.CaseId, s.At = c.Id, tx.Now().UnixMilli()
	s.Id = DeriveCase(tx, fmt.Sprint("sanction ", tx.Self().ID, c.Subject.GetSeq(), s.Kind, s.At)).ID
	tx.Tell(entity.User(tx.Self().Tenant, c.About), &pb.ImposeSanctionRequest{Sanction: s})
}
