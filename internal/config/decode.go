package config

import (
	"encoding"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	_ "kith.example/actors/feature" // Features declare the keys of policies.
	"kith.example/actors/feature/messaging/files"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// A problem is an error in one setting.
type problem struct {
	key     string // dotted path, such as "listen.ws"
	text    string // the message, which follows the key
	nearest string // a suggested key, if any
}

// decode fills c from a tree of settings, using the toml tags. It rejects unknown keys and lossy
// conversions, unlike weakly typed decoders that would turn 1.5 into 1 or a typo into 0.
func decode(c *Config, tree map[string]any) []problem {
	d := decoder{config: c}
	d.section(reflect.ValueOf(c).Elem(), tree, "")
	return d.problems
}

type decoder struct {
	config   *Config
	problems []problem
}

func (d *decoder) refuse(key, format string, args ...any) {
	d.problems = append(d.problems, problem{key: key, text: fmt.Sprintf(format, args...)})
}

// section decodes value into the struct dst.
func (d *decoder) section(dst reflect.Value, value any, key string) {
	tree, ok := value.(map[string]any)
	if !ok {
		d.refuse(key, "is a section, not a setting; its settings are %s", strings.Join(keysBelow(dst.Type()), ", "))
		return
	}
	if pol, ok := dst.Addr().Interface().(*policy.Policy); ok {
		d.policy(pol, tree, key)
		return
	}
	for _, name := range slices.Sorted(maps.Keys(tree)) {
		at := join(key, name)
		field, ok := fieldOf(dst, name)
		if !ok {
			d.unknown(dst.Type(), key, name)
			continue
		}
		switch {
		case field.Type() == reflect.TypeFor[map[string]Tenant]():
			d.tenants(field, tree[name], at)
		case field.Type() == reflect.TypeFor[policy.PremiumLimits]():
			d.premiumLimits(field, tree[name], at)
		case field.Type() == reflect.TypeFor[PolicyValues]():
			d.policyValues(field, tree[name], at)
		case field.Kind() == reflect.Map:
			d.named(field, tree[name], at)
		case isSection(field.Type()):
			d.section(field, tree[name], at)
		default:
			d.value(field, tree[name], at)
		}
	}
}

// value decodes a single setting into dst and reports whether it is valid.
func (d *decoder) value(dst reflect.Value, value any, key string) (ok bool) {
	want := assign(dst, value, key[strings.LastIndexByte(key, '.')+1:])
	if want != "" {
		d.refuse(key, "is %s; it must be %s", quote(value), want)
	}
	return want == ""
}

// policy decodes the policy keys that features and transports declare.
func (d *decoder) policy(p *policy.Policy, tree map[string]any, key string) {
	for _, name := range slices.Sorted(maps.Keys(tree)) {
		k := policy.KeyOf(name)
		if k == nil || k.ServerSet {
			d.unknown(reflect.TypeFor[policy.Policy](), key, name)
			continue
		}
		word, _ := tree[name].(string)
		value := reflect.New(reflect.TypeOf(k.Value(p))).Elem()
		if k.Choices != nil && !slices.Contains(k.Choices, word) {
			d.refuse(join(key, name), "is %s; it must be one of %s", quote(tree[name]), strings.Join(k.Choices, ", "))
		} else if d.value(value, tree[name], join(key, name)) {
			k.Set(p, value.Interface())
		}
	}
}

// tenants decodes the tenant map. Each tenant's profile, plan and policy overrides are applied in this order,
// regardless of key order.
func (d *decoder) tenants(dst reflect.Value, value any, key string) {
	tree, ok := value.(map[string]any)
	if !ok {
		d.refuse(key, "must contain one section per tenant, such as [tenants.%s]", demoTenant)
		return
	}
	tenants := map[string]Tenant{}
	for _, name := range slices.Sorted(maps.Keys(tree)) {
		at := join(key, name)
		if !tenantName.MatchString(name) {
			d.refuse(at, "is not a valid tenant name: %s", tenantRule)
			continue
		}
		var t Tenant
		settings, _ := tree[name].(map[string]any)
		if profile, ok := settings["profile"].(string); ok {
			if t.Policy, ok = policy.Profile(profile); !ok {
				d.refuse(join(at, "profile"), "is %q; it must be one of %s", profile, strings.Join(policy.ProfileNames(), ", "))
			}
		}
		if plan, _ := settings["plan"].(string); plan != "" {
			d.applyPlan(&t.Policy, plan, join(at, "plan"))
		}
		d.section(reflect.ValueOf(&t).Elem(), tree[name], at)
		d.hidePublicPages(&t, settings)
		t.ApplyChecks()
		files.Scanned.Set(&t.Policy, t.Scanner.URL != "")
		tenants[name] = t
	}
	dst.Set(reflect.ValueOf(tenants))
}

// hidePublicPages turns off the public pages of a tenant that strangers cannot join, unless its settings or its plan
// turn them on.
func (d *decoder) hidePublicPages(t *Tenant, settings map[string]any) {
	const key = "public_pages"
	own, _ := settings["policy"].(map[string]any)
	isSet := own[key] != nil || d.config.Plans[t.Plan].Policy[key] != nil
	if t.Accounts == kithAccounts && user.SignUpOf(&t.Policy) != user.SignUpOpen && !isSet {
		policy.KeyOf(key).Set(&t.Policy, false)
	}
}

// named decodes a map of named sections, such as [assistants.NAME].
func (d *decoder) named(dst reflect.Value, value any, key string) {
	tree, ok := value.(map[string]any)
	if !ok {
		d.refuse(key, "must contain named sections, such as [%s.NAME]", key)
		return
	}
	dst.Set(reflect.MakeMap(dst.Type()))
	for _, name := range slices.Sorted(maps.Keys(tree)) {
		one := reflect.New(dst.Type().Elem()).Elem()
		d.section(one, tree[name], join(key, name))
		dst.SetMapIndex(reflect.ValueOf(name), one)
	}
}

// unknown reports an unknown key and suggests a similar one.
func (d *decoder) unknown(section reflect.Type, key, name string) {
	p := problem{key: join(key, name), text: "is not a setting"}
	siblings := keysBelow(section)
	below := sameName(name)
	best := nearest(name, siblings)
	switch {
	case below != "" && (key == "" || best == ""):
		p.nearest = below
	case best != "":
		p.nearest = join(key, best)
	default:
		p.text += "; valid settings are " + strings.Join(siblings, ", ")
	}
	d.problems = append(d.problems, p)
}

// sameName looks for name in the top-level sections other than tenants, and returns its full key or "". It
// also matches listen_ws to listen.ws, because a single underscore is a common mistake in environment
// variables.
func sameName(name string) string {
	root := reflect.TypeFor[Config]()
	for i := range root.NumField() {
		f := root.Field(i)
		section := f.Tag.Get("toml")
		short := strings.TrimPrefix(name, section+"_")
		if isSection(f.Type) && slices.Contains(keysBelow(f.Type), short) {
			return join(section, short)
		}
	}
	return ""
}

// fieldOf returns the field of struct v whose toml tag is name.
func fieldOf(v reflect.Value, name string) (reflect.Value, bool) {
	for i := range v.NumField() {
		if tag := v.Type().Field(i).Tag.Get("toml"); tag == name && tag != "-" {
			return v.Field(i), true
		}
	}
	return reflect.Value{}, false
}

// keysBelow lists the keys of a struct.
func keysBelow(t reflect.Type) []string {
	var keys []string
	if t == reflect.TypeFor[policy.Policy]() {
		for _, k := range policySettings() {
			keys = append(keys, k.Name)
		}
		return keys
	}
	for i := range t.NumField() {
		if tag := t.Field(i).Tag.Get("toml"); tag != "-" {
			keys = append(keys, tag)
		}
	}
	return keys
}

// policySettings returns the policy keys that operators can configure.
func policySettings() []*policy.Key {
	return slices.DeleteFunc(policy.Keys(), func(k *policy.Key) bool { return k.ServerSet })
}

func isSection(t reflect.Type) bool { return t.Kind() == reflect.Struct }

func join(section, name string) string {
	if section == "" {
		return name
	}
	return section + "." + name
}

// quote formats a value for an error message, omitting long values.
func quote(value any) string {
	const most = 60 // bytes
	text := fmt.Sprint(value)
	if s, ok := value.(string); ok {
		text = strconv.Quote(s)
	}
	if len(text) > most {
		return fmt.Sprintf("too long to show (%d bytes)", len(text))
	}
	return text
}

// assign stores value in dst. On failure, it returns a description of the expected type. Every type
// accepts a string, because environment variables are always strings.
func assign(dst reflect.Value, value any, name string) (want string) {
	if u, ok := dst.Addr().Interface().(encoding.TextUnmarshaler); ok {
		text, isText := value.(string)
		if !isText || u.UnmarshalText([]byte(text)) != nil {
			return "one of debug, info, warn, error" // The only such field is log.level.
		}
		return ""
	}
	var ok bool
	switch field := dst.Addr().Interface().(type) {
	case *string:
		*field, ok = value.(string)
		want = "a quoted string"
	case *bool:
		*field, ok = toBool(value)
		want = "true or false"
	case *time.Duration:
		*field, ok = ParseDuration(value)
		want = "a duration such as 30s, 5m, 24h or 30d, or \"unlimited\" if the setting allows it"
	case *int:
		var n int64
		n, ok = ParseInt(value, name)
		*field = int(n)
		want = WantInt(name)
	case *int64:
		*field, ok = ParseInt(value, name)
		want = WantInt(name)
	case *[]string:
		*field, ok = toList(value)
		want = "a list of strings"
	default:
		panic("config: no conversion to " + dst.Type().String())
	}
	if ok {
		return ""
	}
	return want
}

func toBool(value any) (b, ok bool) {
	switch value {
	case true, "true":
		return true, true
	case false, "false":
		return false, true
	}
	return false, false
}

// isBytes reports whether the named setting is a size in bytes.
func isBytes(name string) bool { return strings.HasSuffix(name, "_bytes") }

// WantInt describes the values that ParseInt accepts for the named setting, for error messages.
func WantInt(name string) string {
	if isBytes(name) {
		return "a number of bytes or a size such as \"64KiB\", \"256MiB\" or \"1GiB\""
	}
	return "a whole number"
}

var byteUnits = []struct {
	suffix string
	bytes  int64
}{{"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}}

// ParseInt parses an integer setting from an int64 or a string. If name ends in "_bytes", the string may
// have a KiB, MiB or GiB suffix.
func ParseInt(value any, name string) (int64, bool) {
	switch value := value.(type) {
	case int64:
		return value, true
	case string:
		unit := int64(1)
		for _, u := range byteUnits {
			if number, ok := strings.CutSuffix(value, u.suffix); ok && isBytes(name) {
				value = number
				unit = u.bytes
			}
		}
		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil || n > math.MaxInt64/unit || n < math.MinInt64/unit {
			return 0, false
		}
		return n * unit, true
	default:
		return 0, false
	}
}

// ParseDuration parses a nonnegative duration. In addition to the syntax of time.ParseDuration, it accepts
// whole days ("30d"), the integer 0 and "unlimited".
func ParseDuration(value any) (time.Duration, bool) {
	text, ok := value.(string)
	if !ok {
		return 0, value == int64(0)
	}
	if text == "unlimited" {
		return policy.Unlimited, true
	}
	if number, ok := strings.CutSuffix(text, "d"); ok {
		const day = 24 * time.Hour
		days, err := strconv.ParseUint(number, 10, 16) // 65,535 days fit a Duration.
		return time.Duration(days) * day, err == nil
	}
	d, err := time.ParseDuration(text)
	return d, err == nil && d >= 0
}

// toList accepts a list of strings or one comma-separated string.
func toList(value any) ([]string, bool) {
	switch value := value.(type) {
	case string:
		var list []string
		for _, item := range strings.Split(value, ",") {
			item = strings.TrimSpace(item)
			if item != "" {
				list = append(list, item)
			}
		}
		return list, true
	case []any:
		list := make([]string, len(value))
		for i, item := range value {
			text, ok := item.(string)
			if !ok {
				return nil, false
			}
			list[i] = text
		}
		return list, true
	default:
		return nil, false
	}
}

// nearest returns the candidate closest to name, or "" if none is a plausible typo. It allows 2 edits, or
// a third of the name's length if that is greater.
func nearest(name string, candidates []string) string {
	best := ""
	least := max(2, len(name)/3) + 1
	for _, c := range candidates {
		if n := EditDistance(name, c); n < least {
			best = c
			least = n
		}
	}
	return best
}

// EditDistance returns the bytewise Levenshtein distance between a and b.
func EditDistance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := 1
			if a[i] == b[j] {
				cost = 0
			}
			diagonal, row[j+1] = row[j+1], min(row[j]+1, row[j+1]+1, diagonal+cost)
		}
	}
	return row[len(b)]
}
