package guardians

import (
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// onAccountErased tells the guardian and the wards of an erased person.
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

// beforeForgetRelation ends what the user has with an erased person, as their guardian or as their ward.
// A minor then needs another guardian.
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
