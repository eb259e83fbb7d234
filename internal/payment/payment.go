// Package payment is a client for payment providers. Buyers enter their cards on the provider's hosted
// checkout page, so card data never passes through this package.
//
// Stripe is the only provider. Package fake serves the same HTTP API, so tests and `kith dev` run the
// production client.
package payment

import (
	"context"
	"errors"
	"time"
)

// A Provider is one merchant account at a payment provider. All methods are idempotent and safe for
// concurrent use. An error that does not wrap ErrRejected is temporary, and the call may have taken effect.
type Provider interface {
	// CreateCheckout creates a hosted page for a payment or a subscription.
	CreateCheckout(ctx context.Context, req CheckoutRequest) (*Checkout, error)
	// Checkout returns the current state of a checkout.
	Checkout(ctx context.Context, id string) (*Checkout, error)
	// Capture charges an authorized payment. It returns the new state, and leaves other states unchanged.
	Capture(ctx context.Context, checkoutID string) (*Checkout, error)
	// Cancel closes an open page or releases an authorization. It returns the new state, which is Canceled
	// unless the checkout was already Paid.
	Cancel(ctx context.Context, checkoutID string) (*Checkout, error)

	// Subscription returns the current state of a subscription.
	Subscription(ctx context.Context, id string) (*Subscription, error)
	// SetRenewal sets whether a subscription renews at the end of its period.
	SetRenewal(ctx context.Context, subscriptionID string, renews bool) (*Subscription, error)

	// CreateCustomer returns the ID of a new customer, which has no personal data yet.
	CreateCustomer(ctx context.Context, idempotencyKey string) (string, error)
	// DeleteCustomer deletes a customer's saved cards, and ends their subscriptions immediately.
	DeleteCustomer(ctx context.Context, id string) error
	// VerifyEvent checks a webhook's body against the value of its SignatureHeader.
	VerifyEvent(body []byte, signature string) (Event, error)
}

const (
	// SignatureHeader is the HTTP header that contains a webhook's signature.
	SignatureHeader = "Stripe-Signature"
	// MaxEventBytes limits a webhook's body. Typical events are under 10 KB.
	MaxEventBytes = 256 << 10
	// FakeWebhookSecret signs the webhooks of the fake provider.
	FakeWebhookSecret = "whsec_fake"
)

// ErrRejected reports a request that cannot succeed on retry, such as one with a revoked key.
var ErrRejected = errors.New("the payment provider rejected the request")

// An Account holds a merchant's credentials.
type Account struct {
	Key           string // a secret or restricted API key
	WebhookSecret string // if empty, all events are rejected
	URL           string // the API's base URL; empty for Stripe
}

// FakeAccount returns an account of the fake provider at url. Each name is a separate account.
func FakeAccount(url, name string) Account {
	return Account{Key: "sk_test_" + name, WebhookSecret: FakeWebhookSecret, URL: url}
}

// A CheckoutRequest describes a purchase.
type CheckoutRequest struct {
	// IdempotencyKey makes an identical request return the same checkout for 24 hours.
	IdempotencyKey string
	// Reference identifies the purchase in checkouts, subscriptions and events. At most 200 characters.
	Reference string

	Title    string
	Currency string // ISO 4217, in uppercase
	Amount   int64  // in ISO 4217 minor units
	// Interval is "month" or "year" for a subscription, which is charged immediately. It is empty for a
	// single payment, which is only authorized.
	Interval string

	Customer string // if set, the page shows this customer's saved cards, and offers to save a new one
	Email    string // receives the provider's receipt for a single payment; optional

	ReturnURL string // where the browser goes afterward
	// WebhookURL tells the fake provider where to send events. Stripe uses the account's settings instead.
	WebhookURL string
}

// A Status is the state of a checkout. Paid and Canceled are final.
type Status string

// The states of a checkout.
const (
	Open       Status = "open"       // waiting for the buyer
	Authorized Status = "authorized" // the amount is on hold until Capture or Cancel
	Paid       Status = "paid"
	Canceled   Status = "canceled"
)

// A Checkout is a hosted page and the result of paying on it.
type Checkout struct {
	ID        string
	URL       string // set while the status is Open
	Status    Status
	Reference string
	Currency  string
	Amount    int64

	// The provider's IDs. Each is empty until the object exists.
	Payment, Subscription, Customer string
}

// A Subscription is a recurring payment.
type Subscription struct {
	ID, Reference, Customer string

	Currency  string
	Amount    int64 // per period
	PeriodEnd time.Time
	Active    bool // the current period is paid for
	Ended     bool // final; if neither Active nor Ended, the provider is retrying a failed payment
	Renews    bool
}

// An Event reports that an object may have changed. Events can be repeated, reordered or lost, so they
// carry no state: fetch the object instead. Reference is empty for an event that does not concern Kith.
type Event struct {
	Reference    string
	Checkout     string // set for events of a checkout
	Subscription string // set for events of a subscription, and of the checkout that created it
}
