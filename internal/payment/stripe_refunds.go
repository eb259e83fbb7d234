package payment

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strconv"
	"time"

	"github.com/stripe/stripe-go/v85"

	"kith.example/actors/money"
)

const (
	// ownerKey is the metadata key of CheckoutRequest.Owner.
	ownerKey = "kith_owner"
	// storeKey is the metadata key of CheckoutRequest.Store.
	storeKey = "kith_store"
	// spentKey is the metadata key of Checkout.Spent.
	spentKey = "kith_spent"
	// unclaimedKey is the metadata key of Sale.UnclaimedSince, in Unix seconds.
	unclaimedKey = "kith_unclaimed_since"
)

// Checkouts implements Provider.
func (p stripeProvider) Checkouts(ctx context.Context, since time.Time) iter.Seq2[*Checkout, error] {
	params := &stripe.CheckoutSessionListParams{
		Status:       new("complete"),
		CreatedRange: &stripe.RangeQueryParams{GreaterThanOrEqual: max(0, since.Unix())},
		Expand:       []*string{new("data.payment_intent.latest_charge")},
	}
	fetch := func() *stripe.V1List[*stripe.CheckoutSession] { return p.client.V1CheckoutSessions.List(ctx, params) }
	return convert(items("list checkouts", &params.ListParams, func(s *stripe.CheckoutSession) string { return s.ID }, fetch), checkoutOf)
}

// CheckoutOf implements Provider.
func (p stripeProvider) CheckoutOf(ctx context.Context, subscriptionID string) (*Checkout, error) {
	params := &stripe.CheckoutSessionListParams{Subscription: &subscriptionID}
	session, err := firstItem("find checkout", p.client.V1CheckoutSessions.List(ctx, params))
	if session == nil {
		return nil, err
	}
	return checkoutOf(session), nil
}

// Subscriptions implements Provider.
func (p stripeProvider) Subscriptions(ctx context.Context) iter.Seq2[*Subscription, error] {
	params := &stripe.SubscriptionListParams{}
	fetch := func() *stripe.V1List[*stripe.Subscription] { return p.client.V1Subscriptions.List(ctx, params) }
	return convert(items("list subscriptions", &params.ListParams, func(s *stripe.Subscription) string { return s.ID }, fetch), subscriptionOf)
}

// MarkPayment implements Provider.
func (p stripeProvider) MarkPayment(ctx context.Context, id, owner string, spent int64) error {
	metadata := map[string]string{ownerKey: owner, spentKey: strconv.FormatInt(spent, 10)}
	_, err := p.client.V1PaymentIntents.Update(ctx, id, &stripe.PaymentIntentUpdateParams{Metadata: metadata})
	return wrapError("mark payment", err)
}

// MarkSubscription implements Provider.
func (p stripeProvider) MarkSubscription(ctx context.Context, id, owner string) error {
	_, err := p.client.V1Subscriptions.Update(ctx, id, &stripe.SubscriptionUpdateParams{Metadata: map[string]string{ownerKey: owner}})
	return wrapError("mark subscription", err)
}

// MarkUnclaimed implements Provider.
func (p stripeProvider) MarkUnclaimed(ctx context.Context, sale Sale, since time.Time) (err error) {
	metadata := map[string]string{unclaimedKey: ""} // An empty value removes the key.
	if !since.IsZero() {
		metadata[unclaimedKey] = strconv.FormatInt(since.Unix(), 10)
	}
	if sale.Subscription != "" {
		_, err = p.client.V1Subscriptions.Update(ctx, sale.Subscription, &stripe.SubscriptionUpdateParams{Metadata: metadata})
	} else {
		_, err = p.client.V1PaymentIntents.Update(ctx, sale.Payment, &stripe.PaymentIntentUpdateParams{Metadata: metadata})
	}
	return wrapError("mark unclaimed sale", err)
}

// unclaimedSince returns what MarkUnclaimed has stored in metadata, or the zero time.
func unclaimedSince(metadata map[string]string) time.Time {
	seconds, err := strconv.ParseInt(metadata[unclaimedKey], 10, 64)
	if err != nil {
		return time.Time{}
	}
	return time.Unix(seconds, 0)
}

