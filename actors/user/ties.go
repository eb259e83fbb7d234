package user

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// A contact and an exception allow something to a user id, and must end when the person who has it is
// erased, as must the note that they have posed. So for as long as there is one, each of the two has a
// trace of the other: a tie. No method shows it, and no event says that it has changed.

// Retie must be called after the user's contacts, exceptions or posers have changed for the person with a
// user number. It sends at most one tell.
func Retie(tx *entity.Tx, other uint64) {
	now := favours(tx, other)
	EditTie(tx, other, func(tie *pb.Trace) {
		if tie.Favours != now {
			tie.Favours = now
			tx.Tell(numbered(tx, other), &pb.FavourRequest{By: tx.Self().ID, Ended: !now})
		}
	})
}

func favours(v entity.Viewer, other uint64) bool {
	if Contacts.Has(v, pb.SavedContactKey{User: other}) || Posers.Has(v, pb.PoserKey{User: other}) {
		return true
	}
	for key := range Rules.Scan(v, nil) {
		if e, _ := Exceptions.Get(v, pb.PrivacyExceptionKey{Act: key.Act, User: other}); e.GetAllowed() {
			return true
		}
	}
	return false
}

// EditTie changes the user's tie with the person who has a user number.
func EditTie(tx *entity.Tx, other uint64, change func(*pb.Trace)) {
	key := traceKey(numbered(tx, other))
	tie := Traces.Edit(tx, key)
	switch change(tie); {
	case tie.Favours || tie.Favoured:
		Traces.Put(tx, key, tie)
	case Traces.Has(tx, key):
		Traces.Delete(tx, key)
	}
}

func numbered(v entity.Viewer, user uint64) entity.Ref {
	return entity.Ref{Tenant: v.Self().Tenant, Kind: pb.Kind_USER, ID: user}
}
