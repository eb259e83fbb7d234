package payment

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/stripe/stripe-go/v85"

	"kith.example/actors/money"
)

const (
	// requestTimeout limits each HTTP request. Callers retry.
	requestTimeout = 8 * time.Second
	// referenceKey is the metadata key of CheckoutRequest.Reference.
	referenceKey = "kith_reference"
)

type stripeProvider struct {
	account Account
	client  *stripe.Client
}

// New returns the provider of an account. It opens no connection, so callers need not cache the result.
func New(a Account, transport http.RoundTripper) Provider {
	backends := stripe.NewBackendsWithConfig(&stripe.BackendConfig{
		URL:               optional(a.URL),
		HTTPClient:        &http.Client{Transport: transport, Timeout: requestTimeout},
		EnableTelemetry:   new(false),
		MaxNetworkRetries: new(int64(0)),
		LeveledLogger:     &stripe.LeveledLogger{Level: stripe.LevelNull},
	})
	return stripeProvider{a, stripe.NewClient(a.Key, stripe.WithBackends(backends))}
}

// CreateCheckout implements Provider.
func (p stripeProvider) CreateCheckout(ctx context.Context, req CheckoutRequest) (*Checkout, error) {
	if !money.IsAccepted(req.Currency) {
		return nil, fmt.Errorf("create checkout: %w (currency %q)", ErrRejected, req.Currency)
	}
	price := &stripe.CheckoutSessionCreateLineItemPriceDataParams{
		Currency:    new(strings.ToLower(req.Currency)),
		UnitAmount:  new(req.Amount * money.StripeScale(req.Currency)),
		ProductData: &stripe.CheckoutSessionCreateLineItemPriceDataProductDataParams{Name: &req.Title},
	}
	metadata := map[string]string{referenceKey: req.Reference}
	if req.Owner != "" {
		metadata[ownerKey] = req.Owner
	}
	if req.Store != "" {
		metadata[storeKey] = req.Store
	}
	if p.account.WebhookSecret == FakeWebhookSecret {
		metadata["webhook_url"] = req.WebhookURL
	}
	params := &stripe.CheckoutSessionCreateParams{
		Params:     stripe.Params{IdempotencyKey: optional(req.IdempotencyKey)},
		LineItems:  []*stripe.CheckoutSessionCreateLineItemParams{{PriceData: price, Quantity: new(int64(1))}},
		Metadata:   metadata,
		Customer:   optional(req.Customer),
		SuccessURL: &req.ReturnURL,
		CancelURL:  &req.ReturnURL,
		// Cards and their wallets confirm immediately and support manual capture.
		PaymentMethodTypes: []*string{new("card")},
		// The buyer must pay in the currency that was quoted.
		AdaptivePricing: &stripe.CheckoutSessionCreateAdaptivePricingParams{Enabled: new(false)},
		// New accounts default to Stripe as the merchant of record, which rules out the two settings above.
		ManagedPayments: &stripe.CheckoutSessionCreateManagedPaymentsParams{Enabled: new(false)},
	}
	if req.Interval != "" {
		params.Mode = new("subscription")
		params.SubscriptionData = &stripe.CheckoutSessionCreateSubscriptionDataParams{Metadata: metadata}
		price.Recurring = &stripe.CheckoutSessionCreateLineItemPriceDataRecurringParams{Interval: &req.Interval}
	} else {
		params.Mode = new("payment")
		params.PaymentIntentData = &stripe.CheckoutSessionCreatePaymentIntentDataParams{
			CaptureMethod: new("manual"), Description: &req.Title, ReceiptEmail: optional(req.Email),
		}
		if req.Customer != "" {
			params.SavedPaymentMethodOptions = &stripe.CheckoutSessionCreateSavedPaymentMethodOptionsParams{PaymentMethodSave: new("enabled")}
		}
	}
	session, err := p.client.V1CheckoutSessions.Create(ctx, params)
	if err != nil {
		return nil, wrapError("create checkout", err)
	}
	return checkoutOf(session), nil
}

