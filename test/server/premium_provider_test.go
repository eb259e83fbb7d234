package server_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"kith.example/internal/demo/fakepayment"
	"kith.example/internal/server/servertest"
)

// otherKey replaces the seller's account with one that has none of its objects, as a live key replaces a test key.
const otherKey = "sk_test_fake_live"

func (se *seller) awaitPremium(user string, active bool) {
	se.t.Helper()
	servertest.Eventually(se.t, "the premium status of "+user, func() bool {
		return strings.Contains(se.user(user).call("Premium.Get", `{}`).Text, `"active":true`) == active
	})
}

func TestPremium_NewKeyBlocksNoTester(t *testing.T) {
	t.Parallel()
	se := startSeller(t, premiumOn, premiumPrice, sellsAds)
	se.runAd()
	draft := se.user("ann").call("Ads.Create", `{"request_id":"1","max_viewers":100,"ad":{"advertiser":"Shop","text":"Sale","url":"https://example.com"}}`).Field("campaign_id")
	se.user("ann").call("Ads.Pay", `{"campaign_id":%s}`, draft)
	se.user("bob").premiumCheckout()
	se.subscribe("cat")

	se.stripeKey = otherKey
	se.restartAfter(time.Minute, premiumOn, premiumPrice, sellsAds)
	se.user("ann").call("Ads.Refresh", `{}`)
	must(t, fakepayment.Pay(se.user("ann").call("Ads.Pay", `{"campaign_id":%s}`, draft).Field("url")))
	for _, user := range []string{"bob", "cat"} {
		se.subscribe(user)
		se.user(user).call("Premium.Get", `{}`).Want(t, 200, `"RENEWING"`)
	}
}

func TestPremium_WrongKeyIsReportedAndLosesNoSubscription(t *testing.T) {
	t.Parallel()
	se := startSeller(t, premiumOn, premiumPrice)
	se.subscribe("ann")
	se.stripeKey = otherKey
	se.restartAfter(time.Minute, premiumOn, premiumPrice)
	se.user("ann").call("Premium.Refresh", `{}`)
	se.user("ann").call("Premium.Get", `{}`).Want(t, 200, `"active":true`)
	se.user("ann").tryCall("Premium.SetRenewal", `{"renews":false}`).Want(t, 404, "premium_subscription_not_found")
	if !se.missing.Load() {
		t.Error("the missing subscription was not logged")
	}

	se.stripeKey = ""
	se.restartAfter(time.Minute, premiumOn, premiumPrice)
	se.user("ann").call("Premium.Refresh", `{}`)
	se.user("ann").call("Premium.Get", `{}`).Want(t, 200, `"RENEWING"`)
	se.awaitMoney(fakepayment.Totals{Charged: 3000, Subscriptions: 1})
}

func TestChargeback_EndsPremiumAndAd(t *testing.T) {
	t.Parallel()
	settings := []string{premiumOn, premiumPrice, sellsAds}
	for name, notify := range map[string]func(*seller){
		"webhook": func(se *seller) { deliverHeldEvents(se.t, se.provider) },
		"sweep":   func(se *seller) { se.restartAfter(time.Minute, settings...) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			se := startSeller(t, settings...)
			se.runAd()
			se.subscribe("bob")
			se.provider.HoldEvents()

			se.provider.Dispute("warning_needs_response")
			notify(se)
			se.user("bob").call("Premium.Get", `{}`).Want(t, 200, `"RENEWING"`)
			se.user("ann").call("Ads.List", `{}`).Want(t, 200, "RUNNING")

			se.provider.Dispute("needs_response")
			notify(se)
			se.awaitPremium("bob", false)
			se.awaitAds(`"ended":true`)

			se.provider.Intercept(func(r *http.Request) fakepayment.Fault {
				if r.URL.Path == "/v1/refunds" {
					t.Error("a payment that was charged back is also refunded")
				}
				return fakepayment.NoFault
			})
			se.restartAfter(2*oneDay, settings...)
			se.awaitMoney(fakepayment.Totals{Charged: 4000})
		})
	}
}

func TestAds_RefusesBudgetBelowMinimum(t *testing.T) {
	t.Parallel()
	ann := startSeller(t, sellsAds, "tenants.demo.policy.sponsored_price=10").user("ann")
	const order = `{"request_id":"%d","max_viewers":%[1]d,"ad":{"advertiser":"Shop","text":"Sale","url":"https://example.com"}}`
	ann.tryCall("Ads.Create", order, 400).Want(t, 400, "0.50 USD")
	ann.call("Ads.Pay", `{"campaign_id":%s}`, ann.call("Ads.Create", order, 500).Field("campaign_id"))
}
