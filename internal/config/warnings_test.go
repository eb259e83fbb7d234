package config

import (
	"os"
	"strings"
	"testing"
)

func TestWarnings(t *testing.T) {
	const proxied, accounts = "trusted_proxies=127.0.0.1 public_url=https://chat.example ", "tenants.demo.accounts=kith "
	for _, tt := range []struct{ settings, want string }{
		{"", ""},
		{proxied, ""},
		{"tenants.demo.profile=dev", ""},
		{"listen.ws=:443 tls.domains=chat.example", ""},
		{proxied + "tenants.demo.profile=dev", "no rate limit"},
		{proxied + "tenants.demo.policy.requests_per_minute=0", "no rate limit"},
		{"trusted_proxies=127.0.0.1", "public_url is not set"},
		{"listen.ws=:8000 listen.insecure=true", "public_url is not set"},
		{"public_url=https://chat.example", "trusted_proxies is empty"},
		{accounts + "tenants.demo.profile=chatters", "no sign-up method"},
		{accounts + "tenants.demo.policy.password_sign_up=true", ""},
		{accounts + "tenants.demo.policy.create_users=false", ""},
	} {
		c, err := Load(Flags{Set: strings.Fields(tt.settings)}, nil)
		must(t, err)
		if got := c.Warnings(); len(got) != min(1, len(tt.want)) || !strings.Contains(strings.Join(got, ""), tt.want) {
			t.Errorf("%q: warnings = %q, want %q", tt.settings, got, tt.want)
		}
	}
}

func TestWarnings_NoneForOperatingGuide(t *testing.T) {
	guide, err := os.ReadFile("../../docs/install.md")
	must(t, err)
	_, text, found := strings.Cut(string(guide), "```toml kith.toml\n")
	text, _, _ = strings.Cut(text, "```")
	if _, faults, warnings := Check(Flags{File: write(t, text), DataDir: t.TempDir()}, nil); !found || len(faults)+len(warnings) > 0 {
		t.Errorf("found = %v, errors = %v, warnings = %q", found, faults, warnings)
	}
}
