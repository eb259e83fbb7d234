package user

import (
	"errors"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Ages stores the user's age band. Only the ages feature writes to it.
var Ages = entity.OneRow[pb.Age]()

// Policy settings for age checks.
var (
	AskAge = policy.NewBool("ask_age", false, policy.Setting[bool]{
		Profiles: map[string]bool{"kaliu": true, "baba": true},
		Check: func(p *policy.Policy, ask bool) error {
			if ask && p.Name == "chatters" {
				return errors.New("profile chatters: ask_age is true, but the profile promises that accounts need no age")
			}
			return nil
		},
		About: "requires users to enter their date of birth before using the server, unless their token has a birthdate claim. Only" +
			" the age band is stored. If false, the band is stored only for users who turn on Nearby or whose token has the claim, and the" +
			" other age settings have no effect."})
	MinAge = policy.NewInt("min_age", 0, policy.Setting[int]{Unit: "years", Min: 0, Max: 18,
		Profiles: map[string]int{"kaliu": 14, "baba": 13},
		Promised: map[string][2]int{"kaliu": {14, 18}, "baba": {13, 18}},
		About: "is the minimum age for using the server. Many countries set a legal minimum between 13 and 16; see " +
			"min_age_by_country."})
	AgeRetryDelay = policy.NewDuration("age_retry_delay", 24*time.Hour, policy.Setting[time.Duration]{Min: time.Minute, Max: 30 * 24 * time.Hour,
		About: "is how long an underage user must wait before entering another date of birth. The lockout also applies to other " +
			"accounts on the same device. Most users stop trying within the default period."})
)

// IsMinor reports whether the user is known to be younger than 18. Privacy checks use it to protect minors
// from strangers.
func IsMinor(v entity.Viewer) bool {
	age, ok := Ages.Get(v)
	return ok && age.Band != pb.AgeBand_ADULT
}

// IsUnder16 reports whether the user is known to be younger than 16. These users cannot turn off the
// protections for minors.
func IsUnder16(v entity.Viewer) bool {
	age, ok := Ages.Get(v)
	return ok && age.Band < pb.AgeBand_FROM_16_TO_17
}

// BandEnds returns the age at which a band ends: 14, 16 or 18.
func BandEnds(band pb.AgeBand) int { return 12 + 2*int(band) }

// AgeRefused returns until, the end of an underage lockout in Unix milliseconds, if the lockout is still
// active. Otherwise it returns 0.
func AgeRefused(v entity.Viewer, until int64) int64 {
	now := v.Now()
	if until <= now.UnixMilli() || until > now.Add(AgeRetryDelay.Of(v)).UnixMilli() {
		return 0 // A lockout longer than AgeRetryDelay was set while the clock was ahead.
	}
	return until
}

// IsSuspended reports whether the user is suspended by the tenant.
func IsSuspended(v entity.Viewer) bool {
	account, _ := Accounts.Get(v)
	return account.GetSuspendedFor() != ""
}

// ageRequirement returns the user's unmet age requirement, or 0.
func ageRequirement(v entity.Viewer) pb.Requirement {
	if !AskAge.Of(v) {
		return 0
	}
	switch age, _ := Ages.Get(v); {
	case AgeRefused(v, age.GetRefusedUntil()) != 0:
		return pb.Requirement_BE_OLDER
	case age.GetBand() == pb.AgeBand_AGE_UNKNOWN:
		return pb.Requirement_DECLARE_AGE
	case age.Band != pb.AgeBand_ADULT && BandEnds(age.Band) <= MinAge.Of(v): // min_age was raised after the user signed up.
		return pb.Requirement_BE_OLDER
	default:
		return 0
	}
}
