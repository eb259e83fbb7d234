package payment_test

import (
	"context"
	"errors"
	"iter"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"kith.example/internal/demo/fakepayment"
	"kith.example/internal/payment"
)

// buy returns a paid checkout.
func buy(t *testing.T, p payment.Provider, req payment.CheckoutRequest) *payment.Checkout {
	t.Helper()
	page, err := p.CreateCheckout(t.Context(), req)
	must(t, err)
	must(t, fakepayment.Pay(page.URL))
	paid, err := p.Capture(t.Context(), page.ID)
	must(t, err)
	return paid
}

func lastError[T any](list iter.Seq2[T, error]) (last error) {
	for _, err := range list {
		last = err
	}
	return last
}

func isTemporary(err error) bool { return err != nil && !errors.Is(err, payment.ErrRejected) }

func TestProvider_SellsOnNewAccount(t *testing.T) {
	_, provider := startFake(t)
	for _, interval := range []string{"", "month"} {
		req := shirt
		req.Interval = interval
		if _, err := provider.CreateCheckout(t.Context(), req); err != nil {
			t.Errorf("interval %q: %v", interval, err)
		}
	}
}

func TestProvider_NeverSellsInAmbiguousCurrency(t *testing.T) {
	server, provider := startFake(t)
	req := shirt
	req.Currency = "MGA"
	if _, err := provider.CreateCheckout(t.Context(), req); !errors.Is(err, payment.ErrRejected) || server.Totals().Open != 0 {
		t.Errorf("CreateCheckout = %v with %+v, want ErrRejected", err, server.Totals())
	}
}

func TestProvider_RoundsRefundUpToWhatStripeAccepts(t *testing.T) {
	_, provider := startFake(t)
	req := shirt
	req.Currency = "KWD"
	paid := buy(t, provider, req)
	for range 2 {
		if got, err := provider.Refund(t.Context(), paid.Payment, "KWD", 1234); err != nil || got.Done != 1240 {
			t.Errorf("Refund = %+v, %v; want 1240", got, err)
		}
	}
}

func TestProvider_ThrottledRequestCanBeRepeated(t *testing.T) {
	server, provider := startFake(t)
	page, err := provider.CreateCheckout(t.Context(), shirt)
	must(t, err)
	must(t, fakepayment.Pay(page.URL))
	server.Intercept(func(r *http.Request) fakepayment.Fault {
		if strings.HasSuffix(r.URL.Path, "/capture") {
			return fakepayment.Throttle
		}
		return fakepayment.NoFault
	})
	if _, err := provider.Capture(t.Context(), page.ID); !isTemporary(err) {
		t.Errorf("Capture = %v, want a temporary error", err)
	}
	server.Intercept(nil)
	if c, err := provider.Capture(t.Context(), page.ID); err != nil || c.Status != payment.Paid || server.Totals().Charges != 1 {
		t.Errorf("Capture = %+v, %v; want one charge", c, err)
	}
}

func TestProvider_TimeoutIsTemporary(t *testing.T) {
	server, provider := startFake(t)
	server.Intercept(func(r *http.Request) fakepayment.Fault {
		<-r.Context().Done()
		return fakepayment.LoseRequest
	})
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	if _, err := provider.CreateCheckout(ctx, shirt); !isTemporary(err) {
		t.Errorf("CreateCheckout = %v, want a temporary error", err)
	}
}

// An empty page has no cursor. Asking again could loop, and stopping would hide the remaining objects.
func TestProvider_EmptyPageIsTemporaryError(t *testing.T) {
	server, provider := startFake(t)
	paid := buy(t, provider, shirt)
	var requests atomic.Int64
	server.Intercept(func(*http.Request) fakepayment.Fault {
		if requests.Add(1) > 100 {
			return fakepayment.Forbid
		}
		return fakepayment.EmptyPage
	})
	_, periodErr := provider.LastPeriod(t.Context(), "sub_1")
	_, refundErr := provider.Refund(t.Context(), paid.Payment, shirt.Currency, 1)
	for name, err := range map[string]error{
		"Checkouts":     lastError(provider.Checkouts(t.Context(), time.Time{})),
		"Subscriptions": lastError(provider.Subscriptions(t.Context())),
		"LastPeriod":    periodErr,
		"Refund":        refundErr,
	} {
		if !isTemporary(err) {
			t.Errorf("%s = %v, want a temporary error", name, err)
		}
	}
}
