package user

import (
	"fmt"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// Guardians has the guardian of the user. Only the feature guardians writes it.
var Guardians = entity.OneRow[pb.Guardian]()

// GuardianAge says who needs a guardian.
var GuardianAge = policy.NewInt("guardian_age", 0, policy.Setting[int]{Unit: "years", Min: 0, Max: 18,
	Profiles: map[string]int{"kaliu": 18},
	Check: func(_ *policy.Policy, years int) error {
		if years != 0 && (years < BandEnds(pb.AgeBand_UNDER_14) || years%2 != 0) {
			return fmt.Errorf("guardian_age is %d; it must be 0, 14, 16 or 18, because only these age bands are stored", years)
		}
		return nil
	},
	About: "is the age below which people need a guardian who allows them to use the server: 14, 16 or 18; 0: nobody does. It has no effect without ask_age."})

// NeedsGuardian reports whether the user is so young that a guardian has to allow them to use the
// server, also if they have one already.
func NeedsGuardian(v entity.Viewer) bool {
	if !AskAge.Of(v) || GuardianAge.Of(v) == 0 {
		return false
	}
	age, _ := Ages.Get(v)
	band := age.GetBand()
	return band != pb.AgeBand_AGE_UNKNOWN && band != pb.AgeBand_ADULT && BandEnds(band) <= GuardianAge.Of(v)
}
