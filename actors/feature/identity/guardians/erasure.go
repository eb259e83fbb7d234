package guardians

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// onAccountErased notifies an erased user's guardian and wards.
func onAccountErased(tx *entity.Tx, _ *pb.AccountErased) error {
	t := tx.Self().Tenant
	if g, ok := user.Guardians.Get(tx); ok {
		user.PropagateErasure(tx, entity.User(t, g.UserId))
	}
	for key := range wards.Scan(tx, nil) {
		user.PropagateErasure(tx, entity.Ref{Tenant: t, Kind: pb.Kind_USER, ID: key.User})
	}
	return nil
}

// beforeForgetRelation ends any guardianship between this user and an erased user. A minor whose guardian
// was erased is restricted until they have a new one.
func beforeForgetRelation(tx *entity.Tx, req *pb.ForgetRelationRequest) error {
	if key := (pb.GuardedMinorKey{User: req.User}); wards.Has(tx, key) {
		wards.Delete(tx, key)
		tx.Emit(&pb.WardsChanged{})
	}
	if g, ok := user.Guardians.Get(tx); ok && tx.Person(g.UserId).Number == req.User {
		user.Guardians.Delete(tx)
		return restrict(tx, nil)
	}
	return nil
}
