// Package policy holds a tenant's settings: limits, durations and switches that differ between
// products, its terms of service, and the purposes that need a user's consent.
//
// A package declares each key next to the code that uses it, and reads it from a Tx, a View or a
// Policy:
//
//	var maxPins = policy.NewInt("max_pins", 50, policy.Setting[int]{…})
//
//	if n >= maxPins.Of(tx) { … }
//
// A profile is a built-in set of values. A tenant's configuration picks one and overrides keys.
package policy

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"kith/actors/pb"
)

// Unlimited is the duration of something that never ends.
const Unlimited time.Duration = -1

// maxPolicyKeys is the largest number of keys. 256: the number of a key is a byte, so that
// reading a value needs no bounds check.
const maxPolicyKeys = 256

// A Policy has the settings of a tenant: limits and other values that differ between
// products. Each is declared next to the code that uses it (NewInt, NewDuration, NewBool),
// with its value in each profile, and can be changed in the tenant's configuration. A limit
// that tenants may want to change must be a key of the policy, and no constant. A Policy is
// created and validated at the start and never changes, so it can be shared.
type Policy struct {
	// Name is the profile on which the policy is based. Some keys have other bounds in some
	// profiles.
	Name string
	// Terms are the texts that users accept; nil: there are none.
	Terms *Terms
	// RunBy says who runs the server and how to reach them, in one line for users.
	RunBy string
	// Push says how the tenant can send notifications.
	Push PushProviders
	// Assistants are the users for whom a model answers.
	Assistants []*pb.AssistantItem
	// Recipients says who gets the data, by the names of the purposes for which people are told that before they agree.
	Recipients map[string][]string
	// Areas is the operator's *geo.Map; nil: the one that is built in. The kernel does not import that package, so
	// that its clients need no C compiler.
	Areas any
	// ClockSpeed is how much faster than real time the clock of a development server runs; 0: it does not.
	ClockSpeed uint16

	values [maxPolicyKeys]int64 // by the number of a key
}

// Policy implements Provider.
func (p *Policy) Policy() *Policy { return p }

// Provider is implemented by types that carry a Policy: entity.Tx, entity.View and Policy itself.
type Provider interface{ Policy() *Policy }

// Int is a key with an integer value.
type Int uint8

// Of returns the value for a tenant.
func (k Int) Of(g Provider) int { return int(g.Policy().values[k]) }

// Set changes a Policy that nobody has yet.
func (k Int) Set(p *Policy, value int) { p.values[k] = int64(value) }

// Duration is a key with a duration value.
type Duration uint8

// Of returns the value for a tenant.
func (k Duration) Of(g Provider) time.Duration { return time.Duration(g.Policy().values[k]) }

// Set changes a Policy that nobody has yet.
func (k Duration) Set(p *Policy, value time.Duration) { p.values[k] = int64(value) }

// Bool is a key with a boolean value.
type Bool uint8

// Of returns the value for a tenant.
func (k Bool) Of(g Provider) bool { return g.Policy().values[k] != 0 }

// Set changes a Policy that nobody has yet.
func (k Bool) Set(p *Policy, value bool) { p.values[k] = toNumber(value) }

// A Setting describes a key.
type Setting[T int | time.Duration | bool] struct {
	// About is for operators. It continues a sentence that begins with the name of the key,
	// and says where the usual value comes from: from the published limits of Telegram
	// (limits.tginfo.me, core.telegram.org/bots/api) or Easemob
	// (doc.easemob.com/product/limitation), or from our own reasons.
	About string
	// Unit is what a number counts: "messages", "bytes".
	Unit string
	// Min and Max bound a number or a duration in every profile. Least protects a promise
	// of the protocol; Max protects the server's memory and other tenants from mistakes in
	// the configuration. If Max is Unlimited, the value may be, too.
	Min, Max T
	// Profiles has the values of profiles that differ from the usual one.
	Profiles map[string]T
	// Promised has the smallest and the largest value that the privacy policies of profiles promise
	// to their users.
	Promised map[string][2]T
	// Check returns an error for values that are only invalid in some profiles, or together
	// with the values of other keys.
	Check func(p *Policy, value T) error
	// ServerSet means that the server sets the value, and not the configuration.
	ServerSet bool
}

