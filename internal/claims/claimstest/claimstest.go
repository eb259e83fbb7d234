// Package claimstest runs the test of a claim under each of its profiles and faults.
package claimstest

import (
	"cmp"
	"slices"
	"testing"

	"kith/internal/claims"
)

// Prove tests the claim that names the running test. For each of the claim's profiles, observe must return nil if
// fault is empty, and an error for each of the claim's faults.
//
// observe returns an error only if it sees the promise broken. It reports other problems to t, so that a broken
// setup does not count as a detected fault.
func Prove(t *testing.T, observe func(t *testing.T, profile, fault string) error) {
	t.Helper()
	i := slices.IndexFunc(claims.All(), func(c claims.Claim) bool { return cmp.Or(c.Test, "TestScripts/"+c.ID) == t.Name() })
	if i < 0 {
		t.Fatal("no claim in claims.toml names this test")
	}
	claim := claims.All()[i]
	for _, profile := range claim.Profiles() {
		t.Run(profile, func(t *testing.T) {
			t.Parallel()
			if err := observe(t, profile, ""); err != nil {
				t.Fatalf("the claim %s is false: %v", claim.ID, err)
			}
			for _, fault := range claim.Faults {
				if err := observe(t, profile, fault); err == nil {
					t.Errorf("the test does not detect the fault %q", fault)
				} else {
					t.Logf("detected %q: %.200s", fault, err)
				}
			}
		})
	}
}
