package ages

import (
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// tightens reports whether a new age forbids something that the old one has allowed: to others, if the
// user is younger than was known, or to the user, if they are an adult who has posed as a minor.
func tightens(tx *entity.Tx, old, age *pb.Age) bool {
	switch {
	case old == nil || old.Band == pb.AgeBand_ADULT:
		return user.Minor(tx)
	case user.Minor(tx):
		return old.Band == pb.AgeBand_FROM_16_TO_17 && user.Under16(tx)
	case old.Band == pb.AgeBand_FROM_16_TO_17: // They may have come of age. Only the date tells: see ofAgeEarlier.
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

// ofAgeEarlier reports whether somebody with a birth date came of age before the month that was known.
// That is the month before the end of the band.
func ofAgeEarlier(known *pb.Age, born time.Time) bool {
	until := minorUntil(known)
	return until != 0 && !born.IsZero() &&
		born.AddDate(user.BandEnds(pb.AgeBand_FROM_16_TO_17), 0, 0).Before(time.UnixMilli(until).UTC().AddDate(0, -1, 0))
}

// rejudge passes the ties of an adult on to the other people, of whom only minors do anything. On a minor,
// the hooks of the features have done the work: see user.Unfit.
func rejudge(tx *entity.Tx, req *pb.RejudgeRequest) (*pb.RejudgeResponse, error) {
	account, here := user.Accounts.Get(tx)
	if !here || req.Posed || user.Minor(tx) {
		return &pb.RejudgeResponse{}, nil
	}
	for _, id := range req.People {
		if other := entity.User(tx.Self().Tenant, id); other != tx.Self() {
			tx.Tell(other, &pb.RejudgeRequest{People: []string{account.UserId}, Posed: true})
		}
	}
	return &pb.RejudgeResponse{}, nil
}
