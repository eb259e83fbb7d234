// Package payment is a client for payment providers. Buyers enter their cards on the provider's hosted
// checkout page, so card data never passes through this package.
//
// Stripe is the only provider. Package fakepayment serves the same HTTP API, so tests and `kith dev` run the
// production client.
package payment

import (
	"context"
	"errors"
	"iter"
	"strings"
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
	// CheckoutOf returns the checkout that created a subscription, or nil.
	CheckoutOf(ctx context.Context, subscriptionID string) (*Checkout, error)
	// SetRenewal sets whether a subscription renews at the end of its period.
	SetRenewal(ctx context.Context, subscriptionID string, renews bool) (*Subscription, error)

	// CancelSubscription ends a subscription immediately, without a refund.
	CancelSubscription(ctx context.Context, id string) error
	// LastPeriod returns the latest period of a subscription that was charged, or nil.
	LastPeriod(ctx context.Context, subscriptionID string) (*Period, error)

	// Refund returns as much of a payment as is needed for its refunds to add up to total. Refunds that failed
	// do not count.
	Refund(ctx context.Context, paymentID, currency string, total int64) (Refunded, error)

	// Chargeback returns the purchase whose payment a dispute has taken back. It returns nil if the dispute is an inquiry
	// or was won, or if the payment has neither a checkout nor a subscription.
	Chargeback(ctx context.Context, disputeID string) (*Chargeback, error)
	// Chargebacks lists the account's chargebacks whose disputes were opened at or after since.
	Chargebacks(ctx context.Context, since time.Time) iter.Seq2[*Chargeback, error]

	// Checkouts lists the account's completed checkouts that were created at or after since, whoever created them.
	Checkouts(ctx context.Context, since time.Time) iter.Seq2[*Checkout, error]
	// Subscriptions lists the account's subscriptions that are not canceled, whoever created them.
	Subscriptions(ctx context.Context) iter.Seq2[*Subscription, error]
	// MarkPayment stores the Owner and the Spent amount of a checkout with its payment.
	MarkPayment(ctx context.Context, paymentID, owner string, spent int64) error
	// MarkSubscription stores the Owner of a subscription.
	MarkSubscription(ctx context.Context, id, owner string) error
	// MarkUnclaimed stores the UnclaimedSince time of a sale. The zero time removes it.
	MarkUnclaimed(ctx context.Context, sale Sale, since time.Time) error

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

// ErrNotFound reports an ID that the account does not have, such as one from test mode. Such an error is also ErrRejected.
var ErrNotFound = errors.New("the payment provider has no such object")

// An Account holds a merchant's credentials.
type Account struct {
	Key           string // a secret or restricted API key
	WebhookSecret string // if empty, all events are rejected
	URL           string // the API's base URL; empty for Stripe
}

// IsTest reports whether the key is for test mode or a sandbox, where no money moves.
func (a Account) IsTest() bool {
	return strings.HasPrefix(a.Key, "sk_test_") || strings.HasPrefix(a.Key, "rk_test_")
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
	// Owner identifies the server and the tenant among all users of the account. Optional.
	Owner string
	// Store tells apart the servers with the same Owner, which a restore creates. Optional.
	Store string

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
	Owner     string
	Store     string
	Created   time.Time // in whole seconds
	Currency  string
	Amount    int64
	Spent     int64 // from MarkPayment
	Refunded  int64 // set only by Checkouts

	UnclaimedSince time.Time // from MarkUnclaimed, for a single payment

	// The provider's IDs. Each is empty until the object exists.
	Payment, Subscription, Customer string
}

// Sale returns the single payment of a completed checkout.
func (c *Checkout) Sale() Sale { return Sale{Payment: c.Payment, UnclaimedSince: c.UnclaimedSince} }

// A Subscription is a recurring payment.
type Subscription struct {
	ID, Reference, Owner, Customer string

	Currency  string
	Amount    int64 // per period
	PeriodEnd time.Time
	Active    bool // the current period is paid for
	Ended     bool // final; if neither Active nor Ended, the provider is retrying a failed payment
	Renews    bool

	UnclaimedSince time.Time // from MarkUnclaimed
}

// Sale returns the subscription as a Sale.
func (s *Subscription) Sale() Sale { return Sale{Subscription: s.ID, UnclaimedSince: s.UnclaimedSince} }

// A Sale is a single payment or a subscription. Exactly one ID is set.
type Sale struct {
	Payment, Subscription string
	// UnclaimedSince is when a server with the sale's Owner found that its store lacks the sale, in whole seconds. It
	// is zero if none has, or if a server that has the sale has claimed it since.
	UnclaimedSince time.Time
}

// A Period is a paid period of a subscription.
type Period struct {
	Payment    string // the provider's ID
	Currency   string
	Amount     int64
	Start, End time.Time
}

// Unused returns the price of the part of the period after from, rounded up.
func (p *Period) Unused(from time.Time) int64 {
	length := p.End.Unix() - p.Start.Unix()
	left := min(length, p.End.Unix()-from.Unix())
	if left <= 0 {
		return 0
	}
	return (p.Amount*left + length - 1) / length
}

// Refunded holds the totals of a payment's refunds.
type Refunded struct {
	Done    int64
	Pending int64 // accepted by the provider, but not yet sent to the bank
}

// A Chargeback is a purchase whose payment the buyer's bank has taken back. Exactly one field is set.
type Chargeback struct {
	Checkout     *Checkout
	Subscription *Subscription
}

// An Event reports that an object may have changed. Events can be repeated, reordered or lost, so they
// carry no state: fetch the object instead. Reference is empty for an event that does not concern Kith.
type Event struct {
	Reference    string
	Checkout     string // set for events of a checkout
	Subscription string // set for events of a subscription, and of the checkout that created it
	Dispute      string // set for events of a dispute, which have no Reference
}