// Checkout implements Provider.
func (p stripeProvider) Checkout(ctx context.Context, id string) (*Checkout, error) {
	session, err := p.client.V1CheckoutSessions.Retrieve(ctx, id, &stripe.CheckoutSessionRetrieveParams{Expand: []*string{new("payment_intent")}})
	if err != nil {
		return nil, wrapError("fetch checkout", err)
	}
	return checkoutOf(session), nil
}

// Capture implements Provider. It needs no fixed idempotency key, because a payment can be captured only
// once. With a fixed key, Stripe would replay a server error for 24 hours.
func (p stripeProvider) Capture(ctx context.Context, id string) (*Checkout, error) {
	c, err := p.Checkout(ctx, id)
	if err != nil || c.Status != Authorized {
		return c, err
	}
	_, err = p.client.V1PaymentIntents.Capture(ctx, c.Payment, &stripe.PaymentIntentCaptureParams{})
	return p.confirm(ctx, c, wrapError("capture payment", err))
}

// Cancel implements Provider.
func (p stripeProvider) Cancel(ctx context.Context, id string) (*Checkout, error) {
	c, err := p.Checkout(ctx, id)
	if err == nil && c.Status == Open {
		_, err = p.client.V1CheckoutSessions.Expire(ctx, id, &stripe.CheckoutSessionExpireParams{})
		c, err = p.confirm(ctx, c, wrapError("expire checkout", err))
	}
	// This also applies if the buyer paid just before the page would have expired.
	if err == nil && c.Status == Authorized {
		_, err = p.client.V1PaymentIntents.Cancel(ctx, c.Payment, &stripe.PaymentIntentCancelParams{})
		c, err = p.confirm(ctx, c, wrapError("cancel payment", err))
	}
	return c, err
}

// confirm fetches a checkout after a request to change its status. If the status has changed, the request's
// error is irrelevant: the response was lost, or another request came first.
func (p stripeProvider) confirm(ctx context.Context, before *Checkout, requestErr error) (*Checkout, error) {
	after, err := p.Checkout(ctx, before.ID)
	switch {
	case err != nil || after.Status != before.Status:
		return after, err
	case requestErr != nil:
		return nil, requestErr
	}
	return nil, fmt.Errorf("the checkout is still %s", after.Status)
}

// Subscription implements Provider.
func (p stripeProvider) Subscription(ctx context.Context, id string) (*Subscription, error) {
	s, err := p.client.V1Subscriptions.Retrieve(ctx, id, &stripe.SubscriptionRetrieveParams{})
	if err != nil {
		return nil, wrapError("fetch subscription", err)
	}
	return subscriptionOf(s), nil
}

// SetRenewal implements Provider.
func (p stripeProvider) SetRenewal(ctx context.Context, id string, renews bool) (*Subscription, error) {
	s, err := p.client.V1Subscriptions.Update(ctx, id, &stripe.SubscriptionUpdateParams{CancelAtPeriodEnd: new(!renews)})
	if err != nil {
		return nil, wrapError("update subscription", err)
	}
	return subscriptionOf(s), nil
}

// CreateCustomer implements Provider.
func (p stripeProvider) CreateCustomer(ctx context.Context, idempotencyKey string) (string, error) {
	c, err := p.client.V1Customers.Create(ctx, &stripe.CustomerCreateParams{Params: stripe.Params{IdempotencyKey: optional(idempotencyKey)}})
	if err != nil {
		return "", wrapError("create customer", err)
	}
	return c.ID, nil
}

// DeleteCustomer implements Provider.
func (p stripeProvider) DeleteCustomer(ctx context.Context, id string) error {
	_, err := p.client.V1Customers.Delete(ctx, id, &stripe.CustomerDeleteParams{})
	if err = wrapError("delete customer", err); !errors.Is(err, ErrNotFound) {
		return err
	}
	return nil
}

