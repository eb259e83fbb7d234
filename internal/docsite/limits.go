package docsite

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"kith.example/actors/policy"
)

// isPublic reports whether the documentation may show the value of k. Only the sizes and durations that
// clients must respect are public. Other values could help an attacker, by revealing how fast codes and
// phone numbers can be guessed, which age to claim, or what the server rejects silently.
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
	return "# Limits\n\nThis page lists the limits configured on this server. It omits limits on sign-in and user lookups, and values that differ between tenants. " +
		"The operator can print every value with `kith config show`.\n\n" + s.limitsTable(all)
}

// limitsTable returns a Markdown table of the given policy keys, omitting those that are not public. It
// returns "" if no key is public.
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
	return "| Limit | Value | Description |\n| --- | --- | --- |\n" + b.String()
}

func formatValue(value any, unit string) string {
	const day = 24 * time.Hour
	d, isSpan := value.(time.Duration)
	switch {
	case value == nil:
		return "varies by tenant"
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
