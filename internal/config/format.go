package config

import (
	"encoding"
	"fmt"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"kith.example/actors/policy"
)

// redacted replaces secret values in output.
const redacted = "(not shown)"

// A section holds the settings and subsections of one TOML table, in declaration order.
type section struct {
	key    string // dotted path; empty for the root
	values []setting
	below  []section
}

type setting struct {
	name  string
	value reflect.Value
	field reflect.StructField // zero for policy keys
}

// sectionOf converts a configuration struct to a section.
func sectionOf(v reflect.Value, key string) section {
	s := section{key: key}
	if pol, ok := v.Interface().(policy.Policy); ok {
		for _, k := range policySettings() {
			s.values = append(s.values, setting{name: k.Name, value: reflect.ValueOf(k.Value(&pol))})
		}
		return s
	}
	for i := range v.NumField() {
		f := v.Type().Field(i)
		name := f.Tag.Get("toml")
		switch {
		case name == "-":
		case f.Type == reflect.TypeFor[policy.PremiumLimits]():
			s.below = append(s.below, mapSection(v.Field(i).Interface().(policy.PremiumLimits), join(key, name)))
		case f.Type == reflect.TypeFor[PolicyValues]():
			s.below = append(s.below, mapSection(v.Field(i).Interface().(PolicyValues), join(key, name)))
		case f.Type.Kind() == reflect.Map:
			for _, one := range slices.SortedFunc(v.Field(i).Seq(), func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) }) {
				s.below = append(s.below, sectionOf(v.Field(i).MapIndex(one), join(join(key, name), one.String())))
			}
		case isSection(f.Type):
			s.below = append(s.below, sectionOf(v.Field(i), join(key, name)))
		default:
			s.values = append(s.values, setting{name, v.Field(i), f})
		}
	}
	return s
}

// Text returns c as TOML, with secrets redacted.
func Text(c Config) string {
	var b strings.Builder
	sectionOf(reflect.ValueOf(c), "").text(&b)
	return b.String()
}

func (s section) text(b *strings.Builder) {
	if s.key != "" && len(s.values) > 0 {
		fmt.Fprintf(b, "\n[%s]\n", s.key)
	}
	for _, v := range s.values {
		fmt.Fprintf(b, "%s = %s\n", v.name, v.toml())
	}
	for _, below := range s.below {
		below.text(b)
	}
}

// Tree returns c as nested maps for JSON encoding, with secrets redacted.
func Tree(c Config) map[string]any {
	return sectionOf(reflect.ValueOf(c), "").tree()
}

func (s section) tree() map[string]any {
	tree := map[string]any{}
	for _, v := range s.values {
		tree[v.name] = v.displayValue()
	}
	for _, below := range s.below {
		into := tree
		path := strings.Split(strings.TrimPrefix(below.key[len(s.key):], "."), ".")
		for _, name := range path[:len(path)-1] { // Create intermediate maps, such as "tenants".
			next, ok := into[name].(map[string]any)
			if !ok {
				next = map[string]any{}
				into[name] = next
			}
			into = next
		}
		into[path[len(path)-1]] = below.tree()
	}
	return tree
}

// Flat returns every setting's TOML value by dotted key, with secrets redacted.
func Flat(c Config) map[string]string {
	values := map[string]string{}
	for todo := []section{sectionOf(reflect.ValueOf(c), "")}; len(todo) > 0; todo = todo[1:] {
		for _, v := range todo[0].values {
			values[join(todo[0].key, v.name)] = v.toml()
		}
		todo = append(todo, todo[0].below...)
	}
	return values
}

// displayValue returns the value in its configuration file form: a string, int64, bool or []string.
func (s setting) displayValue() any {
	switch v := s.value.Interface().(type) {
	case time.Duration:
		return DurationText(v)
	case encoding.TextMarshaler:
		text, err := v.MarshalText()
		if err != nil {
			return err.Error()
		}
		return strings.ToLower(string(text))
	case string:
		return withoutSecret(s.name, v)
	case []string:
		list := []string{}
		for _, item := range v {
			list = append(list, withoutSecret(s.name, item))
		}
		return list
	case bool:
		return v
	default:
		return s.value.Int()
	}
}

// withoutSecret redacts value if name indicates a secret. In a URL, it redacts the credentials and the
// query, which may contain an API key.
func withoutSecret(name, value string) string {
	last := name[strings.LastIndexByte(name, '_')+1:]
	if value != "" && slices.Contains([]string{"secret", "secrets", "password", "token"}, last) {
		return redacted
	}
	u, err := url.Parse(value)
	if err != nil || u.Host == "" || u.User == nil && u.RawQuery == "" {
		return value
	}
	if u.User != nil {
		u.User = url.User("not-shown")
	}
	if u.RawQuery != "" {
		u.RawQuery = "not-shown"
	}
	return u.String()
}

// DurationText formats d for the configuration file, using the largest unit that divides it evenly.
func DurationText(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d == policy.Unlimited:
		return "unlimited"
	case d == 0:
		return "0s"
	}
	for _, unit := range []struct {
		length time.Duration
		name   string
	}{{day, "d"}, {time.Hour, "h"}, {time.Minute, "m"}, {time.Second, "s"}, {time.Millisecond, "ms"}} {
		if d%unit.length == 0 {
			return strconv.FormatInt(int64(d/unit.length), 10) + unit.name
		}
	}
	return d.String()
}

// toml formats the value as a TOML literal.
func (s setting) toml() string {
	switch v := s.displayValue().(type) {
	case int64:
		if isBytes(s.name) {
			return bytesText(v)
		}
		return strconv.FormatInt(v, 10)
	case string:
		return tomlString(v)
	case []string:
		items := make([]string, len(v))
		for i, item := range v {
			items[i] = tomlString(item)
		}
		return "[" + strings.Join(items, ", ") + "]"
	default:
		return fmt.Sprint(v)
	}
}

// bytesText formats a size using the largest unit that divides it evenly.
func bytesText(n int64) string {
	for _, unit := range slices.Backward(byteUnits) {
		if n != 0 && n%unit.bytes == 0 {
			return tomlString(strconv.FormatInt(n/unit.bytes, 10) + unit.suffix)
		}
	}
	return strconv.FormatInt(n, 10)
}

// tomlString quotes s for TOML, which does not support all the escapes of strconv.Quote.
func tomlString(s string) string {
	var b strings.Builder
	b.WriteByte('"')
	for _, r := range s {
		switch {
		case r == '"' || r == '\\':
			b.WriteByte('\\')
			b.WriteRune(r)
		case r < ' ' || r == 0x7f:
			fmt.Fprintf(&b, "\\u%04X", r)
		default:
			b.WriteRune(r)
		}
	}
	b.WriteByte('"')
	return b.String()
}

// mapSection returns a section with one setting per map entry, sorted by name.
func mapSection[V any](values map[string]V, key string) section {
	s := section{key: key}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		s.values = append(s.values, setting{name: name, value: reflect.ValueOf(values[name])})
	}
	return s
}
