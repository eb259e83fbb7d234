// Package claimstest runs the test of a claim under each of its profiles and faults.
package claimstest

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"kith.example/internal/claims"
)

// Prove tests the claim that names the running test. For each of the claim's profiles, observe must return nil if
// fault is empty, and an error for each of the claim's faults.
//
// observe returns an error only if it sees the promise broken. It reports other problems to t, so that a broken
// setup does not count as a detected fault.
func Prove(t *testing.T, observe func(t *testing.T, profile, fault string) error) {
	t.Helper()
	claim := ClaimOf(t)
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

// ClaimOf returns the claim that names the running test, or one of its parents.
func ClaimOf(t *testing.T) claims.Claim {
	t.Helper()
	i := slices.IndexFunc(claims.All(), func(c claims.Claim) bool {
		return strings.HasPrefix(t.Name()+"/", cmp.Or(c.Test, "TestScripts/"+c.ID)+"/")
	})
	if i < 0 {
		t.Fatal("no claim in claims.toml names this test")
	}
	return claims.All()[i]
}

// RequireNamed stops the test unless its claim names each of the settings, or a section that contains it. A setting
// has the form of the --set flag, with or without a value. Fixtures call it for everything that they change.
func RequireNamed(t *testing.T, settings ...string) {
	t.Helper()
	claim := ClaimOf(t)
	for _, setting := range settings {
		key, _, _ := strings.Cut(strings.TrimPrefix(setting, "tenants.demo."), "=")
		if key == "payments.fake_url" { // It only replaces the payment provider's address.
			continue
		}
		if !slices.ContainsFunc(claim.Settings, func(named string) bool { return strings.HasPrefix(key+".", named+".") }) {
			t.Fatalf("the test changes %s, which the claim %s does not name; use the profile's default, or add it to settings", key, claim.ID)
		}
	}
}
