package policy

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A Purpose is a use of personal data that requires the user's consent. Declare it next to the code that
// uses the data. That code must check user.Consented on each use, and delete the data on ConsentWithdrawn.
type Purpose struct {
	Name string // in snake case
	// Version is the version of the consent text. Increment it with every change to About, which
	// invalidates existing consents.
	Version uint32
	About   string // completes the sentence "We use your data …"

	needs []Requirement
}

// Requirement reports whether a tenant has enabled a feature. Bool implements it.
type Requirement interface{ Of(Provider) bool }

// Offered reports whether the tenant has enabled the features that the purpose applies to.
func (p Purpose) Offered(g Provider) bool {
	return !slices.ContainsFunc(p.needs, func(n Requirement) bool { return !n.Of(g) })
}

type purposes []Purpose

// allPurposes holds every declared purpose. It is written only during package initialization.
var allPurposes purposes

// NewPurpose declares a Purpose. Call it only to initialize a package variable. Users are asked for
// consent only if their tenant meets all of needs.
func NewPurpose(name string, version uint32, about string, needs ...Requirement) Purpose {
	p := Purpose{name, version, about, needs}
	allPurposes = append(allPurposes, p)
	return p
}

// Purposes returns all declared purposes, sorted by name.
func Purposes() []Purpose {
	return slices.SortedFunc(slices.Values(allPurposes), func(a, b Purpose) int { return strings.Compare(a.Name, b.Name) })
}

// PurposeOf returns the named purpose, and whether it exists.
func PurposeOf(name string) (Purpose, bool) {
	i := slices.IndexFunc(allPurposes, func(p Purpose) bool { return p.Name == name })
	if i < 0 {
		return Purpose{}, false
	}
	return allPurposes[i], true
}

// check returns an error for each invalid declaration.
func (all purposes) check() error {
	var errs []error
	for i, p := range all {
		switch {
		case !snakeCase.MatchString(p.Name):
			errs = append(errs, fmt.Errorf("the purpose %q must be in snake case", p.Name))
		case p.Version == 0 || !strings.HasPrefix(p.About, "to "):
			errs = append(errs, fmt.Errorf(`the purpose %s needs a version of at least 1 and a description that starts with "to "`, p.Name))
		case slices.ContainsFunc(all[:i], func(other Purpose) bool { return other.Name == p.Name }):
			errs = append(errs, fmt.Errorf("the purpose %s is declared twice", p.Name))
		}
	}
	return errors.Join(errs...)
}
