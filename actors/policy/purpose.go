package policy

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A Purpose is something for which the server uses a person's data only with their consent. It
// is declared next to the code that uses the data, which asks user.Consented each time, and
// deletes the data when a ConsentWithdrawn is emitted.
type Purpose struct {
	Name string // in snake case
	// Version is the number of the text. A consent to another version does not count, so it must
	// only be increased if people have to agree again.
	Version uint32
	About   string // what the data is used for, to be read after "We use your data"

	needs []Requirement
}

// Requirement reports whether a tenant has enabled a feature. Bool implements it.
type Requirement interface{ Of(Provider) bool }

// Offered reports whether a tenant has the feature that needs the purpose.
func (p Purpose) Offered(g Provider) bool {
	return !slices.ContainsFunc(p.needs, func(n Requirement) bool { return !n.Of(g) })
}

// purposes has declared purposes.
type purposes []Purpose

// allPurposes has the purposes of all packages of the program. It does not change after their
// initialization.
var allPurposes purposes

// NewPurpose declares a Purpose. It must be a package variable, like a table. People are asked for it only
// where the tenant has all that it needs.
func NewPurpose(name string, version uint32, about string, needs ...Requirement) Purpose {
	p := Purpose{name, version, about, needs}
	allPurposes = append(allPurposes, p)
	return p
}

// Purposes returns the purposes of all packages, by name.
func Purposes() []Purpose {
	return slices.SortedFunc(slices.Values(allPurposes), func(a, b Purpose) int { return strings.Compare(a.Name, b.Name) })
}

// PurposeOf returns the purpose with a name, and whether there is one.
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
			errs = append(errs, fmt.Errorf("the purpose %q must be words in lower case with _ between them", p.Name))
		case p.Version == 0 || !strings.HasPrefix(p.About, "to "):
			errs = append(errs, fmt.Errorf(`the purpose %s needs a version from 1 on, and a text "to …" that people can agree to`, p.Name))
		case slices.ContainsFunc(all[:i], func(other Purpose) bool { return other.Name == p.Name }):
			errs = append(errs, fmt.Errorf("the purpose %s is declared twice", p.Name))
		}
	}
	return errors.Join(errs...)
}
