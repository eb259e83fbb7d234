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
	"path"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"time"

	"kith.example/actors/pb"
)

// Unlimited is the Duration value that means no time limit.
const Unlimited time.Duration = -1

// maxPolicyKeys limits the number of keys. Each one takes 8 bytes in every tenant's Policy.
// A configured tenant should fit into a 4 KiB allocation; see TestTenants_IdleCost.
const maxPolicyKeys = 304

// A Policy holds a tenant's settings. Declare each one next to the code that uses it, with NewInt,
// NewDuration, NewBool or NewChoice. Any limit that tenants may want to change must be a policy key rather than a
// constant. A Policy is validated at startup and then immutable, so it is safe to share.
type Policy struct {
	// Name is the profile that the policy is based on. Some profiles restrict the range of some keys.
	Name string
	// Terms holds the terms of service, or is nil if there are none.
	Terms *Terms
	// RunBy is the operator's name and contact details, as one line shown to users.
	RunBy string
	// Calendar defines the business days for the deadlines of cases.
	Calendar Calendar
	// Push lists the tenant's push notification providers.
	Push PushProviders
	// FakePayments is set if bots without a payment provider can sell through the fake one.
	FakePayments bool
	// Assistants lists the tenant's AI assistants.
	Assistants []*pb.AssistantItem
	// Recipients maps a purpose's name to the parties that receive the data. Users see them before they
	// consent.
	Recipients map[string][]string
	// Region is where the server stores data, or "" if the operator has not declared it.
	Region string
	// Transfers lists the tenant's data processors outside Region.
	Transfers []Transfer
	// Areas is the operator's *geo.Map, or nil for the built-in map. It is untyped so that importing the
	// kernel does not require cgo.
	Areas any
	// Premium describes the premium subscription, if the tenant offers one.
	Premium PremiumPlan
	// LinkSecret is mixed into the tokens of invite links and calendar feeds, so that the operator can revoke
	// them all. It is usually empty.
	LinkSecret string
	// ClockSpeed is the factor by which a development server's clock is accelerated. Zero means real time.
	ClockSpeed uint16

	values [maxPolicyKeys]int64 // indexed by key number
}

// Policy implements Provider.
func (p *Policy) Policy() *Policy { return p }

// Provider is implemented by types that carry a Policy: entity.Tx, entity.View and Policy itself.
type Provider interface{ Policy() *Policy }

// Int is a key with an integer value.
type Int uint16

// Of returns the value for a tenant.
func (k Int) Of(g Provider) int { return int(g.Policy().values[k]) }

// Set sets the value in a Policy that is not yet in use.
func (k Int) Set(p *Policy, value int) { p.values[k] = int64(value) }

// Duration is a key with a duration value.
type Duration uint16

// Of returns the value for a tenant.
func (k Duration) Of(g Provider) time.Duration { return time.Duration(g.Policy().values[k]) }

// Set sets the value in a Policy that is not yet in use.
func (k Duration) Set(p *Policy, value time.Duration) { p.values[k] = int64(value) }

// Bool is a key with a boolean value.
type Bool uint16

// Of returns the value for a tenant.
func (k Bool) Of(g Provider) bool { return g.Policy().values[k] != 0 }

// Set sets the value in a Policy that is not yet in use.
func (k Bool) Set(p *Policy, value bool) { p.values[k] = toNumber(value) }

// Choice is a key whose value is one of a few words.
type Choice uint16

// Of returns the value for a tenant.
func (k Choice) Of(g Provider) string { return allKeys[k].Choices[g.Policy().values[k]] }

// valueType lists the types of the keys' values.
type valueType interface {
	int | time.Duration | bool | string
}

// A Setting describes a key.
type Setting[T valueType] struct {
	// About describes the key to operators. It continues a sentence whose subject is the key's name, such
	// as "limits the number of pins". It should also explain the default, which may come from the
	// published limits of Telegram (limits.tginfo.me, core.telegram.org/bots/api) or Easemob
	// (doc.easemob.com/product/limitation).
	About string
	// Unit is the unit of an integer, such as "messages" or "bytes".
	Unit string
	// Min and Max are the allowed range in every profile. Min preserves protocol guarantees. Max protects
	// the server's memory and other tenants from misconfiguration. The value can be Unlimited only if Max
	// is.
	Min, Max T
	// Choices lists the values of a Choice. Nodes exchange their positions, so add new ones at the end.
	Choices []string
	// Profiles overrides the default value for individual profiles.
	Profiles map[string]T
	// Promised narrows the range for a profile to the minimum and maximum stated in its privacy policy.
	Promised map[string][2]T
	// Check, if set, validates a value against the profile or other keys.
	Check func(p *Policy, value T) error
	// ServerSet means that the server computes the value, so it cannot be configured.
	ServerSet bool
	// Premium means that an integer is higher for premium users. Read it with user.Limit.
	Premium bool
}

// NewInt declares an integer key. Call it only to initialize a package variable.
func NewInt(name string, defaultValue int, s Setting[int]) Int {
	return Int(declare(name, defaultValue, s))
}

// NewDuration is like NewInt for a duration key.
func NewDuration(name string, defaultValue time.Duration, s Setting[time.Duration]) Duration {
	return Duration(declare(name, defaultValue, s))
}

