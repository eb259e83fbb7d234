package server_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"kith.example/internal/demo/fakepayment"
	"kith.example/internal/server/servertest"
)

var sponsoredSettings = []string{"tenants.demo.policy.sponsored_messages=true", "tenants.demo.policy.sponsored_min_subscribers=2"}

// startPremiumProvider returns a fake provider that holds its webhooks, and the settings that sell premium through it.
func startPremiumProvider(t *testing.T) (*fakepayment.Server, []string) {
	provider := fakepayment.New()
	provider.HoldEvents()
	server := httptest.NewServer(provider)
	t.Cleanup(server.Close)
	return provider, []string{"payments.fake_url=" + server.URL, "tenants.demo.premium.enabled=true", "tenants.demo.premium.price=499"}
}

// deliverHeldEvents sends the provider's held webhooks in reverse order, and returns them.
func deliverHeldEvents(t *testing.T, provider *fakepayment.Server) []fakepayment.Event {
	events := provider.TakeEvents()
	for _, e := range slices.Backward(events) {
		must(t, e.Send())
	}
	return events
}

func (p httpClient) premiumCheckout() string { return p.call("Premium.Subscribe", `{}`).Field("url") }

func TestPremium_FollowsTheSubscription(t *testing.T) {
	t.Parallel()
	provider, settings := startPremiumProvider(t)
	ann := startServer(t, t.TempDir(), append(settings, "tenants.demo.premium.limits.max_file_bytes=3GiB")...).clientFor(t, "ann")
	want := func(state string, active bool) {
		t.Helper()
		if status := ann.call("Premium.Get", `{}`).Want(t, 200, `"`+state+`"`); active {
			status.Want(t, 200, `"active":true`)
		} else {
			status.WantNot(t, `"active"`)
		}
	}
	ann.tryCall("Premium.SetRenewal", `{}`).Want(t, 404, "premium_subscription_not_found")
	must(t, fakepayment.Pay(ann.premiumCheckout()))
	want("AWAITING_CHECKOUT", false)
	events := deliverHeldEvents(t, provider)
	want("RENEWING", true)
	ann.call("Files.List", `{}`).Want(t, 200, `"max_file_bytes":3221225472`)

	ann.call("Premium.SetRenewal", `{"renews":false}`)
	want("NOT_RENEWING", true)
	ann.call("Premium.SetRenewal", `{"renews":true}`)
	purchase := events[slices.IndexFunc(events, func(e fakepayment.Event) bool { return e.Type == "checkout.session.completed" })]
	provider.Renew(fmt.Sprint(purchase.Object["subscription"]), false)
	forged := purchase
	forged.Secret = "whsec_other"
	if forged.Send() == nil {
		t.Error("a forged event was accepted")
	}
	want("RENEWING", true)
	must(t, purchase.Send()) // A replayed purchase only causes a fetch.
	want("PAST_DUE", false)

	must(t, fakepayment.Pay(ann.premiumCheckout()))
	ann.call("Premium.Refresh", `{}`)
	want("RENEWING", true)
	if got := provider.Totals().Subscriptions; got != 1 {
		t.Errorf("subscriptions = %d, want 1", got)
	}
}

func TestPremium_DeletionCancels(t *testing.T) {
	t.Parallel()
	provider, settings := startPremiumProvider(t)
	s := startServer(t, t.TempDir(), settings...)
	must(t, fakepayment.Pay(s.clientFor(t, "ann").premiumCheckout()))
	dan := s.clientFor(t, "dan")
	must(t, fakepayment.Pay(dan.premiumCheckout()))
	deliverHeldEvents(t, provider)
	must(t, fakepayment.Pay(s.clientFor(t, "bob").premiumCheckout())) // The server does not learn of this payment.
	s.clientFor(t, "cat").premiumCheckout()

	var outage sync.Once
	provider.Intercept(func(*http.Request) (fault fakepayment.Fault) {
		outage.Do(func() { fault = fakepayment.LoseRequest })
		return fault
	})
	dan.call("Payments.Forget", `{}`)
	for _, user := range []string{"ann", "bob", "cat"} {
		s.erase(t, user)
	}
	servertest.Eventually(t, "the provider has no customers, subscriptions or open pages", func() bool {
		totals := provider.Totals()
		return totals.Customers+totals.Subscriptions+totals.Open == 0
	})
	deliverHeldEvents(t, provider)
	dan.call("Premium.Get", `{}`).Want(t, 200, `"active":true`).WantNot(t, "state")
}

