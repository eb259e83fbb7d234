package config

import (
	"reflect"
	"strings"
	"testing"

	"kith.example/actors/user"
	"kith.example/gateway/ratelimit"
)

func TestAddresses_ChangeLinksButNotRules(t *testing.T) {
	rules := Default().Tenants[demoTenant].Policy
	if ratelimit.RequestsPerMinute.Of(&rules) == 0 || user.AskAge.Of(&rules) {
		t.Error("the default profile has no rate limit, or requires a date of birth")
	}
	for _, tt := range []struct {
		settings string
		public   bool
		url      string
	}{
		{"", false, "http://127.0.0.1:8000"},
		{"listen.ws=[::1]:9000", false, "http://[::1]:9000"},
		{"public_url=http://localhost:3000", false, "http://localhost:3000"},
		{"trusted_proxies=127.0.0.1", true, "http://127.0.0.1:8000"},
		{"public_url=https://Chat.example/", true, "https://chat.example"},
		{"tenants.demo.sign_in.url=https://own.example", true, "https://own.example"},
		{"public_url=https://chat.example tenants.demo.sign_in.url=https://own.example", true, "https://own.example"},
		{"listen.ws=:443 tls.domains=chat.example", true, "https://chat.example"},
		{"listen.ws=:8443 tls.domains=chat.example public_url=https://chat.example", true, "https://chat.example"},
		{"listen.ws=[::]:443 tls.cert=nameless tls.key=key", true, "https://127.0.0.1:443"},
		{"listen.tcp=:8003 listen.insecure=true", true, "http://127.0.0.1:8000"},
	} {
		c, err := Load(Flags{Set: strings.Fields(tt.settings)}, nil)
		must(t, err)
		if c.IsPublic() != tt.public || c.PublicURLOf(demoTenant) != tt.url {
			t.Errorf("%q: public = %v at %s, want %v at %s", tt.settings, c.IsPublic(), c.PublicURLOf(demoTenant), tt.public, tt.url)
		}
		if !reflect.DeepEqual(c.Tenants[demoTenant].Policy, rules) {
			t.Errorf("%q changes the tenant's policy", tt.settings)
		}
	}
}

func TestPublicURL_MustBeRootOfHost(t *testing.T) {
	for _, link := range []string{"https://example.com/chat/", "example.com", "*", "/", "wss://example.com", "https://a@example.com", "https://example.com?a"} {
		if _, err := Load(Flags{}, []string{"KITH_PUBLIC_URL=" + link}); err == nil || !strings.Contains(err.Error(), "cannot be served under a path") {
			t.Errorf("%s: error = %v", link, err)
		}
	}
}

func TestDefaultRelayListen_IsPublicOnlyOnAPublicServer(t *testing.T) {
	proxies := []string{"127.0.0.1"}
	for want, c := range map[string]Config{
		"127.0.0.1:0": Default(),
		":3478":       {Listen: Default().Listen, TrustedProxies: proxies},
		"127.0.0.9:0": {Listen: Listen{WS: "127.0.0.9:0"}, TrustedProxies: proxies},
	} {
		if got := c.DefaultRelayListen(); got != want {
			t.Errorf("DefaultRelayListen = %q, want %q", got, want)
		}
	}
}
