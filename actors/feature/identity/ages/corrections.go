package ages

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// falseAgeReport is the text of the automatic report about an adult who was registered as a minor.
const falseAgeReport = "This adult was registered as a minor. Their friendships with minors have ended, but existing chats remain. " +
	"Suspend the account unless the date of birth was an honest mistake."

func correct(tx *entity.Tx, req *pb.CorrectAgeRequest) (*pb.CorrectAgeResponse, error) {
	if err := user.RequireKnown(tx, req.UserId); err != nil {
		return nil, err
	}
	age, err := ageOf(tx, req.BirthDate, req.Country)
	switch {
	case err != nil:
		return nil, err
	case age.RefusedUntil != 0 && !req.Erase:
		return nil, errUnderageEraseRequired
	case age.RefusedUntil == 0 && req.Erase:
		return nil, errUserNotUnderage
	case req.Erase:
		_, err := eraseUnderage(tx, nil)
		return &pb.CorrectAgeResponse{}, err
	}
	age.Corrected = true
	set(tx, age)
	user.LogSecurityEvent(tx, &pb.SecurityEntry{What: pb.SecurityEntry_AGE_CORRECTED})
	if user.Required(tx) != nil { // The user may now need a guardian.
		tx.Emit(&pb.UserRestricted{})
	}
	return &pb.CorrectAgeResponse{Band: age.Band}, nil
}

// eraseUnderage is separate from correct, so that no date of birth is stored while the decision awaits approval.
func eraseUnderage(tx *entity.Tx, _ *pb.EraseUnderageRequest) (*pb.EraseUnderageResponse, error) {
	until := tx.Now().Add(user.AgeRetryDelay.Of(tx)).UnixMilli()
	for key := range user.Devices.Scan(tx, nil) {
		blockDevice(tx, key.Device, until)
	}
	set(tx, &pb.Age{RefusedUntil: until}) // Store the lockout, so that erasure also blocks the user's phone number.
	tx.Continue(&pb.EraseAccountRequest{})
	return &pb.EraseUnderageResponse{}, nil
}

// tightens reports whether stricter rules for minors apply to the user now than under their old age.
func tightens(v entity.Viewer, old *pb.Age) bool {
	if old == nil || old.Band == pb.AgeBand_ADULT {
		return user.IsMinor(v)
	}
	return old.Band == pb.AgeBand_FROM_16_TO_17 && user.IsUnder16(v)
}

// cannotBeAdult reports whether the month in which a minor turns 18 has yet to begin.
func cannotBeAdult(v entity.Viewer, age *pb.Age) bool {
	years := user.BandEnds(pb.AgeBand_FROM_16_TO_17) - user.BandEnds(age.GetBand())
	return age.GetEndsAt() != 0 && v.Now().Before(time.UnixMilli(age.EndsAt).UTC().AddDate(years, -1, 0))
}

// recheck, when run on an adult, notifies the listed users of the adult's false age. On a minor, other
// features' hooks do the work (see user.FailingRecheck).
func recheck(tx *entity.Tx, req *pb.RecheckRequest) (*pb.RecheckResponse, error) {
	account, exists := user.Accounts.Get(tx)
	if !exists || req.FalseAge || user.IsMinor(tx) {
		return &pb.RecheckResponse{}, nil
	}
	for _, id := range req.People {
		if other := entity.User(tx.Self().Tenant, id); other != tx.Self() {
			tx.Tell(other, &pb.RecheckRequest{People: []string{account.UserId}, FalseAge: true})
		}
	}
	return &pb.RecheckResponse{}, nil
}
