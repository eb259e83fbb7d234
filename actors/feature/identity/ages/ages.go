// Package ages enforces a minimum age and identifies minors. It stores the age band, never the
// birth date.
//
// cases.go lets users report an age and staff decide on it. corrections.go applies a corrected age.
package ages

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// Feature registers the Ages service and its hooks.
var Feature = entity.Feature{Name: "ages", Parts: []entity.Part{
	entity.Before(beforeConnectDevice),
	entity.Command(declare),
	entity.Query(get),
	entity.Command(advanceBand),

	entity.Command(report),
	entity.Query(review),
	entity.Query(getBand),
	trust.DefineOutcome(pb.CaseDecision_CORRECT_AGE, correctAgeOutcome()),
	trust.DefineOutcome(pb.CaseDecision_ERASE_UNDERAGE, eraseUnderageOutcome()),

	entity.Command(correct),
	entity.Command(eraseUnderage),
	entity.Command(recheck),

	entity.Command(refuseDevice),
	entity.Query(deviceRefusal),
}}

// maxAge is the highest plausible age, in years.
const maxAge = 125

// declare stores the caller's age band. An underage caller gets a response rather than an error, because a
// failed command could not store the lockout.
func declare(tx *entity.Tx, req *pb.DeclareAgeRequest) (*pb.DeclareAgeResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	age, err := ageOf(tx, req.BirthDate, req.Country)
	if err != nil {
		return nil, err
	}
	if req.Country == "" && user.AskAge.Of(tx) && byCountry.Of(tx) {
		return nil, errInvalidCountry
	}
	known, _ := user.Ages.Get(tx)
	if until := user.AgeRefused(tx, known.GetRefusedUntil()); until != 0 {
		return &pb.DeclareAgeResponse{RefusedUntil: until}, nil
	}
	switch band := known.GetBand(); {
	case band != pb.AgeBand_AGE_UNKNOWN && band == age.Band:
		return &pb.DeclareAgeResponse{Band: band}, nil
	case band != pb.AgeBand_AGE_UNKNOWN:
		return nil, errBirthDateAlreadySet
	}
	return storeFirstAge(tx, age)
}

// ageOf validates a birth date and country, and returns the Age row for them.
func ageOf(tx *entity.Tx, birthDate, country string) (*pb.Age, error) {
	if !user.AskAge.Of(tx) && !user.NearbyEnabled.Of(tx) {
		return nil, errAgesDisabled
	}
	born, err := time.Parse(time.DateOnly, birthDate)
	if err != nil || born.After(tx.Now()) || born.Before(tx.Now().AddDate(-maxAge, 0, 0)) {
		return nil, errInvalidBirthDate
	}
	if !user.AskAge.Of(tx) {
		return bandOf(tx, born, 0), nil
	}
	least, err := minAgeIn(tx, country)
	if err != nil {
		return nil, err
	}
	return bandOf(tx, born, least), nil
}

func requireAges(v entity.Viewer) error {
	if !user.AskAge.Of(v) {
		return errAgesDisabled
	}
	return nil
}

// storeFirstAge stores a user's first declared age, unless their device has an underage lockout.
func storeFirstAge(tx *entity.Tx, age *pb.Age) (*pb.DeclareAgeResponse, error) {
	device := deviceName(tx.Caller().Device)
	refusal, err := entity.Ask[*pb.DeviceRefusalResponse](tx, &pb.DeviceRefusalRequest{Name: device})
	if err != nil {
		return nil, err
	}
	if refusal.Until != 0 {
		return &pb.DeclareAgeResponse{RefusedUntil: refusal.Until}, nil
	}
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	set(tx, age)
	if age.RefusedUntil != 0 && tx.Caller().Key() == "" { // A server key is shared by all users, so never lock it out.
		blockDevice(tx, tx.Caller().Device, age.RefusedUntil)
	}
	return &pb.DeclareAgeResponse{Band: age.Band, RefusedUntil: age.RefusedUntil}, nil
}

// beforeConnectDevice applies the birth date in a connecting device's token. The app vouches for this
// date, so it overrides the user's declaration, but not an operator's correction. The app is responsible
// for per-country minimum ages. If ask_age is off, no user is rejected, and adults are recorded only
// if Nearby needs their age.
func beforeConnectDevice(tx *entity.Tx, req *pb.ConnectDeviceRequest) error {
	if req.BirthDate == 0 {
		return nil
	}
	year := int(req.BirthDate / 10000)
	month := time.Month(req.BirthDate / 100 % 100)
	day := int(req.BirthDate % 100)
	born := time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
	age := bandOf(tx, born, user.MinAge.Of(tx))
	known, _ := user.Ages.Get(tx)
	if !user.AskAge.Of(tx) {
		age = bandOf(tx, born, 0)
		if age.RefusedUntil != 0 || age.Band == pb.AgeBand_ADULT && known == nil && !user.NearbyEnabled.Of(tx) {
			return nil
		}
	}
	if err := user.RequireSelf(tx); err != nil {
		return err
	}
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return err
	}
	if !known.GetCorrected() && (age.RefusedUntil == 0 || user.AgeRefused(tx, known.GetRefusedUntil()) == 0) {
		set(tx, age)
	}
	return nil
}