// CancelSubscription implements Provider.
func (p stripeProvider) CancelSubscription(ctx context.Context, id string) error {
	s, err := p.Subscription(ctx, id)
	if err != nil || s.Ended {
		return err
	}
	_, err = p.client.V1Subscriptions.Cancel(ctx, id, &stripe.SubscriptionCancelParams{})
	return wrapError("cancel subscription", err)
}

// LastPeriod implements Provider.
func (p stripeProvider) LastPeriod(ctx context.Context, subscriptionID string) (*Period, error) {
	invoice, err := firstItem("list invoices", p.client.V1Invoices.List(ctx, &stripe.InvoiceListParams{
		ListParams:   stripe.ListParams{Limit: new(int64(1))},
		Subscription: &subscriptionID,
		Status:       new("paid"),
		Expand:       []*string{new("data.payments")},
	}))
	if invoice == nil {
		return nil, err
	}
	if invoice.Payments == nil || invoice.Lines == nil || len(invoice.Lines.Data) == 0 || invoice.Lines.Data[0].Period == nil {
		return nil, errors.New("list invoices: the invoice has no payments or no period")
	}
	for _, paid := range invoice.Payments.Data {
		if paid.Status == "paid" && paid.Payment != nil && paid.Payment.PaymentIntent != nil {
			dates := invoice.Lines.Data[0].Period
			period := &Period{Payment: paid.Payment.PaymentIntent.ID, Start: time.Unix(dates.Start, 0), End: time.Unix(dates.End, 0)}
			period.Currency, period.Amount = fromStripeAmount(invoice.Currency, paid.AmountPaid)
			return period, nil
		}
	}
	return nil, nil // The invoice was free, or was paid outside Stripe.
}

// Refund implements Provider. It compares total with the payment's refunds, because Stripe forgets an idempotency
// key after 24 hours. The key only makes concurrent calls, which see the same refunds, create the same one.
func (p stripeProvider) Refund(ctx context.Context, paymentID, currency string, total int64) (Refunded, error) {
	var sum Refunded
	count := 0
	params := &stripe.RefundListParams{PaymentIntent: &paymentID}
	fetch := func() *stripe.V1List[*stripe.Refund] { return p.client.V1Refunds.List(ctx, params) }
	for r, err := range items("list refunds", &params.ListParams, func(r *stripe.Refund) string { return r.ID }, fetch) {
		if err != nil {
			return sum, err
		}
		sum.add(r)
		count++
	}
	missing := total - sum.Done - sum.Pending
	if missing <= 0 {
		return sum, nil
	}
	step := money.Step(currency)
	missing = (missing + step - 1) / step * step
	r, err := p.client.V1Refunds.Create(ctx, &stripe.RefundCreateParams{
		Params:        stripe.Params{IdempotencyKey: new(fmt.Sprintf("refund-%s-%d", paymentID, count))},
		PaymentIntent: &paymentID,
		Amount:        new(missing * money.StripeScale(currency)),
	})
	if err != nil {
		return sum, wrapError("create refund", err)
	}
	sum.add(r)
	if sum.Done+sum.Pending < total {
		return sum, fmt.Errorf("create refund: status %q, reason %q", r.Status, r.FailureReason)
	}
	return sum, nil
}

func (sum *Refunded) add(r *stripe.Refund) {
	switch _, amount := fromStripeAmount(r.Currency, r.Amount); r.Status {
	case stripe.RefundStatusSucceeded:
		sum.Done += amount
	case stripe.RefundStatusFailed, stripe.RefundStatusCanceled:
	default:
		sum.Pending += amount
	}
}

// addPaymentMarks copies what MarkPayment and MarkUnclaimed have stored, and the refunded amount if the charge was fetched.
func (c *Checkout) addPaymentMarks(intent *stripe.PaymentIntent) {
	if c.Owner == "" {
		c.Owner = intent.Metadata[ownerKey]
	}
	c.Spent, _ = strconv.ParseInt(intent.Metadata[spentKey], 10, 64) // Zero if it was never marked.
	c.UnclaimedSince = unclaimedSince(intent.Metadata)
	if intent.LatestCharge != nil {
		_, c.Refunded = fromStripeAmount(intent.Currency, intent.LatestCharge.AmountRefunded)
	}
}
