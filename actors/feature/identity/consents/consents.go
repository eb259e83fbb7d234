// Package consents records the purposes for which each user allows their data to be used.
package consents

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature registers the Consents service.
var Feature = entity.Feature{Name: "consents", Parts: []entity.Part{
	entity.Command(give),
	entity.Command(withdraw),
	entity.Query(list),
	entity.Query(history),
	entity.After(onConsentWithdrawn),
}}

func give(tx *entity.Tx, req *pb.GiveConsentRequest) (*pb.GiveConsentResponse, error) {
	p, err := find(tx, req.Purpose)
	if err != nil {
		return nil, err
	}
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	guardian, _ := user.Guardians.Get(tx)
	switch {
	case !p.Offered(tx):
		return nil, errConsentPurposeUnavailable.With(p.Name)
	case req.Version == 0:
		return nil, entity.ErrFieldRequired.With("version")
	case req.Version != p.Version:
		return nil, errConsentTextChanged
	case user.Consented(tx, p):
		return &pb.GiveConsentResponse{}, nil
	case user.NeedsGuardian(tx) && !slices.Contains(guardian.GetPurposes(), p.Name):
		return nil, errGuardianApprovalRequired
	case !user.MayTransfer(tx, p):
		return nil, errCrossBorderConsentRequired
	}
	if err := user.RecordConsent(tx, p.Name, p.Version, true); err != nil {
		return nil, err
	}
	tx.Emit(&pb.ConsentGiven{Purpose: p.Name})
	return &pb.GiveConsentResponse{}, nil
}

func withdraw(tx *entity.Tx, req *pb.WithdrawConsentRequest) (*pb.WithdrawConsentResponse, error) {
	p, err := find(tx, req.Purpose)
	if err != nil {
		return nil, err
	}
	return &pb.WithdrawConsentResponse{}, user.WithdrawConsent(tx, p)
}

// onConsentWithdrawn withdraws the consents that depend on the cross-border consent.
func onConsentWithdrawn(tx *entity.Tx, e *pb.ConsentWithdrawn) error {
	if e.Purpose != user.CrossBorder.Name {
		return nil
	}
	for _, p := range policy.Purposes() {
		if !user.NeedsCrossBorder(tx, p) {
			continue
		}
		if err := user.WithdrawConsent(tx, p); err != nil {
			return err
		}
	}
	return nil
}

// find returns the named purpose, and checks that the caller owns this account.
func find(v entity.Viewer, name string) (policy.Purpose, error) {
	p, ok := policy.PurposeOf(name)
	if !ok {
		return p, errConsentPurposeNotFound.With(name)
	}
	return p, user.RequireSelf(v)
}

func list(v *entity.View, _ *pb.ListConsentsRequest) (*pb.ListConsentsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	resp := &pb.ListConsentsResponse{}
	for _, p := range policy.Purposes() {
		if !p.Offered(v) && !user.Consented(v, p) { // List a discontinued purpose while its consent can still be withdrawn.
			continue
		}
		resp.Consents = append(resp.Consents, &pb.ConsentItem{
			Purpose: p.Name, About: p.About, Version: p.Version, Given: user.Consented(v, p), At: user.LastConsent(v, p.Name).GetAt(),
			NeedsCrossBorder: user.NeedsCrossBorder(v, p),
		})
	}
	return resp, nil
}

func history(v *entity.View, req *pb.ConsentHistoryRequest) (*pb.ConsentHistoryResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	resp := &pb.ConsentHistoryResponse{}
	last := uint32(after)
	for key, c := range user.Consents.ScanAfter(v, pb.ConsentByPurpose(req.Purpose), pb.ConsentKey{Purpose: req.Purpose, Room: last}) {
		if len(resp.Entries) == limit {
			resp.Cursor = entity.Cursor(uint64(last))
			break
		}
		last = key.Room
		resp.Entries = append(resp.Entries, &pb.ConsentEntry{Given: c.Given, Version: c.Version, At: c.At, DeviceId: c.Device, Recipients: c.Recipients})
	}
	return resp, nil
}