// bandOf returns the Age row for a birth date. If the user is younger than least years, the row holds a
// lockout instead of a band.
func bandOf(tx *entity.Tx, born time.Time, least int) *pb.Age {
	now := tx.Now()
	if now.Before(born.AddDate(least, 0, 0)) {
		return &pb.Age{RefusedUntil: now.Add(user.AgeRetryDelay.Of(tx)).UnixMilli()}
	}
	for band := pb.AgeBand_UNDER_14; band < pb.AgeBand_ADULT; band++ {
		if birthday := born.AddDate(user.BandEnds(band), 0, 0); now.Before(birthday) {
			ends := time.Date(birthday.Year(), birthday.Month()+1, 1, 0, 0, 0, 0, time.UTC)
			return &pb.Age{Band: band, EndsAt: ends.UnixMilli()}
		}
	}
	return &pb.Age{Band: pb.AgeBand_ADULT}
}

// set stores age if it has changed or is the operator's first correction, and sets the timer for the end
// of the band.
func set(tx *entity.Tx, age *pb.Age) {
	old, _ := user.Ages.Get(tx)
	if old != nil && old.Band == age.Band && old.EndsAt == age.EndsAt && old.RefusedUntil == age.RefusedUntil && (old.Corrected || !age.Corrected) {
		return
	}
	age.Corrected = age.Corrected || old.GetCorrected()
	age.AdultSince = old.GetAdultSince()
	if user.IsMinor(tx) && age.Band == pb.AgeBand_ADULT {
		age.AdultSince = tx.Now().UnixMilli()
	}
	user.KeepAudiences(tx, func() { user.Ages.Put(tx, age) })
	if ends := max(age.EndsAt, age.RefusedUntil); ends != 0 {
		tx.TellAt(nil, time.UnixMilli(ends), &pb.AdvanceAgeBandRequest{})
	} else {
		tx.CancelTimer(nil, &pb.AdvanceAgeBandRequest{})
	}
	falseAge := age.Band == pb.AgeBand_ADULT && cannotBeAdult(tx, old)
	if falseAge {
		reportUser(tx, user.Accounts.Edit(tx).UserId, &pb.CaseEntry{Reason: pb.Case_CHILD_SAFETY, Text: falseAgeReport})
	}
	if old.GetBand() != age.Band {
		tx.Emit(&pb.AgeChanged{Band: age.Band, Rechecked: falseAge || tightens(tx, old)})
	}
	if age.RefusedUntil != 0 {
		tx.Emit(&pb.UserRestricted{})
	}
}

// advanceBand moves the user to the next age band, or ends a lockout. It reschedules itself if the timer
// fires early.
//
// A timer changes the band, so that reading it needs no clock.
func advanceBand(tx *entity.Tx, _ *pb.AdvanceAgeBandRequest) (*pb.AdvanceAgeBandResponse, error) {
	known, _ := user.Ages.Get(tx)
	switch ends := max(known.GetEndsAt(), known.GetRefusedUntil()); {
	case ends == 0:
	case known.RefusedUntil != 0 && user.AgeRefused(tx, known.RefusedUntil) == 0:
		user.Ages.Delete(tx)
	case tx.Now().UnixMilli() < ends:
		tx.TellAt(nil, time.UnixMilli(ends), &pb.AdvanceAgeBandRequest{})
	default:
		next := &pb.Age{Band: known.Band + 1}
		if next.Band != pb.AgeBand_ADULT {
			years := user.BandEnds(next.Band) - user.BandEnds(known.Band)
			next.EndsAt = time.UnixMilli(known.EndsAt).UTC().AddDate(years, 0, 0).UnixMilli()
		}
		set(tx, next) // If the next band has also ended, its timer fires immediately.
	}
	return &pb.AdvanceAgeBandResponse{}, nil
}

func get(v *entity.View, _ *pb.GetAgeRequest) (*pb.GetAgeResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	known, _ := user.Ages.Get(v)
	return &pb.GetAgeResponse{
		Asked: user.AskAge.Of(v), Band: known.GetBand(), RefusedUntil: user.AgeRefused(v, known.GetRefusedUntil()),
		CountryAsked: user.AskAge.Of(v) && byCountry.Of(v), Guardians: user.AskAge.Of(v) && user.GuardianAge.Of(v) > 0,
	}, nil
}
