package docs

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"kith/actors/policy"
)

// isPublic reports whether everybody may know the value of a key: sizes and times that a client has to
// respect. All others are left out, so that the pages do not tell how fast to guess codes and phone
// numbers, which age to claim, or what the server does silently.
func isPublic(k *policy.Key) bool {
	if k == nil || k.ServerSet || path.Base(k.Owner) == "signin" || strings.HasSuffix(k.Name, "_lookups") {
		return false
	}
	words := strings.Split(k.Name, "_")
	return slices.Contains(words, "max") || slices.Contains(words, "window") || slices.Contains(words, "page") ||
		slices.Contains([]string{
			"requests_per_minute", "request_burst", "ping_interval", "pong_timeout", "auth_timeout",
			"large_above", "small_below", "auto_delete_step", "revoke_direct_by_either",
		}, k.Name)
}

// value returns the value of a key, or nil if it is not public or differs between tenants.
func (s *site) value(k *policy.Key) (value any) {
	for _, p := range s.Policies {
		if !isPublic(k) || value != nil && value != k.Value(p) {
			return nil
		}
		value = k.Value(p)
	}
	return value
}

func (s *site) limitsPage() string {
	var all []string
	for _, k := range policy.Keys() {
		all = append(all, k.Name)
	}
	return "# Limits\n\nThese are the values with which this server runs. Limits on signing in and on looking for people are not shown. " +
		"For them, and for values that differ between the apps on this server, ask its operator: `kith config show` prints all.\n\n" + s.limitsTable(all)
}

// limitsTable returns a table of the public keys among some, or "".
func (s *site) limitsTable(keys []string) string {
	var b markdown
	for _, name := range keys {
		if k := policy.KeyOf(name); isPublic(k) {
			b.line("| `%s` | **%s** | %s |", name, formatValue(s.value(k), k.Unit), cell(withoutSubject(firstSentence(k.About))))
		}
	}
	if b.Len() == 0 {
		return ""
	}
	return "| Limit | Here | Meaning |\n| --- | --- | --- |\n" + b.String()
}

func formatValue(value any, unit string) string {
	const day = 24 * time.Hour
	d, isSpan := value.(time.Duration)
	switch {
	case value == nil:
		return "depends on the app"
	case value == 0:
		return "0"
	case !isSpan:
		return strings.TrimSpace(fmt.Sprint(value, " ", unit))
	case d == policy.Unlimited:
		return "unlimited"
	case d%day == 0:
		return fmt.Sprintf("%d d", d/day)
	case d%time.Hour == 0:
		return fmt.Sprintf("%d h", d/time.Hour)
	case d%time.Minute == 0:
		return fmt.Sprintf("%d min", d/time.Minute)
	}
	return fmt.Sprintf("%g s", d.Seconds())
}

// refusals returns the sentences of a method by their codes, with the limits of this server in them.
func (s *site) refusals(m *method) map[string][]string {
	all := map[string][]string{}
	for _, refusal := range m.Refusals {
		code, sentence, _ := strings.Cut(refusal, ": ")
		for _, name := range m.Limits {
			value := s.value(policy.KeyOf(name))
			if value == nil || value == 0 { // 0 often means that there is no limit.
				value = "…"
			}
			sentence = strings.ReplaceAll(sentence, "{"+name+"}", fmt.Sprint(value))
		}
		if sentence == "…" {
			sentence = "(other sentences)"
		}
		all[code] = append(all[code], sentence)
	}
	return all
}
