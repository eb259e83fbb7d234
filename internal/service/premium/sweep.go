package premium

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
	"kith.example/internal/payment"
	"kith.example/internal/service/reconciler"
)

// An account at the provider can be shared with other software and other servers. A sweep changes only objects that
// carry this tenant's mark, or whose ID is in the store. It adds the mark to the latter.

const (
	// adWindow is how far before the previous sweep an ad can have been paid and still have a budget. It exceeds an
	// order's lifetime.
	adWindow = 200 * 24 * time.Hour
	// suspensionNotice is how long before its renewal the subscription of a suspended user stops renewing. It covers
	// one failed sweep.
	suspensionNotice = 48 * time.Hour
)

// Sweep cancels or refunds each subscription and each payment for an ad that is no longer live. It continues after
// the failure of one, and returns the first error.
func (s *Service) Sweep(ctx context.Context, sweep *reconciler.Sweep) (err error) {
	op := s.newOperation(ctx, sweep.Number, sweep.Tenant, sweep.Account)
	for subscription, listErr := range op.provider.Subscriptions(ctx) {
		if listErr != nil {
			return listErr
		}
		err = cmp.Or(err, op.sweepSubscription(sweep, subscription))
	}
	err = cmp.Or(err, op.sweepChargebacks(sweep))
	if !sweep.SellsAds {
		return err
	}
	for checkout, listErr := range op.provider.Checkouts(ctx, sweep.Previous.Add(-adWindow)) {
		if listErr != nil {
			return listErr
		}
		err = cmp.Or(err, op.sweepAd(sweep, checkout))
	}
	return err
}

func (op *operation) sweepSubscription(sweep *reconciler.Sweep, s *payment.Subscription) error {
	var payer uint64
	payer, op.app = parseSubscriber(s.Reference)
	if payer == 0 || s.Ended || s.Owner != "" && s.Owner != op.owner() {
		return nil
	}
	stored, known, err := op.findSubscriber(payer, s.ID)
	if err != nil || !known && s.Owner == "" {
		return err
	}
	if known && (op.app != 0 || user.PremiumEnabled.Of(op.tenant.Policy)) {
		sweep.Live = true
		return op.keepSubscription(payer, s, stored.Suspended)
	}
	if !known {
		checkout, err := op.provider.CheckoutOf(op.ctx, s.ID)
		if err != nil {
			return err
		}
		if may, err := sweep.MayRefund(op.ctx, op.provider, s.Sale(), checkout); !may {
			return err
		}
	}
	refund := op.newRefund(pb.Refund_SUBSCRIPTION, s.ID, payer)
	refund.UnusedFrom = sweep.UnusedFrom.UnixMilli()
	if !known && stored.GetBilling().GetState() == 0 && stored.GetBilling().GetPaidUntil() >= s.PeriodEnd.UnixMilli() {
		// The user has deleted their payment data, and keeps the time that they paid for.
		refund.UnusedFrom = s.PeriodEnd.UnixMilli()
		refund.Payer = 0
	}
	if _, err := op.Reconciler.Return(op.ctx, refund); err != nil || !known {
		return err
	}
	_, err = op.refresh(payer)
	return err
}

// parseSubscriber returns the user and the app in a subscription's reference. The user is 0 if it is not Kith's.
func parseSubscriber(reference string) (payer uint64, app uint32) {
	_, err := fmt.Sscanf(reference, referencePrefix+"%d", &payer)
	if err != nil {
		_, err = fmt.Sscanf(reference, appReference, &payer, &app)
	}
	if err != nil || payer >= 1<<entity.NumberBits {
		return 0, 0
	}
	return payer, app
}

// findSubscriber returns a user's billing state, and whether it names the subscription or the checkout that created it.
func (op *operation) findSubscriber(payer uint64, id string) (stored *pb.LoadPremiumBillingResponse, known bool, err error) {
	if op.tenant == nil {
		return nil, false, nil
	}
	if stored, err = op.load(payer); err != nil || stored.Billing.GetCheckoutId() == "" {
		return stored, stored.GetBilling().GetSubscriptionId() == id, err
	}
	checkout, err := op.checkout(stored.Billing.CheckoutId)
	return stored, err == nil && checkout.Subscription == id, err
}

func (op *operation) keepSubscription(payer uint64, s *payment.Subscription, suspended bool) error {
	if err := reconciler.Claim(op.ctx, op.provider, s.Sale()); err != nil {
		return err
	}
	if s.Owner == "" {
		if err := op.provider.MarkSubscription(op.ctx, s.ID, op.owner()); err != nil {
			return err
		}
	}
	if suspended && s.Renews && s.PeriodEnd.Sub(op.Reconciler.Now()) < suspensionNotice {
		return op.setRenewal(payer, false, nil)
	}
	return nil
}

func (op *operation) sweepAd(sweep *reconciler.Sweep, c *payment.Checkout) error {
	payer := parseAdvertiser(c.Reference)
	if payer == 0 {
		return nil // The account can also sell other products.
	}
	if c.Owner != "" && c.Owner != op.owner() || c.Status == payment.Canceled {
		return nil
	}
	order, err := op.findOrder(payer, c.ID)
	isSettled := c.Status == payment.Paid && c.Spent+c.Refunded >= c.Amount
	switch {
	case err != nil:
		return err
	case order != nil && order.Ended && isSettled && order.Returned >= c.Refunded:
		return nil
	case order != nil:
		sweep.Live = true
		return cmp.Or(reconciler.Claim(op.ctx, op.provider, c.Sale()), op.sweepOrder(payer, order, c))
	case c.Owner == "" || isSettled:
		return nil
	}
	// The list may predate the order's deletion.
	if c, err = op.provider.Checkout(op.ctx, c.ID); err != nil {
		return err
	}
	if may, err := sweep.MayRefund(op.ctx, op.provider, c.Sale(), c); !may {
		return err
	}
	refund := op.newRefund(pb.Refund_AD, c.ID, payer)
	refund.Spent = c.Spent
	_, err = op.Reconciler.Return(op.ctx, refund)
	return err
}

// sweepOrder applies a checkout from a list. A hold is fetched again, because the order may have changed it since.
func (op *operation) sweepOrder(payer uint64, order *pb.AdOrder, c *payment.Checkout) (err error) {
	if c.Status == payment.Paid {
		_, err = op.applyAdCheckout(payer, order, c)
	} else {
		_, err = op.settleAd(payer, order)
	}
	return err
}

// findOrder returns the user's order that has a checkout, or nil.
func (op *operation) findOrder(payer uint64, checkoutID string) (*pb.AdOrder, error) {
	if op.tenant == nil {
		return nil, nil
	}
	resp, err := call[*pb.PendingAdPaymentsResponse](op, &pb.PendingAdPaymentsRequest{User: payer, Paid: true})
	if i := slices.IndexFunc(resp.GetOrders(), func(o *pb.AdOrder) bool { return o.CheckoutId == checkoutID }); i >= 0 {
		return resp.Orders[i], nil
	}
	return nil, err
}

func (op *operation) owner() string { return op.Reconciler.Owner(op.number) }

func (op *operation) newRefund(product pb.Refund_Product, id string, payer uint64) *pb.Refund {
	return &pb.Refund{Id: id, Product: product, Tenant: uint32(op.number), Payer: payer, Keys: []*pb.ProviderKey{reconciler.KeyOf(op.account)}}
}
