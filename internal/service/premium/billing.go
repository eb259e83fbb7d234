package premium

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/internal/payment"
)

// maxAttempts limits the retries of a compare-and-swap. A purchase causes about three concurrent refreshes.
const maxAttempts = 8

// An operation handles one request or event of a tenant.
type operation struct {
	*Service
	ctx      context.Context
	number   entity.Tenant
	tenant   *tenancy.Tenant // nil only in the sweep of a tenant that is gone
	account  payment.Account
	provider payment.Provider
	app      uint32 // the number of the developer's app that is billed, or 0 for the user's premium
}

// An offer is a subscription that is for sale.
type offer struct {
	plan                      string // empty for premium
	title, currency, interval string
	price                     int64
	reference, returnPath     string
	check                     func(*pb.PremiumBilling) error // rejects a buyer who already has it
}

// A snapshot is a user's billing state, as fetched from the provider.
type snapshot struct {
	billing     *pb.PremiumBilling // may be nil
	version     uint64
	checkoutURL string // set while a checkout is open
	missing     bool   // the provider does not have the subscription
}

func (op *operation) subscribe(caller entity.Caller, origin string) (*pb.SubscribePremiumResponse, error) {
	plan := op.tenant.Policy.Premium
	if plan.Price == 0 {
		return nil, errPremiumNotForSale
	}
	link, err := op.openCheckout(caller.Number, offer{
		title: "Premium", price: plan.Price, currency: plan.Currency, interval: plan.Interval,
		reference: fmt.Sprint(referencePrefix, caller.Number), returnPath: "/#/settings/premium",
		check: func(billing *pb.PremiumBilling) error {
			status, err := invoke.Call[*pb.GetPremiumResponse](op.ctx, op.node, op.Registry, caller, &pb.GetPremiumRequest{})
			if status.GetActive() || billing.GetState() == pb.PremiumBilling_RENEWING {
				return errPremiumAlreadyActive
			}
			return err
		},
	}, origin)
	return &pb.SubscribePremiumResponse{Url: link}, err
}

// openCheckout returns the URL of the open checkout, or creates one. A user cannot pay twice, because a URL is
// revealed only after its checkout is stored, and a stored checkout is replaced only after it has closed.
func (op *operation) openCheckout(user uint64, o offer, origin string) (string, error) {
	for range maxAttempts {
		current, err := op.refresh(user)
		if err == nil && !current.missing {
			err = o.check(current.billing)
		}
		switch {
		case err != nil:
			return "", err
		case current.checkoutURL != "" && current.billing.Plan == o.plan:
			return current.checkoutURL, nil
		case current.checkoutURL != "": // The buyer has chosen another plan.
			if _, err := op.provider.Cancel(op.ctx, current.billing.CheckoutId); err != nil {
				return "", err
			}
			continue
		}
		checkout, err := op.createCheckout(o, current.billing.GetCustomerId(), origin)
		if err != nil {
			return "", err
		}
		stored, err := op.store(user, current.version, &pb.PremiumBilling{State: pb.PremiumBilling_AWAITING_CHECKOUT, CheckoutId: checkout.ID, Plan: o.plan})
		if err != nil {
			return "", err
		}
		if stored {
			return checkout.URL, nil
		}
	}
	return "", errTooManyPremiumRequests
}

// createCheckout first deletes the previous customer, if any, so that a past-due subscription cannot recover.
func (op *operation) createCheckout(o offer, previousCustomer, origin string) (*payment.Checkout, error) {
	if previousCustomer != "" {
		if err := op.provider.DeleteCustomer(op.ctx, previousCustomer); err != nil {
			return nil, err
		}
	}
	base := strings.TrimRight(op.PublicURL(op.tenant.Name), "/")
	return op.sell(payment.CheckoutRequest{
		Reference: o.reference, Title: o.title, Amount: o.price, Currency: o.currency, Interval: o.interval,
		ReturnURL: returnOrigin(base, origin) + o.returnPath, WebhookURL: base + webhookPath + op.tenant.Name,
	})
}

// sell creates a checkout that the reconciler can find.
func (op *operation) sell(req payment.CheckoutRequest) (*payment.Checkout, error) {
	if err := op.Reconciler.Remember(op.ctx, op.tenant, &req); err != nil {
		return nil, err
	}
	if req.IdempotencyKey != "" {
		req.IdempotencyKey += req.Store // The provider rejects a key that is reused with other parameters.
	}
	return op.provider.CreateCheckout(op.ctx, req)
}

// returnOrigin returns where the browser goes after checkout. A development server has several loopback
// origins, and the user is signed in only on the one that sent the request.
func returnOrigin(publicURL, requestOrigin string) string {
	if isLoopback(publicURL) && isLoopback(requestOrigin) {
		return requestOrigin
	}
	return publicURL
}

func isLoopback(origin string) bool {
	u, err := url.Parse(origin)
	return err == nil && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback())
}

func (op *operation) setRenewal(user uint64, renews bool, notFound error) error {
	current, err := op.refresh(user)
	if err != nil {
		return err
	}
	switch billing := current.billing; {
	case billing.GetSubscriptionId() == "":
		return notFound
	case current.missing && billing.State == pb.PremiumBilling_PAST_DUE && !renews:
		_, err = op.store(user, current.version, nil)
		return err
	case current.missing:
		return notFound
	case billing.State == pb.PremiumBilling_PAST_DUE && !renews: // End it now, because no paid time is left.
		err = op.provider.DeleteCustomer(op.ctx, billing.CustomerId)
	default:
		_, err = op.provider.SetRenewal(op.ctx, billing.SubscriptionId, renews)
	}
	if err == nil {
		_, err = op.refresh(user)
	}
	return err
}