// NewInt declares a number. It must be a package variable, like a table.
func NewInt(name string, defaultValue int, s Setting[int]) Int {
	return Int(declare(name, defaultValue, s))
}

// NewDuration declares a duration.
func NewDuration(name string, defaultValue time.Duration, s Setting[time.Duration]) Duration {
	return Duration(declare(name, defaultValue, s))
}

// NewBool declares a boolean.
func NewBool(name string, defaultValue bool, s Setting[bool]) Bool {
	return Bool(declare(name, defaultValue, s))
}

// A Key is a declared key, for code that handles keys by name: the configuration and
// its documentation.
type Key struct {
	Name      string // in snake case
	Unit      string // what a number counts
	About     string // what it is for, to be read after the name
	Owner     string // the package that declares it, as "actors/feature/pins"
	ServerSet bool   // the server sets it, and not the configuration

	number                           uint8
	kind                             any // the zero value of its type
	minValue, maxValue, defaultValue int64
	profiles                         map[string]int64    // by profile
	promised                         map[string][2]int64 // by profile
	check                            func(p *Policy, value int64) error
}

// Value returns the key's value: an int, a time.Duration or a bool.
func (k *Key) Value(p *Policy) any { return k.typed(p.values[k.number]) }

// Set sets the key in a Policy that is not in use yet. The value must have the key's type.
func (k *Key) Set(p *Policy, value any) { p.values[k.number] = toNumber(value) }

// In returns the value in a profile.
func (k *Key) In(profile string) any { return k.typed(k.value(profile)) }

// Bounds returns the smallest and the largest value.
func (k *Key) Bounds() (minValue, maxValue any) { return k.typed(k.minValue), k.typed(k.maxValue) }

func (k *Key) value(profile string) int64 {
	if n, ok := k.profiles[profile]; ok {
		return n
	}
	return k.defaultValue
}

func (k *Key) typed(n int64) any {
	switch k.kind.(type) {
	case int:
		return int(n)
	case time.Duration:
		return time.Duration(n)
	default:
		return n != 0
	}
}

func toNumber(value any) int64 {
	switch value := value.(type) {
	case int:
		return int64(value)
	case time.Duration:
		return int64(value)
	case bool:
		if value {
			return 1
		}
		return 0
	default:
		panic(fmt.Sprintf("entity: a policy has no %T", value))
	}
}

// validate returns what is wrong with the key's value in a policy.
func (k *Key) validate(p *Policy) error {
	n := p.values[k.number]
	unlimited := k.unlimited() && n == int64(Unlimited)
	if _, isSwitch := k.kind.(bool); !isSwitch && !unlimited && (n < k.minValue || n > k.maxValue && !k.unlimited()) {
		return fmt.Errorf("%s is %s; it must be from %s to %s", k.Name, k.format(n), k.format(k.minValue), k.format(k.maxValue))
	}
	if r, ok := k.promised[p.Name]; ok && (k.exceeds(n, r[1]) || k.exceeds(r[0], n)) {
		return fmt.Errorf("%s is %s; the profile %s promises its users from %s to %s", k.Name, k.format(n), p.Name, k.format(r[0]), k.format(r[1]))
	}
	if k.check != nil {
		return k.check(p, n)
	}
	return nil
}

// exceeds reports whether a value is larger than another one.
func (k *Key) exceeds(n, maxValue int64) bool {
	if !k.IsDuration() || n >= 0 && maxValue >= 0 {
		return n > maxValue
	}
	return n == int64(Unlimited) && maxValue != int64(Unlimited)
}

// unlimited reports whether the value may be Unlimited.
func (k *Key) unlimited() bool {
	return k.IsDuration() && k.maxValue == int64(Unlimited)
}

// IsDuration reports whether the key's value is a time.Duration.
func (k *Key) IsDuration() bool {
	_, ok := k.kind.(time.Duration)
	return ok
}

