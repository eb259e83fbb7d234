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

	"kith/internal/payment"
	"kith/internal/payment/fake"
)

var shirt = payment.CheckoutRequest{Reference: "order-1", Title: "Shirt", Currency: "ISK", Amount: 2000, ReturnURL: "https://chat.example/"}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startFake(t *testing.T) (*fake.Server, payment.Provider) {
	server := fake.New()
	front := httptest.NewServer(server)
	t.Cleanup(front.Close)
	return server, payment.New(payment.FakeAccount(front.URL, "shop"), nil)
}

func TestProvider_Payments(t *testing.T) {
	server, provider := startFake(t)
	testPayments(t, provider)
	// Stripe counts ISK in hundredths, although the currency has no minor unit.
	if got, want := server.Totals(), (fake.Totals{Charges: 1, Charged: 200_000, Customers: 1}); got != want {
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
			must(t, fake.Pay(page.URL))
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
	server.Intercept(func(r *http.Request) fake.Fault {
		if strings.HasSuffix(r.URL.Path, "/expire") && fake.Pay(page.URL) != nil {
			t.Error("the buyer could not pay")
		}
		return fake.NoFault
	})
	if _, err := provider.Cancel(t.Context(), page.ID); err != nil || server.Totals() != (fake.Totals{}) {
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
	must(t, fake.Pay(page.URL))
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
