package user

import (
	"fmt"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Guardians stores the user's guardian. Only the guardians feature writes to it.
var Guardians = entity.OneRow[pb.Guardian]()

// GuardianAge is the age below which users need a guardian's approval.
var GuardianAge = policy.NewInt("guardian_age", 0, policy.Setting[int]{Unit: "years", Min: 0, Max: 18,
	Profiles: map[string]int{"kaliu": 18},
	Check: func(_ *policy.Policy, years int) error {
		if years != 0 && (years < BandEnds(pb.AgeBand_UNDER_14) || years%2 != 0) {
			return fmt.Errorf("guardian_age is %d; it must be 0, 14, 16 or 18, because only these age bands are stored", years)
		}
		return nil
	},
	About: "is the age below which users need a guardian's approval to use the server: 14, 16 or 18. Zero disables the " +
		"requirement. It has no effect without ask_age."})

// NeedsGuardian reports whether the user's age requires a guardian's approval, whether or not they already
// have it.
func NeedsGuardian(v entity.Viewer) bool {
	if !AskAge.Of(v) || GuardianAge.Of(v) == 0 {
		return false
	}
	age, _ := Ages.Get(v)
	band := age.GetBand()
	return band != pb.AgeBand_AGE_UNKNOWN && band != pb.AgeBand_ADULT && BandEnds(band) <= GuardianAge.Of(v)
}
