package config

import (
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"kith.example/actors/policy"
)

const day = 24 * time.Hour

func valueText(key string, value any) string {
	return strings.Trim(setting{name: key, value: reflect.ValueOf(value)}.toml(), `"`)
}

// policyTable returns the reference page for all policy keys.
func policyTable() string {
	var b strings.Builder
	b.WriteString(`# Policy reference

A policy defines a tenant's limits and rules. Each tenant starts with the defaults of its
[profile](configure.md#choose-a-profile), and you can override any key in the configuration file:

    [tenants.acme.policy]
    edit_window = "24h"

The Default column shows the base value, followed by any profiles that use a different value.

| Key | Default | Minimum, maximum | Description |
| --- | --- | --- | --- |
`)
	for _, k := range policySettings() {
		least, most := k.Bounds()
		bounds := valueText(k.Name, least) + ", " + valueText(k.Name, most)
		switch _, isSwitch := least.(bool); {
		case isSwitch:
			bounds = ""
		case k.Choices != nil:
			bounds = strings.Join(k.Choices, ", ")
		case !isBytes(k.Name): // Byte sizes already include their unit.
			bounds = strings.TrimSpace(bounds + " " + k.Unit)
		}
		values := valueText(k.Name, k.In(""))
		for _, profile := range policy.ProfileNames() {
			if k.In(profile) != k.In("") {
				values += "; " + profile + ": " + valueText(k.Name, k.In(profile))
			}
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", k.Name, values, bounds, k.About)
	}
	return b.String()
}

func TestPolicy_DocumentedKeysMatchDeclarations(t *testing.T) {
	const file = "../../docs/policy.md"
	want := policyTable()
	if *rewrite {
		must(t, os.WriteFile(file, []byte(want), 0o644))
		return
	}
	if got, err := os.ReadFile(file); err != nil || string(got) != want {
		t.Error("docs/policy.md is not what features declare: go test ./internal/config -run TestPolicy -rewrite")
	}
}

// Each profile must keep the values that its product promises to users, even if the base defaults change.
func TestPolicy_ProfilesMatchTheirProducts(t *testing.T) {
	for _, c := range []struct {
		key                            string
		kaliu, baba, easemob, chatters any
	}{
		{"revoke_window_direct", 2 * day, 120 * time.Second, 120 * time.Second, policy.Unlimited},
		{"revoke_window_group", 2 * day, 2 * day, 120 * time.Second, 2 * day},
		{"revoke_direct_by_either", false, false, false, true},
		{"max_text_bytes", 0, 0, 5120, 0},
		{"max_text_utf16", 4096, 4096, 0, 4096},
		{"edit_window", 2 * day, 2 * day, 2 * day, 2 * day},
		{"max_caption_utf16", 1024, 1024, 1024, 1024},
		{"max_entities", 100, 100, 100, 100},
		{"max_mentions", 50, 50, 50, 50},
		{"request_window", day, day, day, day},
		{"recovery_window", 30 * day, 30 * day, 30 * day, 30 * day},
		{"max_channels", 200, 200, 200, 200},
		{"max_group_members", 100_000, 100_000, 100_000, 100_000},
		{"requests_per_minute", 1200, 1200, 1200, 1200},
		{"max_readers_group", 100, 100, 200, 100},
	} {
		k := policy.KeyOf(c.key)
		for profile, want := range map[string]any{"kaliu": c.kaliu, "baba": c.baba, "easemob": c.easemob, "chatters": c.chatters} {
			if got := k.In(profile); got != want {
				t.Errorf("%s is %v in %s, want %v", c.key, got, profile, want)
			}
		}
	}
}

func TestPolicy_RejectsUnworkableValues(t *testing.T) {
	for _, c := range []struct {
		profile string
		change  map[string]any
		want    string // a substring of the error; empty if the input is valid
	}{
		{"dev", map[string]any{"request_window": 23 * time.Hour}, "request_window is 23h0m0s; it must be from 24h0m0s to 720h0m0s"},
		{"dev", map[string]any{"request_window": policy.Unlimited}, "request_window is unlimited;"},
		{"dev", map[string]any{"max_channels": 201}, "max_channels is 201; it must be from 1 to 200"},
		{"dev", map[string]any{"edit_window": policy.Unlimited}, ""},
		{"dev", map[string]any{"max_text_bytes": 0, "max_text_utf16": 0}, "are both 0"},
		{"dev", map[string]any{"requests_per_minute": 60}, "request_burst is 0"},
		{"dev", map[string]any{"pong_timeout": 25 * time.Second}, "pong_timeout is 25s; it must be less than ping_interval (25s)"},
		{"dev", map[string]any{"small_below": 500}, "small_below is 500; it must be from 1 to 499"},
		{"dev", map[string]any{"large_above": 400}, "small_below is 400; it must be less than large_above (400)"},
		{"dev", map[string]any{"large_above": 501}, "large_above is 501; it must be from 2 to 500"},
		{"dev", map[string]any{"max_group_members": 100_001}, "max_group_members is 100001; it must be from 2 to 100000"},
		{"kaliu", map[string]any{"revoke_window_group": time.Duration(0)}, ""},
		{"chatters", map[string]any{"revoke_window_group": 47 * time.Hour}, "promises at least 48h"},
		{"chatters", map[string]any{"revoke_window_group": policy.Unlimited}, ""},
		{"chatters", map[string]any{"revoke_window_direct": 48 * time.Hour}, "at any time"},
		{"chatters", map[string]any{"revoke_direct_by_either": false}, "either side"},
		{"easemob", map[string]any{"revoke_window_group": 7 * day}, ""},
		{"easemob", map[string]any{"revoke_window_direct": 8 * day}, "profile easemob: revoke_window_direct"},
		{"easemob", map[string]any{"revoke_window_direct": policy.Unlimited}, "profile easemob: revoke_window_direct is unlimited"},
	} {
		p, _ := policy.Profile(c.profile)
		for key, value := range c.change {
			policy.KeyOf(key).Set(&p, value)
		}
		err := p.Validate()
		if c.want == "" && err != nil {
			t.Errorf("%s: %v, want it to be valid", c.profile, err)
		}
		if c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: %v, want an error with %q", c.profile, err, c.want)
		}
	}
}
