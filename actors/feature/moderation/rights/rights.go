// Package rights implements the outcomes of rights requests (rights.go) and legal orders (holds.go).
//
// A hold is a copy of the user's data export that belongs to the case (copies.go), so deleting messages and files
// needs no knowledge of holds. internal/service/holds writes and serves the copies.
package rights

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// Feature implements the DataRights and Holds services. The accounts, profiles and signin features handle the
// methods that use their tables.
var Feature = entity.Feature{Name: "rights", Parts: []entity.Part{
	trust.DefineOutcome(pb.CaseDecision_EXPORT, trust.Outcome{
		Kinds: requests(), KeepsOpen: true, Offered: canCopy, NeedsApproval: isUnconfirmed, Apply: applyExport,
	}),
	trust.DefineOutcome(pb.CaseDecision_CORRECT, trust.Outcome{
		Kinds: requests(), Offered: hasAccount, NeedsApproval: trust.IsAboutStaff, Validate: validateCorrection, Apply: applyCorrection,
	}),
	trust.DefineOutcome(pb.CaseDecision_ERASE, trust.Outcome{Kinds: requests(), Offered: hasAccount, NeedsApproval: erasureNeedsApproval, Apply: applyErasure}),
	trust.DefineOutcome(pb.CaseDecision_RESTRICT, trust.Outcome{
		Kinds:         requests(),
		Offered:       hasAccount,
		NeedsApproval: trust.IsAboutStaff,
		Apply:         applyRestriction,
	}),
	entity.Command(restrict),
	entity.Query(getRestriction),
	entity.Command(endRestriction),

	trust.DefineOutcome(pb.CaseDecision_HOLD, trust.Outcome{
		Kinds: orders(), KeepsOpen: true, Offered: canHold, NeedsApproval: always, Validate: validateHold, Apply: applyHold,
	}),
	trust.DefineOutcome(pb.CaseDecision_DISCLOSE, trust.Outcome{
		Kinds: orders(), KeepsOpen: true, Offered: trust.HasHold, NeedsApproval: always, Validate: validateDisclosure, Apply: applyDisclosure,
	}),
	entity.Command(setNotice),
	entity.Command(link),
	entity.Command(download),
	entity.Command(expire),
	entity.Before(beforeFinishCase),

	entity.ConsumedBy(entity.Consumer{Name: "holds", Events: []proto.Message{&pb.DataCopyRequested{}}}),
	entity.Command(retry),
	entity.Query(pending),
	entity.Command(start),
	entity.Command(savePart),
	entity.Command(finish),
	entity.Command(discard),
}}

func requests() []pb.Case_Kind { return []pb.Case_Kind{pb.Case_RIGHTS} }
func orders() []pb.Case_Kind   { return []pb.Case_Kind{pb.Case_LEGAL} }

func hasAccount(_ entity.Viewer, c *pb.Case) bool { return !c.AboutErased }

func isUnconfirmed(_ entity.Viewer, c *pb.Case) bool { return !c.Request.GetConfirmed() }

// erasureNeedsApproval keeps one reviewer from erasing a user who asked for something else.
func erasureNeedsApproval(v entity.Viewer, c *pb.Case) bool {
	return isUnconfirmed(v, c) || c.Request.Right != pb.PrivacyRequest_ERASURE
}

// applyExport gives a requester their export. For a letter, the case stays open so that staff can download a copy.
func applyExport(tx *entity.Tx, c *pb.Case, _ *pb.CaseDecision) error {
	if trust.Requester(tx, c) != "" {
		tellSubject(tx, c, &pb.GrantExportRequest{})
		trust.Close(tx, c)
		return nil
	}
	addCopy(tx, c, nil)
	renewCopies(tx, c)
	allowDownloads(tx, c)
	tellSubject(tx, c, &pb.NoteStaffExportRequest{})
	return nil
}

func validateCorrection(tx *entity.Tx, c *pb.Case, d *pb.CaseDecision) error {
	if proto.Size(d.Correction) == 0 {
		return entity.ErrFieldRequired.With("correction")
	}
	_, err := entity.Ask[*pb.DataRightsResponse](tx, &pb.CheckProfileCorrectionRequest{UserId: c.About, Correction: d.Correction})
	return err
}

func applyCorrection(tx *entity.Tx, c *pb.Case, d *pb.CaseDecision) error {
	tellSubject(tx, c, &pb.CorrectProfileRequest{Correction: d.Correction})
	return nil
}

func applyErasure(tx *entity.Tx, c *pb.Case, _ *pb.CaseDecision) error {
	tellSubject(tx, c, &pb.EraseAccountRequest{})
	return nil
}

func applyRestriction(tx *entity.Tx, c *pb.Case, _ *pb.CaseDecision) error {
	tellSubject(tx, c, &pb.RestrictProcessingRequest{})
	return nil
}

// tellSubject sends a command to the user that a case is about.
func tellSubject(tx *entity.Tx, c *pb.Case, req proto.Message) {
	tx.Tell(entity.User(tx.Self().Tenant, c.About), req)
}

func restrict(tx *entity.Tx, _ *pb.RestrictProcessingRequest) (*pb.DataRightsResponse, error) {
	for _, p := range policy.Purposes() {
		if err := user.WithdrawConsent(tx, p); err != nil {
			return nil, err
		}
	}
	if !user.ProcessingRestricted(tx) {
		user.ProcessingRestrictions.Put(tx, &pb.ProcessingRestriction{At: tx.Now().UnixMilli()})
		tx.Emit(&pb.ProcessingRestrictionChanged{Restricted: true})
	}
	return &pb.DataRightsResponse{}, nil
}

func getRestriction(v *entity.View, _ *pb.GetProcessingRestrictionRequest) (*pb.GetProcessingRestrictionResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	row, _ := user.ProcessingRestrictions.Get(v)
	return &pb.GetProcessingRestrictionResponse{Since: row.GetAt()}, nil
}

func endRestriction(tx *entity.Tx, _ *pb.EndProcessingRestrictionRequest) (*pb.EndProcessingRestrictionResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if user.ProcessingRestricted(tx) {
		user.ProcessingRestrictions.Delete(tx)
		tx.Emit(&pb.ProcessingRestrictionChanged{})
	}
	return &pb.EndProcessingRestrictionResponse{}, nil
}
