package user

import (
	"iter"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Contacts, privacy exceptions and recommendation feedback refer to a user ID, and must be deleted when that
// user is erased. While any of them exists, each of the two users stores a DataLocation that points to the
// other. No method or event exposes this relation.

// RecommendationFeedback stores the user's ratings. Only the discovery feature writes to it.
var RecommendationFeedback = entity.TableBy[pb.RecommendationFeedbackKey]()

// SyncRelation updates the relation with the user numbered other. Call it after changing a contact, feedback or
// an exception for that user. It sends at most one tell.
func SyncRelation(tx *entity.Tx, other uint64) {
	now := grantsPrivilege(tx, other)
	EditRelation(tx, other, func(tie *pb.DataLocation) {
		if tie.GrantsPrivilege != now {
			tie.GrantsPrivilege = now
			tx.Tell(refByNumber(tx, other), &pb.NotePrivilegeRequest{By: tx.Self().ID, Ended: !now})
		}
	})
}

// RelationsAfter yields the relations with the users whose number is greater than after, in order.
func RelationsAfter(v entity.Viewer, after uint64) iter.Seq2[uint64, *pb.DataLocation] {
	return func(yield func(uint64, *pb.DataLocation) bool) {
		for key, tie := range DataLocations.ScanRange(v, dataLocationKey(refByNumber(v, after+1)), dataLocationKey(refByNumber(v, 1<<entity.NumberBits))) {
			if !yield(key.Entity.Number, tie) {
				return
			}
		}
	}
}

func grantsPrivilege(v entity.Viewer, other uint64) bool {
	if Contacts.Has(v, pb.SavedContactKey{User: other}) || RecommendationFeedback.Has(v, pb.RecommendationFeedbackKey{Item: other}) {
		return true
	}
	for key := range Rules.Scan(v, nil) {
		if e, _ := Exceptions.Get(v, pb.PrivacyExceptionKey{Act: key.Act, User: other}); e.GetAllowed() {
			return true
		}
	}
	return false
}

// EditRelation applies change to the relation with the user numbered other, and deletes the row if it
// becomes empty.
func EditRelation(tx *entity.Tx, other uint64, change func(*pb.DataLocation)) {
	key := dataLocationKey(refByNumber(tx, other))
	tie := DataLocations.Edit(tx, key)
	change(tie)
	switch {
	case tie.GrantsPrivilege || tie.HasPrivilege:
		DataLocations.Put(tx, key, tie)
	case DataLocations.Has(tx, key):
		DataLocations.Delete(tx, key)
	}
}

func refByNumber(v entity.Viewer, user uint64) entity.Ref {
	return entity.Ref{Tenant: v.Self().Tenant, Kind: pb.Kind_USER, ID: user}
}
