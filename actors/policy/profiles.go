package policy

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
)

// profiles lists the built-in profiles. Their values are declared with each policy key.
var profiles = []string{
	"standard", // the default value of every key; each of the next four requires a date of birth or expires data
	"kaliu",
	"baba",
	"easemob",
	"chatters",
	"embedded", // chat inside another product, whose backend creates the chats and names the users
	"dev",      // no rate limits, and tokens may be valid for years
	"bench",    // no rate limits, and many sessions for each user
}

var snakeCase = regexp.MustCompile(`^[a-z0-9]+(_[a-z0-9]+)*$`)

// check returns an error for each invalid declaration.
func (keys policyKeys) check() error {
	var errs []error
	if len(keys) > maxPolicyKeys {
		return fmt.Errorf("there are %d policy keys; the limit is %d", len(keys), maxPolicyKeys)
	}
	owners := map[string]string{}
	for _, k := range keys {
		if other, ok := owners[k.Name]; ok {
			errs = append(errs, fmt.Errorf("the policy key %s is declared by %s and by %s; one of them must be renamed", k.Name, other, k.Owner))
		}
		owners[k.Name] = k.Owner
		errs = append(errs, k.checkDeclaration())
	}
	for _, name := range profiles {
		p := keys.profile(name)
		if err := keys.validate(&p); err != nil {
			errs = append(errs, fmt.Errorf("the profile %s is not valid: %w", name, err))
		}
	}
	return errors.Join(errs...)
}

// checkDeclaration returns an error if a declaration is incomplete.
func (k *Key) checkDeclaration() error {
	_, isCount := k.kind.(int)
	for _, profile := range slices.Concat(slices.Sorted(maps.Keys(k.profiles)), slices.Sorted(maps.Keys(k.promised))) {
		if !slices.Contains(profiles, profile) {
			return fmt.Errorf("the policy key %s of %s has a value in %q, which is not a profile", k.Name, k.Owner, profile)
		}
	}
	switch {
	case !snakeCase.MatchString(k.Name):
		return fmt.Errorf("the policy key %q of %s must be in snake case", k.Name, k.Owner)
	case k.About == "":
		return fmt.Errorf("the policy key %s of %s has no About, which tells operators what it is for", k.Name, k.Owner)
	case isCount && k.Unit == "":
		return fmt.Errorf("the policy key %s of %s has no Unit, which says what it counts", k.Name, k.Owner)
	}
	return nil
}

// CheckDeclarations returns an error for each invalid declaration of a key or a purpose.
func CheckDeclarations() error { return errors.Join(allKeys.check(), allPurposes.check()) }
