package user

import (
	"errors"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// What is known about the age of the user, who doubts it, and who has given a false age to them. Only the
// feature ages writes these.
var (
	Ages           = entity.OneRow[pb.Age]()
	AgeCases       = entity.OneRow[pb.AgeCase]()
	FalseAgeAdults = entity.TableBy[pb.FalseAgeAdultKey]()
)

// These settings say how old the users of a tenant are.
var (
	AskAge = policy.NewBool("ask_age", false, policy.Setting[bool]{
		Profiles: map[string]bool{"kaliu": true, "baba": true},
		Check: func(p *policy.Policy, ask bool) error {
			if ask && p.Name == "chatters" {
				return errors.New("profile chatters: ask_age is true; its users are promised that nobody asks for their age")
			}
			return nil
		},
		About: "requires people to say when they were born before they can use the server, unless their token has the claim birthdate. " +
			"Only their age band is stored. If it is false, that is stored only for those whose token says that they are minors, and the other settings about ages have no effect."})
	MinAge = policy.NewInt("min_age", 0, policy.Setting[int]{Unit: "years", Min: 0, Max: 18,
		Profiles: map[string]int{"kaliu": 14, "baba": 13},
		Promised: map[string][2]int{"kaliu": {14, 18}, "baba": {13, 18}},
		About:    "is the age from which people can use the server. Many countries have a law about it, with ages from 13 to 16: see min_age_by_country."})
	AgeRetryDelay = policy.NewDuration("age_retry_delay", 24*time.Hour, policy.Setting[time.Duration]{Min: time.Minute, Max: 30 * 24 * time.Hour,
		About: "is how long people who are too young cannot give another birth date, on their device also with other accounts. 24 h: until then most have stopped trying."})
)

// IsMinor reports whether the user is known to be younger than 18. Functions that decide who may
// see or do what protect minors from strangers.
func IsMinor(v entity.Viewer) bool {
	age, ok := Ages.Get(v)
	return ok && age.Band != pb.AgeBand_ADULT
}

// IsUnder16 reports whether the user is known to be younger than 16. Such people cannot turn off
// what protects minors.
func IsUnder16(v entity.Viewer) bool {
	age, ok := Ages.Get(v)
	return ok && age.Band < pb.AgeBand_FROM_16_TO_17
}

// BandEnds returns the age at which a band ends: 14, 16 or 18.
func BandEnds(band pb.AgeBand) int { return 12 + 2*int(band) }

// AgeRefused returns the end of a refusal because of somebody's age, or 0 if it is over.
func AgeRefused(v entity.Viewer, until int64) int64 {
	now := v.Now()
	if until <= now.UnixMilli() || until > now.Add(AgeRetryDelay.Of(v)).UnixMilli() {
		return 0 // In the second case it was made while the server's clock was ahead.
	}
	return until
}

// IsSuspended reports whether the tenant has suspended the user, or they wait for a check of their age.
func IsSuspended(v entity.Viewer) bool {
	account, _ := Accounts.Get(v)
	return account.GetSuspendedFor() != "" || FrozenUntil(v) != 0
}

// FrozenUntil returns until when at most the user waits for a check of their age, or 0.
func FrozenUntil(v entity.Viewer) int64 {
	if doubt, _ := AgeCases.Get(v); doubt.GetFrozen() {
		return doubt.Until
	}
	return 0
}

// ageRequirement returns what the user's age requires, or 0.
func ageRequirement(v entity.Viewer) pb.Requirement {
	if !AskAge.Of(v) {
		return 0
	}
	switch age, _ := Ages.Get(v); {
	case AgeRefused(v, age.GetRefusedUntil()) != 0:
		return pb.Requirement_BE_OLDER
	case age.GetBand() == pb.AgeBand_AGE_UNKNOWN:
		return pb.Requirement_DECLARE_AGE
	case age.Band != pb.AgeBand_ADULT && BandEnds(age.Band) <= MinAge.Of(v): // The setting was changed.
		return pb.Requirement_BE_OLDER
	case FrozenUntil(v) != 0:
		return pb.Requirement_HAVE_AGE_CHECKED
	default:
		return 0
	}
}