func (k *Key) format(n int64) string {
	if _, isCount := k.kind.(int); isCount {
		return strconv.FormatInt(n, 10)
	}
	if time.Duration(n) == Unlimited {
		return "unlimited"
	}
	return time.Duration(n).String()
}

// policyKeys has declared keys, indexed by their numbers.
type policyKeys []*Key

// allKeys has the keys of all packages of the program. It does not change after their
// initialization.
var allKeys policyKeys

func declare[T int | time.Duration | bool](name string, defaultValue T, s Setting[T]) uint8 {
	return declareIn(&allKeys, owner(), name, defaultValue, s)
}

// owner returns the package whose variable is being initialized.
func owner() string {
	const ownerOfDeclare = 3 // the frames of owner, declare, and NewInt or a similar function
	pc, _, _, _ := runtime.Caller(ownerOfDeclare)
	name := runtime.FuncForPC(pc).Name()
	folder := strings.LastIndexByte(name, '/') + 1
	name = name[:folder] + name[folder:][:strings.IndexByte(name[folder:], '.')]
	module := strings.TrimSuffix(reflect.TypeFor[Policy]().PkgPath(), "actors/policy")
	return strings.TrimPrefix(name, module)
}

func declareIn[T int | time.Duration | bool](keys *policyKeys, owner, name string, defaultValue T, s Setting[T]) uint8 {
	k := &Key{
		Name: name, Unit: s.Unit, About: s.About, Owner: owner, ServerSet: s.ServerSet,
		number: uint8(len(*keys)), kind: *new(T), minValue: toNumber(s.Min), maxValue: toNumber(s.Max), defaultValue: toNumber(defaultValue),
		profiles: map[string]int64{}, promised: map[string][2]int64{},
	}
	for profile, r := range s.Promised {
		k.promised[profile] = [2]int64{toNumber(r[0]), toNumber(r[1])}
	}
	for profile, value := range s.Profiles {
		k.profiles[profile] = toNumber(value)
	}
	if s.Check != nil {
		k.check = func(p *Policy, n int64) error { return s.Check(p, k.typed(n).(T)) }
	}
	*keys = append(*keys, k)
	return k.number
}

// Keys returns the keys of all packages, grouped by package, in the order of their
// declarations.
func Keys() []*Key {
	return slices.SortedStableFunc(slices.Values(allKeys), func(a, b *Key) int { return cmp.Compare(a.Owner, b.Owner) })
}

// KeyOf returns the key with a name, or nil.
func KeyOf(name string) *Key {
	for _, k := range allKeys {
		if k.Name == name {
			return k
		}
	}
	return nil
}

// Profile returns the policy of a built-in profile, or false.
func Profile(name string) (Policy, bool) {
	return allKeys.profile(name), slices.Contains(profiles, name)
}

// ProfileNames returns the names of the built-in profiles.
func ProfileNames() []string { return slices.Clone(profiles) }

func (keys policyKeys) profile(name string) Policy {
	p := Policy{Name: name}
	for _, k := range keys {
		p.values[k.number] = k.value(name)
	}
	return p
}

// Validate returns the errors of all invalid values, joined.
func (p Policy) Validate() error { return allKeys.validate(&p) }

func (keys policyKeys) validate(p *Policy) error {
	var errs []error
	for _, k := range keys {
		errs = append(errs, k.validate(p))
	}
	return errors.Join(errs...)
}

// Assistant returns the tenant's assistant with a user id, or nil.
func (p *Policy) Assistant(userID string) *pb.AssistantItem {
	if i := slices.IndexFunc(p.Assistants, func(a *pb.AssistantItem) bool { return a.UserId == userID }); i >= 0 {
		return p.Assistants[i]
	}
	return nil
}

// PushProviders lists the push providers that a tenant has configured. Web Push needs no
// configuration.
type PushProviders struct {
	FCM, APNs, Webhook bool
	// PlainHTTP allows endpoints of Web Push without TLS.
	PlainHTTP bool
}
