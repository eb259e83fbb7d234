package policy

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// premiumFactor is the default ratio of a premium limit to the standard one, as for most of Telegram's.
const premiumFactor = 2

// PremiumPlan describes a tenant's premium subscription.
type PremiumPlan struct {
	Price    int64  // per interval, in minor units; zero if premium can only be granted
	Currency string // ISO 4217
	Interval string // "month" or "year"
	Limits   PremiumLimits
}

// PremiumLimits holds the configured premium values, by key name.
type PremiumLimits map[string]int

// PremiumKeys returns the keys that are declared with Setting.Premium.
func PremiumKeys() []*Key {
	return slices.DeleteFunc(Keys(), func(k *Key) bool { return !k.premium })
}

// PremiumOf returns the value for a tenant's premium users.
func (k Int) PremiumOf(g Provider) int { return allKeys[k].PremiumValue(g.Policy()) }

// PremiumValue returns the value of an integer key for premium users.
func (k *Key) PremiumValue(p *Policy) int {
	if !k.premium {
		return int(p.values[k.number])
	}
	if n, ok := p.Premium.Limits[k.Name]; ok {
		return n
	}
	return int(min(premiumFactor*p.values[k.number], k.maxValue))
}

// Validate returns an error with one line for each limit that is unknown, too high, or below its standard
// value in p.
func (l PremiumLimits) Validate(p *Policy) error {
	var names []string
	for _, k := range PremiumKeys() {
		names = append(names, k.Name)
	}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(l)) {
		switch k, n := KeyOf(name), int64(l[name]); {
		case !slices.Contains(names, name):
			errs = append(errs, fmt.Errorf("%s is not a premium limit; valid limits are %s", name, strings.Join(names, ", ")))
		case n < p.values[k.number] || n > k.maxValue:
			errs = append(errs, fmt.Errorf("%s is %d; it must be from the standard limit, %d, to %d", name, n, p.values[k.number], k.maxValue))
		}
	}
	return errors.Join(errs...)
}