// refresh fetches and stores the state of the user's checkout or subscription.
func (op *operation) refresh(user uint64) (snapshot, error) {
	for range maxAttempts {
		old, err := op.load(user)
		if err != nil || old.Billing.GetState() == 0 {
			return snapshot{billing: old.GetBilling(), version: old.GetVersion()}, err
		}
		current, err := op.fetch(old.Billing)
		current.version = old.Version
		if err != nil || current.checkoutURL != "" {
			return current, err
		}
		current.version++
		if stored, err := op.store(user, old.Version, current.billing); err != nil || stored {
			return current, err
		}
	}
	return snapshot{}, errTooManyPremiumRequests
}

// fetch returns the URL of a checkout that is still open, or else the new billing state. It sets no version.
func (op *operation) fetch(old *pb.PremiumBilling) (snapshot, error) {
	id := old.SubscriptionId
	if old.CheckoutId != "" {
		checkout, err := op.checkout(old.CheckoutId)
		switch {
		case err != nil || checkout.Status == payment.Canceled:
			return snapshot{}, err
		case checkout.Status != payment.Paid:
			return snapshot{billing: old, checkoutURL: checkout.URL}, nil
		}
		id = checkout.Subscription
	}
	subscription, err := op.provider.Subscription(op.ctx, id)
	switch {
	case errors.Is(err, payment.ErrNotFound):
		op.reportMissing(id)
		return snapshot{billing: op.billingOfMissing(id, old), missing: true}, nil
	case err != nil:
		return snapshot{}, err
	}
	return snapshot{billing: billingOf(subscription, old.Plan)}, nil
}

func billingOf(s *payment.Subscription, plan string) *pb.PremiumBilling {
	billing := &pb.PremiumBilling{CustomerId: s.Customer, SubscriptionId: s.ID, Plan: plan}
	switch {
	case s.Ended:
		billing.SubscriptionId = ""
	case !s.Active:
		billing.State = pb.PremiumBilling_PAST_DUE
	case s.Renews:
		billing.State = pb.PremiumBilling_RENEWING
		billing.PaidUntil = s.PeriodEnd.UnixMilli()
	default:
		billing.State = pb.PremiumBilling_NOT_RENEWING
		billing.PaidUntil = s.PeriodEnd.UnixMilli()
	}
	return billing
}

func (op *operation) load(user uint64) (*pb.LoadPremiumBillingResponse, error) {
	if op.app == 0 {
		return call[*pb.LoadPremiumBillingResponse](op, &pb.LoadPremiumBillingRequest{User: user})
	}
	developer, err := call[*pb.LoadDeveloperResponse](op, &pb.LoadDeveloperRequest{User: user})
	for _, app := range developer.GetApps() {
		if app.Number == op.app {
			return &pb.LoadPremiumBillingResponse{Billing: app.Billing, Version: app.Version}, nil
		}
	}
	return &pb.LoadPremiumBillingResponse{}, err
}

func (op *operation) store(user, version uint64, billing *pb.PremiumBilling) (stored bool, err error) {
	if op.app != 0 {
		resp, err := call[*pb.StoreAppBillingResponse](op, &pb.StoreAppBillingRequest{User: user, Number: op.app, Version: version, Billing: billing})
		return resp.GetStored(), err
	}
	resp, err := call[*pb.StorePremiumBillingResponse](op, &pb.StorePremiumBillingRequest{User: user, Version: version, Billing: billing})
	return resp.GetStored(), err
}

// deleteCustomer processes a PremiumDeletion. An open checkout may have been paid in the meantime.
func (op *operation) deleteCustomer(e entity.JournalEntry) error {
	job, err := call[*pb.GetPremiumDeletionResponse](op, &pb.GetPremiumDeletionRequest{Shard: e.Ref.ID, Seq: e.Seq})
	if err != nil || job.Deletion == nil {
		return err
	}
	customer := job.Deletion.CustomerId
	if job.Deletion.CheckoutId != "" {
		checkout, err := op.provider.Cancel(op.ctx, job.Deletion.CheckoutId)
		if errors.Is(err, payment.ErrNotFound) {
			op.reportMissing(job.Deletion.CheckoutId)
			checkout, err = closedCheckout(job.Deletion.CheckoutId), nil
		}
		if err != nil {
			return err
		}
		customer = cmp.Or(customer, checkout.Customer)
		if err := op.refundDeletedAd(checkout, job.Deletion.Spent); err != nil {
			return err
		}
	}
	if customer != "" {
		if err := op.provider.DeleteCustomer(op.ctx, customer); err != nil {
			return err
		}
	}
	_, err = call[*pb.FinishPremiumDeletionResponse](op, &pb.FinishPremiumDeletionRequest{Shard: e.Ref.ID, Seq: e.Seq})
	return err
}

func call[Resp proto.Message](op *operation, req proto.Message) (Resp, error) {
	return invoke.Call[Resp](op.ctx, op.node, op.Registry, entity.Caller{Tenant: op.number}, req)
}
