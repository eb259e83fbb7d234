// Package guardians implements parental consent for minors.
//
// A minor creates a single-use code, which is a separate entity. The guardian accepts it from their
// own account. The minor's entity then decides, and notifies the guardian's.
package guardians

import (
	"cmp"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature registers the Guardians service and its hooks.
var Feature = entity.Feature{Name: "guardians", Parts: []entity.Part{
	entity.Command(invite),
	entity.Command(storeCode),
	entity.Query(show),
	entity.Command(accept),
	entity.Query(check),
	entity.After(endCode[*pb.PersonBlocked]),
	entity.After(endCode[*pb.DeviceSignedOut]),

	entity.Command(setGuardian),
	entity.Command(setWard),
	entity.Command(allow),
	entity.Command(withdraw),
	entity.Query(list),
	entity.After(endIfOldEnough),
	entity.After(resignIfMinor),
	entity.After(onAccountErased),
	entity.Before(beforeForgetRelation),
}}

// maxWards limits the minors per guardian. It is enough for a large family or a group home, but not for
// selling approvals.
const maxWards = 20

// wards stores the minors for whom the user is the guardian.
var wards = entity.TableBy[pb.GuardedMinorKey]()

// setGuardian runs on the minor. It ignores stale requests, such as those from a former guardian.
func setGuardian(tx *entity.Tx, req *pb.SetGuardianRequest) (*pb.SetGuardianResponse, error) {
	if err := user.Claim(tx, req.UserId); err != nil {
		return nil, err
	}
	guardian := cmp.Or(req.GuardianId, tx.Caller().User)
	old, _ := user.Guardians.Get(tx)
	switch {
	case req.Begins && !user.NeedsGuardian(tx): // The minor became old enough after creating the code.
		return &pb.SetGuardianResponse{}, nil
	case req.Begins && !useCode(tx, req.CodeExpiresAt): // The code was just invalidated.
		return &pb.SetGuardianResponse{}, nil
	case !req.Begins && old.GetUserId() != guardian: // The sender is no longer the guardian.
		return &pb.SetGuardianResponse{}, nil
	case req.Begins && old != nil && old.UserId != guardian:
		release(tx, old.UserId, req.UserId)
	}
	if req.Ends {
		user.Guardians.Delete(tx)
	} else {
		user.Guardians.Put(tx, &pb.Guardian{UserId: guardian, Purposes: req.Purposes, At: tx.Now().UnixMilli()})
		tx.Tell(entity.User(tx.Self().Tenant, guardian), &pb.SetWardRequest{UserId: guardian, WardId: req.UserId, Purposes: req.Purposes})
	}
	return &pb.SetGuardianResponse{}, restrict(tx, req.Purposes)
}

// restrict withdraws the minor's consent to everything except the given purposes. If the minor no longer
// has a guardian, it also restricts the account.
func restrict(tx *entity.Tx, purposes []string) error {
	for _, p := range policy.Purposes() {
		if slices.Contains(purposes, p.Name) {
			continue
		}
		if err := user.WithdrawConsent(tx, p); err != nil {
			return err
		}
	}
	tx.Emit(&pb.GuardianChanged{})
	if !user.Guardians.Has(tx) && user.NeedsGuardian(tx) {
		tx.Emit(&pb.UserRestricted{})
	}
	return nil
}

// release notifies a guardian's entity that the guardianship has ended.
func release(tx *entity.Tx, guardian, minor string) {
	tx.Tell(entity.User(tx.Self().Tenant, guardian), &pb.SetWardRequest{UserId: guardian, WardId: minor, Ends: true})
}

// endIfOldEnough ends the guardianship when the minor is old enough.
func endIfOldEnough(tx *entity.Tx, _ *pb.AgeChanged) error {
	guardian, ok := user.Guardians.Get(tx)
	account, _ := user.Accounts.Get(tx)
	if !ok || user.NeedsGuardian(tx) {
		return nil
	}
	user.Guardians.Delete(tx)
	release(tx, guardian.UserId, account.GetUserId())
	tx.Emit(&pb.GuardianChanged{})
	return nil
}

// resignIfMinor ends all guardianships held by a user who turns out to be a minor.
func resignIfMinor(tx *entity.Tx, _ *pb.AgeChanged) error {
	if !user.IsMinor(tx) {
		return nil
	}
	account, _ := user.Accounts.Get(tx)
	had := false
	for _, w := range wards.Scan(tx, nil) {
		had = true
		tx.Tell(entity.User(tx.Self().Tenant, w.UserId), &pb.SetGuardianRequest{UserId: w.UserId, GuardianId: account.GetUserId(), Ends: true})
	}
	if had {
		wards.DeleteAll(tx, nil)
		tx.Emit(&pb.WardsChanged{})
	}
	return nil
}

// setWard runs on the guardian. Only the minor's entity sends it, so updates arrive in order.
func setWard(tx *entity.Tx, req *pb.SetWardRequest) (*pb.SetWardResponse, error) {
	if err := user.Claim(tx, req.UserId); err != nil {
		return nil, err
	}
	key := pb.GuardedMinorKey{User: entity.UserNumber(tx.Self().Tenant, req.WardId)}
	if req.Ends {
		wards.Delete(tx, key)
	} else {
		wards.Put(tx, key, &pb.GuardedMinor{UserId: req.WardId, Purposes: req.Purposes, At: tx.Now().UnixMilli()})
	}
	tx.Emit(&pb.WardsChanged{})
	return &pb.SetWardResponse{}, nil
}

func allow(tx *entity.Tx, req *pb.AllowWardRequest) (*pb.AllowWardResponse, error) {
	if err := requireWard(tx, req.UserId); err != nil {
		return nil, err
	}
	if err := validate(req.Purposes); err != nil {
		return nil, err
	}
	tx.Tell(entity.User(tx.Self().Tenant, req.UserId), &pb.SetGuardianRequest{UserId: req.UserId, Purposes: req.Purposes})
	return &pb.AllowWardResponse{}, nil
}

func withdraw(tx *entity.Tx, req *pb.WithdrawGuardianRequest) (*pb.WithdrawGuardianResponse, error) {
	if err := requireWard(tx, req.UserId); err != nil {
		return nil, err
	}
	wards.Delete(tx, pb.GuardedMinorKey{User: entity.UserNumber(tx.Self().Tenant, req.UserId)})
	tx.Emit(&pb.WardsChanged{})
	tx.Tell(entity.User(tx.Self().Tenant, req.UserId), &pb.SetGuardianRequest{UserId: req.UserId, Ends: true})
	return &pb.WithdrawGuardianResponse{}, nil
}

// requireWard returns an error if the caller is not the guardian of a user.
func requireWard(tx *entity.Tx, id string) error {
	if err := user.RequireSelf(tx); err != nil {
		return err
	}
	row, _ := wards.Get(tx, pb.GuardedMinorKey{User: entity.UserNumber(tx.Self().Tenant, id)})
	if id == "" || row.GetUserId() != id {
		return errWardNotFound.With(id)
	}
	return nil
}

// validate checks the purposes that a guardian has selected.
func validate(purposes []string) error {
	for i, name := range purposes {
		if _, ok := policy.PurposeOf(name); !ok || slices.Contains(purposes[:i], name) {
			return entity.ErrFieldInvalid.With("purposes", "must contain names from Consents.List, without duplicates")
		}
	}
	return nil
}

func list(v *entity.View, _ *pb.ListGuardiansRequest) (*pb.ListGuardiansResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	resp := &pb.ListGuardiansResponse{}
	if g, ok := user.Guardians.Get(v); ok {
		resp.Guardian = &pb.GuardianItem{UserId: g.UserId, Purposes: g.Purposes, At: g.At}
	}
	for _, w := range wards.Scan(v, nil) {
		resp.Wards = append(resp.Wards, &pb.GuardianItem{UserId: w.UserId, Purposes: w.Purposes, At: w.At})
	}
	return resp, nil
}
