package features_test

import (
	"regexp"
	"slices"
	"testing"

	"kith/actors/entity"
	"kith/actors/feature"
)

// notRepeated lists the commands that sound like revocations, but that a restore does not repeat as such.
var notRepeated = []string{
	"Calls.Leave",            // A restore ends all calls.
	"Devices.SignOut",        // Every sign-out records itself.
	"Friends.Withdraw",       // A pending request gives no access.
	"Groups.WithdrawRequest", // The same.
}

func TestAllFeatures_RepeatRevocationsAfterRestore(t *testing.T) {
	t.Parallel()
	reg, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	soundsLike := regexp.MustCompile(`\.(Delete|Remove|Revoke|Block|Ban|Dissolve|SignOut|Withdraw|Clear|Forget|Suspend|Leave|TakeDown)`)
	for _, m := range reg.Methods() {
		if m.IsPublic() && !m.ReadOnly() && soundsLike.MatchString(m.Name) && m.Revokes == slices.Contains(notRepeated, m.Name) {
			t.Errorf("%s: set revokes in its op, or list it in notRepeated with a reason, but not both", m.Name)
		}
	}
}