// VerifyEvent implements Provider. It reads only IDs, so it accepts events of every API version.
func (p stripeProvider) VerifyEvent(body []byte, signature string) (Event, error) {
	if p.account.WebhookSecret == "" {
		return Event{}, errors.New("verify event: the account has no webhook secret")
	}
	if err := stripe.ValidatePayload(body, signature, p.account.WebhookSecret); err != nil {
		return Event{}, fmt.Errorf("verify event: %w", err)
	}
	var event struct {
		Data struct {
			Object struct {
				ID, Object, Subscription string
				Metadata                 map[string]string
			}
		}
	}
	if err := json.Unmarshal(body, &event); err != nil {
		return Event{}, fmt.Errorf("decode event: %w", err)
	}
	switch o := event.Data.Object; o.Object {
	case "checkout.session":
		return Event{Reference: o.Metadata[referenceKey], Checkout: o.ID, Subscription: o.Subscription}, nil
	case "subscription":
		return Event{Reference: o.Metadata[referenceKey], Subscription: o.ID}, nil
	case "dispute":
		return Event{Dispute: o.ID}, nil
	}
	return Event{}, nil
}

func checkoutOf(s *stripe.CheckoutSession) *Checkout {
	c := &Checkout{ID: s.ID, URL: s.URL, Status: Open, Reference: s.Metadata[referenceKey], Owner: s.Metadata[ownerKey]}
	c.Store = s.Metadata[storeKey]
	c.Created = time.Unix(s.Created, 0)
	c.Currency, c.Amount = fromStripeAmount(s.Currency, s.AmountTotal)
	if s.Customer != nil {
		c.Customer = s.Customer.ID
	}
	switch {
	case s.Status == stripe.CheckoutSessionStatusExpired:
		c.Status = Canceled
	case s.Status != stripe.CheckoutSessionStatusComplete:
	case s.Subscription != nil:
		c.Status = Paid
		c.Subscription = s.Subscription.ID
	case s.PaymentIntent != nil:
		c.Payment = s.PaymentIntent.ID
		c.addPaymentMarks(s.PaymentIntent)
		c.Currency, c.Amount = fromStripeAmount(s.PaymentIntent.Currency, s.PaymentIntent.Amount)
		switch s.PaymentIntent.Status {
		case stripe.PaymentIntentStatusRequiresCapture:
			c.Status = Authorized
		case stripe.PaymentIntentStatusSucceeded:
			c.Status = Paid
		case stripe.PaymentIntentStatusCanceled:
			c.Status = Canceled
		}
	}
	return c
}

func subscriptionOf(s *stripe.Subscription) *Subscription {
	out := &Subscription{
		ID: s.ID, Reference: s.Metadata[referenceKey], Owner: s.Metadata[ownerKey],
		Active: s.Status == stripe.SubscriptionStatusActive || s.Status == stripe.SubscriptionStatusTrialing,
		Ended:  s.Status == stripe.SubscriptionStatusCanceled || s.Status == stripe.SubscriptionStatusIncompleteExpired,
	}
	out.UnclaimedSince = unclaimedSince(s.Metadata)
	out.Renews = !out.Ended && !s.CancelAtPeriodEnd && s.CancelAt == 0
	if s.Customer != nil {
		out.Customer = s.Customer.ID
	}
	if s.Items != nil && len(s.Items.Data) > 0 {
		item := s.Items.Data[0]
		out.PeriodEnd = time.Unix(item.CurrentPeriodEnd, 0)
		if item.Price != nil {
			out.Currency, out.Amount = fromStripeAmount(item.Price.Currency, item.Price.UnitAmount)
		}
	}
	return out
}

func fromStripeAmount(c stripe.Currency, amount int64) (string, int64) {
	currency := strings.ToUpper(string(c))
	return currency, amount / money.StripeScale(currency)
}

// optional returns nil for the empty string, so that the parameter is omitted.
func optional(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}
