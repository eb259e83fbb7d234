package payment_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stripe/stripe-go/v85"

	"kith.example/internal/demo/fakepayment"
	"kith.example/internal/payment"
)

var shirt = payment.CheckoutRequest{Reference: "order-1", Title: "Shirt", Currency: "ISK", Amount: 2000, ReturnURL: "https://chat.example/"}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startFake(t *testing.T) (*fakepayment.Server, payment.Provider) {
	server := fakepayment.New()
	front := httptest.NewServer(server)
	t.Cleanup(front.Close)
	return server, payment.New(payment.FakeAccount(front.URL, "shop"), nil)
}

func TestProvider_Payments(t *testing.T) {
	server, provider := startFake(t)
	testPayments(t, provider)
	// Stripe counts ISK in hundredths, although the currency has no minor unit.
	if got, want := server.Totals(), (fakepayment.Totals{Charges: 1, Charged: 200_000, Customers: 1}); got != want {
		t.Errorf("Totals = %+v, want %+v", got, want)
	}
	if _, err := provider.Checkout(t.Context(), "cs_missing"); !errors.Is(err, payment.ErrRejected) {
		t.Errorf("a missing checkout: %v, want ErrRejected", err)
	}
}

// testPayments ends a checkout in each possible way, and checks that the result is final.
func testPayments(t *testing.T, p payment.Provider) {
	type request func(context.Context, string) (*payment.Checkout, error)
	customer, err := p.CreateCustomer(t.Context(), "buyer")
	must(t, err)
	req := shirt
	req.Customer, req.Email = customer, "ann@example.org"
	for _, test := range []struct {
		pay  bool
		end  request
		want payment.Status
	}{{false, p.Cancel, payment.Canceled}, {true, p.Cancel, payment.Canceled}, {true, p.Capture, payment.Paid}} {
		page, err := p.CreateCheckout(t.Context(), req)
		must(t, err)
		if test.pay {
			must(t, fakepayment.Pay(page.URL))
		}
		for _, send := range []request{test.end, p.Capture, p.Cancel} {
			if c, err := send(t.Context(), page.ID); err != nil || c.Status != test.want || c.Amount != req.Amount || c.Reference != req.Reference {
				t.Errorf("checkout = %+v, %v; want the status %s", c, err, test.want)
			}
		}
	}
}

func TestProvider_CancelRacesWithBuyer(t *testing.T) {
	server, provider := startFake(t)
	page, err := provider.CreateCheckout(t.Context(), shirt)
	must(t, err)
	server.Intercept(func(r *http.Request) fakepayment.Fault {
		if strings.HasSuffix(r.URL.Path, "/expire") && fakepayment.Pay(page.URL) != nil {
			t.Error("the buyer could not pay")
		}
		return fakepayment.NoFault
	})
	if _, err := provider.Cancel(t.Context(), page.ID); err != nil || server.Totals() != (fakepayment.Totals{}) {
		t.Errorf("Cancel = %v with %+v, want no hold", err, server.Totals())
	}
}

func TestProvider_Subscription(t *testing.T) {
	server, provider := startFake(t)
	testSubscription(t, provider)
	if got := server.Totals(); got.Subscriptions != 0 || got.Customers != 0 {
		t.Errorf("Totals = %+v, want no subscription or customer", got)
	}
}

func testSubscription(t *testing.T, p payment.Provider) {
	customer, err := p.CreateCustomer(t.Context(), "subscriber")
	must(t, err)
	req := shirt
	req.Customer, req.Interval = customer, "month"
	page, err := p.CreateCheckout(t.Context(), req)
	must(t, err)
	must(t, fakepayment.Pay(page.URL))
	paid, err := p.Checkout(t.Context(), page.ID)
	must(t, err)
	if s, err := p.Subscription(t.Context(), paid.Subscription); err != nil || !s.Active || !s.Renews {
		t.Fatalf("Subscription = %+v, %v; want one that renews", s, err)
	}
	if s, err := p.SetRenewal(t.Context(), paid.Subscription, false); err != nil || !s.Active || s.Renews {
		t.Errorf("SetRenewal = %+v, %v; want an active subscription that does not renew", s, err)
	}
	for range 2 {
		must(t, p.DeleteCustomer(t.Context(), customer))
	}
}

func TestProvider_Refunds(t *testing.T) {
	server, provider := startFake(t)
	testRefunds(t, provider)
	if got := server.Totals(); got.Refunded != 250_000 || got.Subscriptions != 0 {
		t.Errorf("Totals = %+v, want 250,000 refunded and no subscription", got)
	}
}

