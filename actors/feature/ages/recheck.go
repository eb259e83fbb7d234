package ages

import (
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// tightens reports whether stricter rules apply under the new age than under the old one. That happens if
// the user is younger than previously known, or is an adult who posed as a minor.
func tightens(tx *entity.Tx, old, age *pb.Age) bool {
	switch {
	case old == nil || old.Band == pb.AgeBand_ADULT:
		return user.IsMinor(tx)
	case user.IsMinor(tx):
		return old.Band == pb.AgeBand_FROM_16_TO_17 && user.IsUnder16(tx)
	case old.Band == pb.AgeBand_FROM_16_TO_17: // The user may simply have turned 18; see becameAdultEarlier.
		return false
	default:
		return old.Band != pb.AgeBand_AGE_UNKNOWN || age.Corrected
	}
}

// minorUntil returns the end of the user's 16–17 age band, or 0 if no such band is on record.
func minorUntil(age *pb.Age) int64 {
	if age.GetBand() == pb.AgeBand_FROM_16_TO_17 {
		return age.EndsAt
	}
	return age.GetMinorUntil()
}

// becameAdultEarlier reports whether born implies that the user turned 18 before the month on record,
// which is the last month of their 16–17 age band.
func becameAdultEarlier(known *pb.Age, born time.Time) bool {
	until := minorUntil(known)
	return until != 0 && !born.IsZero() &&
		born.AddDate(user.BandEnds(pb.AgeBand_FROM_16_TO_17), 0, 0).Before(time.UnixMilli(until).UTC().AddDate(0, -1, 0))
}

// recheck, when run on an adult, notifies the listed users of the adult's false age. When run on a minor,
// it records the adults who gave a false age; other features' hooks have already ended those relationships
// (see user.FailingRecheck).
func recheck(tx *entity.Tx, req *pb.RecheckRequest) (*pb.RecheckResponse, error) {
	for _, id := range req.People {
		switch other := entity.User(tx.Self().Tenant, id); {
		case other == tx.Self():
		case req.FalseAge && user.IsMinor(tx):
			user.FalseAgeAdults.Put(tx, pb.FalseAgeAdultKey{User: other.ID}, &pb.FalseAgeAdult{})
			user.SyncRelation(tx, other.ID)
		case !req.FalseAge:
			reportFalseAge(tx, other)
		}
	}
	return &pb.RecheckResponse{}, nil
}

// reportFalseAge notifies another user that this user posed as a minor. It does nothing if this user is a
// minor.
func reportFalseAge(tx *entity.Tx, to entity.Ref) {
	if account, here := user.Accounts.Get(tx); here && !user.IsMinor(tx) {
		tx.Tell(to, &pb.RecheckRequest{People: []string{account.UserId}, FalseAge: true})
	}
}

func onAgeChanged(tx *entity.Tx, changed *pb.AgeChanged) error {
	if changed.Rechecked && !user.IsMinor(tx) {
		tx.Continue(&pb.RecheckPrivilegesRequest{})
	}
	return nil
}

// recheckPrivileges notifies one batch of the users who have this user as a contact or privacy exception.
// They can be found only through DataLocation rows.
func recheckPrivileges(tx *entity.Tx, req *pb.RecheckPrivilegesRequest) (*pb.RecheckPrivilegesResponse, error) {
	after, limit, err := entity.ParsePage(tx, req.Cursor, user.RecheckBatch)
	if err != nil {
		return nil, err
	}
	tenant, rows := tx.Self().Tenant, 0
	for key, trace := range user.DataLocations.ScanAfter(tx, nil, pb.DataLocationKey{Entity: pb.Entity{Tenant: uint32(tenant), Kind: pb.Kind_USER, Number: after}}) {
		if key.Entity.Kind != pb.Kind_USER {
			break
		}
		if trace.HasPrivilege {
			reportFalseAge(tx, entity.Ref{Tenant: tenant, Kind: pb.Kind_USER, ID: key.Entity.Number})
		}
		if rows++; rows == limit {
			tx.Continue(&pb.RecheckPrivilegesRequest{Cursor: entity.Cursor(key.Entity.Number)})
			break
		}
	}
	return &pb.RecheckPrivilegesResponse{}, nil
}

// beforeForgetRelation clears an erased adult's false-age mark, so that the next owner of the user ID does
// not inherit it.
func beforeForgetRelation(tx *entity.Tx, req *pb.ForgetRelationRequest) error {
	if key := (pb.FalseAgeAdultKey{User: req.User}); user.FalseAgeAdults.Has(tx, key) {
		user.FalseAgeAdults.Delete(tx, key)
	}
	return nil
}
