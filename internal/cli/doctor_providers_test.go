package cli

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"kith.example/gateway/certs"
	"kith.example/internal/demo/fakepayment"
)

func TestDoctor_TriesStripeCheckout(t *testing.T) {
	t.Parallel()
	provider := fakepayment.New()
	provider.HoldEvents()
	front := httptest.NewServer(provider)
	defer front.Close()
	s := startServer(t, t.TempDir(), "payments.fake_url="+front.URL, "tenants.demo.premium.enabled=true", "tenants.demo.premium.price=499",
		"tenants.demo.policy.sponsored_self_service=true")
	wantFindings(t, s, "stripe", "ok stripe Premium: Stripe accepts", "ok stripe Ad campaign: Stripe accepts")
	if totals := provider.Totals(); totals != (fakepayment.Totals{}) {
		t.Errorf("the check left %+v", totals)
	}
	forbid := func(path string) {
		provider.Intercept(func(r *http.Request) fakepayment.Fault {
			if r.URL.Path == path {
				return fakepayment.Forbid
			}
			return fakepayment.NoFault
		})
	}
	forbid("/v1/checkout/sessions")
	wantFindings(t, s, "stripe", "failed stripe Premium: create checkout: The key lacks a permission")
	forbid("/v1/disputes")
	wantFindings(t, s, "stripe", "warning stripe Kith cannot see chargebacks")
}

func TestDoctor_ReportsUntrustedAPNs(t *testing.T) {
	t.Parallel()
	wantFindings(t, startServer(t, t.TempDir()), "apns", "skipped apns")

	apple := httptest.NewTLSServer(http.NotFoundHandler())
	defer apple.Close()
	_, key, err := certs.SelfSigned(time.Hour) // Its key has the format of Apple's.
	must(t, err)
	keyFile := filepath.Join(t.TempDir(), "apns.p8")
	must(t, os.WriteFile(keyFile, key, 0o600))
	const apns = "tenants.demo.push.apns."
	s := startServer(t, t.TempDir(), apns+"url="+apple.URL, apns+"key_file="+keyFile, apns+"key_id=KEY", apns+"team_id=TEAM", apns+"topic=example.chat")
	wantFindings(t, s, "apns", "failed apns Cannot reach APNs", "certificate")
}
