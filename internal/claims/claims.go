// Package claims lists the promises of the privacy policies behind the profiles kaliu, baba, easemob and chatters,
// and the evidence for each one. The list is claims.toml, and docs/claims.md is generated from it.
//
// The server embeds the list for `kith policy check`. It cites sentences by hash, because the texts belong to their
// authors. A claim's script matches only parts of the output, so that an unrelated fault or profile does not fail it.
package claims

import (
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/pelletier/go-toml/v2"

	"kith.example/actors/policy"
)

// Status is the kind of evidence that a claim has.
type Status string

// Statuses of a Claim.
const (
	Missing  Status = "missing"  // the feature or its proof does not exist
	Operator Status = "operator" // only the operator can keep the promise
	Config   Status = "config"   // it depends on the configuration, which kith policy check evaluates
	Test     Status = "test"     // a test passes with each profile's defaults, and fails with each fault
	None     Status = "none"     // the sentences promise nothing
)

// Statuses lists all statuses. A sentence with several claims counts toward the first status that it has.
var Statuses = []Status{Missing, Operator, Config, Test, None}

// A Claim is a promise that one or more policies make.
type Claim struct {
	ID     string
	Status Status
	Text   string // the promise, in our own words
	Note   string // what is missing, or the limits of the evidence
	// Sources maps a profile to a space-separated list of its policy's sentences. A sentence is written as its
	// section and the first 6 hex digits of its SHA-256, such as "3.4:09af3c".
	Sources map[string]string
	// Test names the Go test or the browser test file of a tested claim. If it is empty, the test is the script
	// testdata/ID.txt.
	Test string
	// Faults lists deliberate bugs and changed settings. Each one must make the test fail. A claim without
	// faults has no test.
	Faults []string
	// Requires lists the policy values that the claim depends on, such as "nearby=true". It omits those that a
	// server already enforces at startup.
	Requires []string
	// Settings lists what the operator must configure or turn on in addition to the profile, such as "translator" or
	// "policy.sponsored_messages". The test may change nothing else, and the claim's status must be Config.
	Settings []string
	// Choices lists the methods with which the claim's script changes a user's settings, such as "Privacy.Set". The
	// script may call no other method that is declared as a setting.
	Choices []string
}

//go:embed claims.toml
var source string

// All returns every claim. The caller must not modify the result.
var All = sync.OnceValue(func() []Claim {
	var file struct{ Claim []Claim }
	if err := toml.NewDecoder(strings.NewReader(source)).DisallowUnknownFields().Decode(&file); err != nil {
		panic(fmt.Sprintf("claims.toml: %v", err))
	}
	return file.Claim
})

// Of returns the claims of a profile. It returns none for a profile without a privacy policy, such as standard.
func Of(profile string) []Claim {
	return slices.DeleteFunc(slices.Clone(All()), func(c Claim) bool { return c.Sources[profile] == "" })
}

// Profiles returns the sorted names of the profiles that make the claim.
func (c Claim) Profiles() []string { return slices.Sorted(maps.Keys(c.Sources)) }

// Unmet returns the entries of Requires that p does not satisfy.
func (c Claim) Unmet(p *policy.Policy) []string {
	return slices.DeleteFunc(slices.Clone(c.Requires), func(required string) bool {
		key, want, _ := strings.Cut(required, "=")
		got := policy.KeyOf(key).Value(p)
		return fmt.Sprint(got) == want || got == policy.Unlimited && want == "unlimited"
	})
}