func TestPremium_OnePurchaseStopsAdsOnThreeNodes(t *testing.T) {
	t.Parallel()
	provider, settings := startPremiumProvider(t)
	a, b, c := startCluster(t, append(settings, sponsoredSettings...)...)
	ann := b.clientFor(t, "ann")
	channel := b.createSponsoredChannel(t)
	ann.call("Sponsored.Get", `{"conversation_id":%s}`, channel).Want(t, 200, "Sale")

	// All three nodes create a checkout before any of them can store one.
	var creating, requests sync.WaitGroup
	creating.Add(3)
	provider.Intercept(func(r *http.Request) fakepayment.Fault {
		if strings.HasSuffix(r.URL.Path, "/sessions") {
			creating.Done()
			creating.Wait()
		}
		return fakepayment.NoFault
	})
	urls := make([]string, 3)
	for i, node := range []*testServer{a, b, c} {
		requests.Go(func() { urls[i] = node.clientFor(t, "ann").premiumCheckout() })
	}
	requests.Wait()
	urls = slices.Compact(urls)
	if len(urls) != 1 {
		t.Fatalf("checkout pages = %q, want one", urls)
	}
	c.makeLeader(t)
	must(t, fakepayment.Pay(urls[0]))
	ann.tryCall("Premium.Subscribe", `{}`).Want(t, 409, "premium_already_active") // Even without a webhook.
	deliverHeldEvents(t, provider)
	ann.call("Sponsored.Get", `{"conversation_id":%s}`, channel).WantNot(t, "Sale")
}

func TestSponsored_CountsEachViewerOnce(t *testing.T) {
	t.Parallel()
	const record = `{"conversation_id":%s,"campaign_id":1,"action":%q}`
	s := startServer(t, t.TempDir(), sponsoredSettings...)
	channel := s.createSponsoredChannel(t)
	for i := range 100 {
		s.clientFor(t, fmt.Sprint("viewer", i/2)).call("Sponsored.Record", record, channel, "VIEW")
	}
	ann := s.clientFor(t, "ann")
	for _, action := range []string{"CLICK", "REPORT", "VIEW"} { // The view of a hidden ad does not count.
		ann.call("Sponsored.Record", record, channel, action)
	}
	_, stats := s.openConsole(t).tryRequest("/admin/campaigns/stats", `{"id":1}`)
	wantContains(t, "the counts", stats, `{"views":50,"reports":1}`)
}

// createSponsoredChannel returns the ID of a channel that ann subscribes to, and that shows the ad "Sale".
func (s *testServer) createSponsoredChannel(t *testing.T) string {
	bob := s.clientFor(t, "bob")
	channel := bob.call("Channels.Create", `{"request_id":"1","name":"News","public":true}`).Field("conversation_id")
	bob.call("Groups.SetUsername", `{"conversation_id":%s,"username":"the_news"}`, channel)
	s.clientFor(t, "ann").call("Groups.Join", `{"conversation_id":%s}`, channel)
	campaign := fmt.Sprintf(`{"campaign":{"advertiser":"Shop","text":"Sale","url":"https://example.com","ends_at":%d}}`, time.Now().Add(time.Hour).UnixMilli())
	s.openConsole(t).request("/admin/campaigns/create", campaign, new(any))
	return channel
}
