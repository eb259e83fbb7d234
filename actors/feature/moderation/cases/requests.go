package cases

import (
	"cmp"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

// openRightsRequest opens the caller's own request, or one that staff received by letter.
func openRightsRequest(tx *entity.Tx, c *pb.Case, req *pb.OpenCaseRequest) error {
	if _, known := pb.PrivacyRequest_Right_name[int32(req.Right)]; !known {
		return entity.ErrFieldInvalid.With("right", "must be a known right")
	}
	c.Request = &pb.PrivacyRequest{Right: cmp.Or(req.Right, pb.PrivacyRequest_OTHER), Letter: req.UserId != ""}
	if c.Request.Letter {
		if err := cmp.Or(openAsStaff(tx, c, req), trust.RequireText("identity_check", req.IdentityCheck)); err != nil {
			return err
		}
		trust.AddEntry(tx, c, &pb.CaseEntry{Type: pb.CaseEntry_NOTE, Author: trust.Actor(tx), StaffOnly: true, Text: req.IdentityCheck})
		return nil
	}
	if _, err := entity.Ask[*pb.DataRightsResponse](tx, &pb.CheckRequesterIdentityRequest{}); err != nil {
		return err
	}
	c.Request.Confirmed = tx.Caller().Key() == "" // A key can open a case without the scope to export or delete users.
	return openAsRequester(tx, c, req)
}