// NewBool is like NewInt for a boolean key.
func NewBool(name string, defaultValue bool, s Setting[bool]) Bool {
	return Bool(declare(name, defaultValue, s))
}

// NewChoice is like NewInt for a key whose value is one of s.Choices.
func NewChoice(name string, defaultValue string, s Setting[string]) Choice {
	return Choice(declare(name, defaultValue, s))
}

// A Key is a declared key, for code that handles keys by name: the configuration and
// its documentation.
type Key struct {
	Name      string   // in snake case
	Unit      string   // see Setting.Unit
	About     string   // see Setting.About
	Owner     string   // the declaring package, such as "actors/feature/messaging/pins"
	ServerSet bool     // see Setting.ServerSet
	Choices   []string // see Setting.Choices

	number                           uint16
	sortKey                          string // orders the result of Keys
	premium                          bool
	kind                             any // the zero value of its type
	minValue, maxValue, defaultValue int64
	profiles                         map[string]int64    // by profile
	promised                         map[string][2]int64 // by profile
	check                            func(p *Policy, value int64) error
}

// Value returns the key's value: an int, a time.Duration, a bool or a string.
func (k *Key) Value(p *Policy) any { return k.typed(p.values[k.number]) }

// Set sets the key in a Policy that is not in use yet. The value must have the key's type, and be one of its
// Choices if it has any.
func (k *Key) Set(p *Policy, value any) { p.values[k.number] = k.encode(value) }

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
	case string:
		return k.Choices[n]
	default:
		return n != 0
	}
}

// encode is the inverse of typed.
func (k *Key) encode(value any) int64 {
	word, isChoice := value.(string)
	if !isChoice {
		return toNumber(value)
	}
	i := slices.Index(k.Choices, word)
	if i < 0 {
		panic(fmt.Sprintf("policy: %s has no choice %q", k.Name, word))
	}
	return int64(i)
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
		panic(fmt.Sprintf("policy: unsupported value type %T", value))
	}
}

// validate returns an error if the key's value in p is invalid.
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

// exceeds reports whether n is greater than maxValue, treating Unlimited as infinite.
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
	if !k.IsDuration() {
		return fmt.Sprint(k.typed(n))
	}
	if time.Duration(n) == Unlimited {
		return "unlimited"
	}
	return time.Duration(n).String()
}

// policyKeys is a list of declared keys, indexed by number.
type policyKeys []*Key

// allKeys holds every declared key. It is written only during package initialization.
var allKeys policyKeys

func declare[T valueType](name string, defaultValue T, s Setting[T]) uint16 {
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

func declareIn[T valueType](keys *policyKeys, owner, name string, defaultValue T, s Setting[T]) uint16 {
	k := &Key{
		Name: name, Unit: s.Unit, About: s.About, Owner: owner, ServerSet: s.ServerSet, premium: s.Premium,
		number: uint16(len(*keys)), kind: *new(T), Choices: s.Choices,
		profiles: map[string]int64{}, promised: map[string][2]int64{}, sortKey: withoutArea(owner),
	}
	k.defaultValue = k.encode(defaultValue)
	if k.Choices == nil {
		k.minValue = toNumber(s.Min)
		k.maxValue = toNumber(s.Max)
	} else {
		k.maxValue = int64(len(k.Choices) - 1)
	}
	for profile, r := range s.Promised {
		k.promised[profile] = [2]int64{toNumber(r[0]), toNumber(r[1])}
	}
	for profile, value := range s.Profiles {
		k.profiles[profile] = k.encode(value)
	}
	if s.Check != nil {
		k.check = func(p *Policy, n int64) error { return s.Check(p, k.typed(n).(T)) }
	}
	*keys = append(*keys, k)
	return k.number
}

// Keys returns the keys of all packages, grouped by package, in the order of their
// declarations. Nodes compare a hash of the values in this order, so it does not depend on a feature's area.
func Keys() []*Key {
	return slices.SortedStableFunc(slices.Values(allKeys), func(a, b *Key) int {
		return cmp.Compare(a.sortKey, b.sortKey)
	})
}

// withoutArea returns "actors/feature/pins" for "actors/feature/messaging/pins". Other packages have no area.
func withoutArea(pkg string) string {
	const features = "actors/feature/"
	if strings.HasPrefix(pkg, features) {
		return features + path.Base(pkg)
	}
	return pkg
}

// KeyOf returns the named key, or nil.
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

// Overrides returns the values that differ from the profile's, by key name. Durations are in
// nanoseconds, booleans are 0 or 1, and a choice is its position.
func (p *Policy) Overrides() map[string]int64 {
	overrides := map[string]int64{}
	for _, k := range allKeys {
		if n := p.values[k.number]; n != k.value(p.Name) {
			overrides[k.Name] = n
		}
	}
	return overrides
}

// WithOverrides returns a profile's policy with the result of Policy.Overrides applied. It ignores
// unknown keys, which a newer version may have declared.
func WithOverrides(profile string, overrides map[string]int64) *Policy {
	p := allKeys.profile(profile)
	for _, k := range allKeys {
		if n, ok := overrides[k.Name]; ok {
			p.values[k.number] = n
		}
	}
	return &p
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
	// PlainHTTP allows Web Push endpoints without TLS.
	PlainHTTP bool
}
