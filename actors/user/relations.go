package user

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// A contact and an exception allow something to a user id, and must end when the person who has it is
// erased, as must the note that they have given a false age. So for as long as there is one, each of the two has a
// trace of the other: a tie. No method shows it, and no event says that it has changed.

// SyncRelation must be called after the user's contacts, exceptions or false-age records have changed for the person with a
// user number. It sends at most one tell.
func SyncRelation(tx *entity.Tx, other uint64) {
	now := grantsPrivilege(tx, other)
	EditRelation(tx, other, func(tie *pb.DataLocation) {
		if tie.GrantsPrivilege != now {
			tie.GrantsPrivilege = now
			tx.Tell(refByNumber(tx, other), &pb.NotePrivilegeRequest{By: tx.Self().ID, Ended: !now})
		}
	})
}

func grantsPrivilege(v entity.Viewer, other uint64) bool {
	if Contacts.Has(v, pb.SavedContactKey{User: other}) || FalseAgeAdults.Has(v, pb.FalseAgeAdultKey{User: other}) {
		return true
	}
	for key := range Rules.Scan(v, nil) {
		if e, _ := Exceptions.Get(v, pb.PrivacyExceptionKey{Act: key.Act, User: other}); e.GetAllowed() {
			return true
		}
	}
	return false
}

// EditRelation changes the user's tie with the person who has a user number.
func EditRelation(tx *entity.Tx, other uint64, change func(*pb.DataLocation)) {
	key := dataLocationKey(refByNumber(tx, other))
	tie := DataLocations.Edit(tx, key)
	switch change(tie); {
	case tie.GrantsPrivilege || tie.HasPrivilege:
		DataLocations.Put(tx, key, tie)
	case DataLocations.Has(tx, key):
		DataLocations.Delete(tx, key)
	}
}

func refByNumber(v entity.Viewer, user uint64) entity.Ref {
	return entity.Ref{Tenant: v.Self().Tenant, Kind: pb.Kind_USER, ID: user}
}