// testRefunds refunds a quarter of a payment and all of a subscription, and repeats each request.
func testRefunds(t *testing.T, p payment.Provider) {
	for _, interval := range []string{"", "month"} {
		req := shirt
		req.Owner = "server"
		req.Interval = interval
		page, err := p.CreateCheckout(t.Context(), req)
		must(t, err)
		must(t, fakepayment.Pay(page.URL))
		paid, err := p.Capture(t.Context(), page.ID)
		must(t, err)
		for _, since := range []time.Time{time.Now(), {}} {
			must(t, p.MarkUnclaimed(t.Context(), payment.Sale{Payment: paid.Payment, Subscription: paid.Subscription}, since))
		}
		id, amount := paid.Payment, int64(500)
		if interval == "" {
			must(t, p.MarkPayment(t.Context(), id, req.Owner, 1500))
		} else {
			must(t, p.MarkSubscription(t.Context(), paid.Subscription, req.Owner))
			must(t, p.CancelSubscription(t.Context(), paid.Subscription))
			must(t, p.CancelSubscription(t.Context(), paid.Subscription))
			period, err := p.LastPeriod(t.Context(), paid.Subscription)
			must(t, err)
			id, amount = period.Payment, period.Unused(time.Time{})
		}
		for range 2 {
			if got, err := p.Refund(t.Context(), id, req.Currency, amount); err != nil || got.Done != amount {
				t.Errorf("Refund = %+v, %v; want %d", got, err, amount)
			}
		}
		if _, err := p.Refund(t.Context(), id, req.Currency, req.Amount+1); !errors.Is(err, payment.ErrRejected) {
			t.Errorf("refunding more than the charge: %v, want ErrRejected", err)
		}
	}
	for s, err := range p.Subscriptions(t.Context()) {
		t.Errorf("Subscriptions has %+v, %v; want none", s, err)
	}
	for c, err := range p.Checkouts(t.Context(), time.Now().Add(-time.Hour)) {
		must(t, err)
		if c.Owner == "server" && c.Payment != "" && (c.Spent != 1500 || c.Refunded != 500) {
			t.Errorf("the listed payment = %+v, want 1500 spent and 500 refunded", c)
		}
	}
}

func TestProvider_PendingRefundIsNotRepeated(t *testing.T) {
	server, provider := startFake(t)
	page, err := provider.CreateCheckout(t.Context(), shirt)
	must(t, err)
	must(t, fakepayment.Pay(page.URL))
	paid, err := provider.Capture(t.Context(), page.ID)
	must(t, err)
	server.SetRefundStatus("pending")
	for range 2 {
		server.ExpireIdempotencyKeys()
		if got, err := provider.Refund(t.Context(), paid.Payment, "ISK", 500); err != nil || got != (payment.Refunded{Pending: 500}) {
			t.Errorf("Refund = %+v, %v; want 500 pending", got, err)
		}
	}
	if got := server.Totals().Refunded; got != 50_000 {
		t.Errorf("Refunded = %d, want 50000", got)
	}
}

func TestProvider_ListsEveryPage(t *testing.T) {
	const count = 101
	_, provider := startFake(t)
	req := shirt
	req.Interval = "month"
	for range count {
		page, err := provider.CreateCheckout(t.Context(), req)
		must(t, err)
		must(t, fakepayment.Pay(page.URL))
	}
	seen := map[string]bool{}
	for s, err := range provider.Subscriptions(t.Context()) {
		must(t, err)
		seen[s.ID] = true
	}
	for c, err := range provider.Checkouts(t.Context(), time.Time{}) {
		must(t, err)
		seen[c.ID] = true
	}
	if len(seen) != 2*count {
		t.Errorf("the lists have %d objects, want %d", len(seen), 2*count)
	}
}

func TestProvider_VerifyEvent(t *testing.T) {
	body := []byte(`{"api_version":"2019-03-14","data":{"object":{"object":"checkout.session","metadata":{"kith_reference":"order-1"}}}}`)
	for name, test := range map[string]struct {
		secret, signedWith string
		age                time.Duration
		want               string
	}{
		"old API version": {"whsec_a", "whsec_a", 0, "order-1"},
		"other secret":    {"whsec_a", "whsec_b", 0, ""},
		"no secret":       {"", "", 0, ""},
		"replayed":        {"whsec_a", "whsec_a", time.Hour, ""},
	} {
		signed := stripe.GenerateTestSignedPayload(&stripe.UnsignedPayload{Payload: body, Secret: test.signedWith, Timestamp: time.Now().Add(-test.age)})
		event, err := payment.New(payment.Account{WebhookSecret: test.secret}, nil).VerifyEvent(body, signed.Header)
		if event.Reference != test.want || (err == nil) != (test.want != "") {
			t.Errorf("%s: VerifyEvent = %+v, %v; want the reference %q", name, event, err, test.want)
		}
	}
}

func TestProvider_Chargebacks(t *testing.T) {
	server, provider := startFake(t)
	testChargebacks(t, server, provider)
}

// testChargebacks disputes a payment and a subscription in each status.
func testChargebacks(t *testing.T, server *fakepayment.Server, p payment.Provider) {
	req := shirt
	req.Reference = "disputed"
	buy(t, p, req)
	req.Interval = "month"
	buy(t, p, req)
	server.HoldEvents()
	for status, want := range map[string]int{"warning_needs_response": 0, "needs_response": 1, "under_review": 1, "lost": 1, "won": 0} {
		server.Dispute(status)
		var checkouts, subscriptions int
		for c, err := range p.Chargebacks(t.Context(), time.Time{}) {
			must(t, err)
			if c.Checkout != nil && c.Checkout.Reference == req.Reference {
				checkouts++
			}
			if c.Subscription != nil && c.Subscription.Reference == req.Reference {
				subscriptions++
			}
		}
		if checkouts != want || subscriptions != want {
			t.Errorf("%s: %d checkouts and %d subscriptions, want %d of each", status, checkouts, subscriptions, want)
		}
	}
}
