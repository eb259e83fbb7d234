package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/actors/feature/platform/webhooks"
	"kith.example/internal/outbound"
)

const (
	canarySecret = "whsec_Y2FuYXJ5Y2FuYXJ5Y2FuYXJ5Y2FuYXJ5"
	webhookFile  = `
[tenants.acme]
profile = "chatters"
[tenants.acme.webhook]
url = "https://hooks.example.com/kith?key=canary"
secret = "` + canarySecret + `"

[tenants.bolt]
profile = "chatters"
`
)

func loadText(t *testing.T, text string, set ...string) (Config, error) {
	t.Helper()
	return loadTextIn(t, nil, text, set...)
}

func loadTextIn(t *testing.T, environ []string, text string, set ...string) (Config, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "kith.toml")
	must(t, os.WriteFile(path, []byte(text), 0o600))
	return Load(Flags{File: path, Set: set}, environ)
}

func TestWebhook_IsConfiguredPerTenant(t *testing.T) {
	c, err := loadText(t, webhookFile)
	must(t, err)
	want := outbound.Webhook{URL: "https://hooks.example.com/kith?key=canary", Secret: canarySecret}
	if got := c.Tenants["acme"].Webhook; got != want {
		t.Errorf("webhook = %+v, want %+v", got, want)
	}
}

func TestWebhook_InvalidValueIsRejectedWithoutEcho(t *testing.T) {
	cases := []struct{ set, want string }{
		{"url=http://hooks.example.com/canary", "tenants.acme.webhook.url uses unencrypted http"},
		{"url=https://127.0.0.1/canary", "tenants.acme.webhook.url points to 127.0.0.1, which is not a public address"},
		{"url=", "tenants.acme.webhook.url is missing"},
		{"secret=", "tenants.acme.webhook.secret contains 0 secrets"},
		{"secret=canary", "command lines are visible to other users"},
		{"url=https://hooks.example.com/?key=canary", "or the environment variable KITH_TENANTS__ACME__WEBHOOK__URL"},
		{"ulr=x", "did you mean tenants.acme.webhook.url?"},
		{"insecure_http=perhaps", "tenants.acme.webhook.insecure_http is \"perhaps\"; it must be true or false"},
	}
	for _, c := range cases {
		_, err := loadText(t, webhookFile, "tenants.acme.webhook."+c.set)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: error = %v, want one with %q", c.set, err, c.want)
		} else if strings.Contains(err.Error(), "canary") {
			t.Errorf("%s: the error repeats a secret: %v", c.set, err)
		}
	}
	const wrong = "tenants.acme.webhook.secret entry 1 must be whsec_ followed by 24 to 64 bytes in base64"
	_, err := loadTextIn(t, []string{"KITH_TENANTS__ACME__WEBHOOK__SECRET=canary"}, webhookFile)
	if err == nil || !strings.Contains(err.Error(), wrong) || strings.Contains(err.Error(), "canary") {
		t.Errorf("a wrong secret in the environment: %v", err)
	}
	if _, err := loadText(t, webhookFile, "tenants.acme.policy.checked=true"); err == nil || !strings.Contains(err.Error(), "is not a setting") {
		t.Errorf("policy.checked: error = %v, want that it is not a setting", err)
	}
}

func TestCallbacks_RefusingOneRequiresTheCheck(t *testing.T) {
	for onFailure, want := range map[string]bool{"accept": false, "refuse": true} {
		tenant := Tenant{Callbacks: map[string]outbound.Callback{"1": {Kind: outbound.PreSend, OnFailure: onFailure}}}
		tenant.ApplyChecks()
		if got := webhooks.CheckRequired.Of(&tenant.Policy); got != want {
			t.Errorf("with on_failure = %q, the check is required = %t, want %t", onFailure, got, want)
		}
	}
}
