package ages

import (
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// tightens reports whether a new age forbids something that the old one has allowed: to others, if the
// user is younger than was known, or to the user, if they are an adult who has falsely claimed to be a minor.
func tightens(tx *entity.Tx, old, age *pb.Age) bool {
	switch {
	case old == nil || old.Band == pb.AgeBand_ADULT:
		return user.IsMinor(tx)
	case user.IsMinor(tx):
		return old.Band == pb.AgeBand_FROM_16_TO_17 && user.IsUnder16(tx)
	case old.Band == pb.AgeBand_FROM_16_TO_17: // They may have come of age. Only the date tells: see becameAdultEarlier.
		return false
	default:
		return old.Band != pb.AgeBand_AGE_UNKNOWN || age.Corrected
	}
}

// minorUntil returns when the last band of a minor ends or has ended, or 0 if the user is not in it and has not left it as an adult.
func minorUntil(age *pb.Age) int64 {
	if age.GetBand() == pb.AgeBand_FROM_16_TO_17 {
		return age.EndsAt
	}
	return age.GetMinorUntil()
}

// becameAdultEarlier reports whether somebody with a birth date came of age before the month that was known.
// That is the month before the end of the band.
func becameAdultEarlier(known *pb.Age, born time.Time) bool {
	until := minorUntil(known)
	return until != 0 && !born.IsZero() &&
		born.AddDate(user.BandEnds(pb.AgeBand_FROM_16_TO_17), 0, 0).Before(time.UnixMilli(until).UTC().AddDate(0, -1, 0))
}

// recheck passes the ties of an adult on to the other people, of whom only minors do anything. On a minor,
// the hooks of the features have ended the ties (see user.FailingRecheck), and it notes who has given a false age.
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

// reportFalseAge tells somebody that the user has given a false age, unless the user is a minor.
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

// recheckPrivileges tells some of the people who have the user as a contact or an exception. Only traces lead to them.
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

// beforeForgetRelation makes the next person with the id of an adult with a false age an ordinary stranger.
func beforeForgetRelation(tx *entity.Tx, req *pb.ForgetRelationRequest) error {
	if key := (pb.FalseAgeAdultKey{User: req.User}); user.FalseAgeAdults.Has(tx, key) {
		user.FalseAgeAdults.Delete(tx, key)
	}
	return nil
}
