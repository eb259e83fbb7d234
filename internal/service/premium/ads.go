package premium

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
	"kith.example/internal/payment"
)

// adReference identifies an ad's payment in the provider's records, by the advertiser's number and the campaign.
const adReference = "ad:%d:%d"

// parseAdvertiser returns the user in a checkout's reference, or 0 if it is not for an ad of Kith.
func parseAdvertiser(reference string) (payer uint64) {
	if n, _ := fmt.Sscanf(reference, adReference, &payer, new(uint64)); n == 0 || payer >= 1<<entity.NumberBits {
		return 0
	}
	return payer
}

// AdConsumer returns the journal consumer "ads", which charges approved ads, releases the holds of rejected ones, and
// refunds those that have ended.
func (s *Service) AdConsumer() host.Consumer { return adConsumer{s} }

type adConsumer struct{ *Service }

// Handle implements host.Consumer.
func (c adConsumer) Handle(e entity.JournalEntry, done func(error)) {
	c.group.GoTry(func() error {
		if !c.group.WaitReady() {
			return context.Canceled
		}
		return c.run(c.Tenants.Get(e.Ref.Tenant), func(op *operation) error { return op.settleAds(e.Ref.ID) })
	}, done, context.Canceled)
}

// payAd returns the URL of an order's open checkout, or creates one. As in openCheckout, a URL is revealed only
// after its checkout is stored, so an order cannot be paid twice.
func (op *operation) payAd(caller entity.Caller, id uint64, origin string) (*pb.PayAdResponse, error) {
	if _, err := invoke.Call[*pb.CloseAdAudienceResponse](op.ctx, op.node, op.Registry, caller, &pb.CloseAdAudienceRequest{CampaignId: id}); err != nil {
		return nil, err
	}
	for range maxAttempts {
		payable, err := invoke.Call[*pb.PayableAdResponse](op.ctx, op.node, op.Registry, caller, &pb.PayableAdRequest{CampaignId: id})
		if err != nil {
			return nil, err
		}
		order := payable.Order
		if order.CheckoutId != "" {
			checkout, err := op.settleAd(caller.Number, order)
			if err != nil {
				return nil, err
			}
			if checkout.Status == payment.Open {
				return &pb.PayAdResponse{Url: checkout.URL}, nil
			}
			continue
		}
		base := strings.TrimRight(op.PublicURL(op.tenant.Name), "/")
		checkout, err := op.sell(payment.CheckoutRequest{
			Reference: fmt.Sprintf(adReference, caller.Number, id), Title: "Ad campaign", Amount: order.Budget, Currency: order.Currency,
			ReturnURL: returnOrigin(base, origin) + "/#/settings/ads", WebhookURL: base + webhookPath + op.tenant.Name,
		})
		if err != nil {
			return nil, err
		}
		stored, err := op.recordAdPayment(caller.Number, id, checkout)
		if err != nil {
			return nil, err
		}
		if stored {
			return &pb.PayAdResponse{Url: checkout.URL}, nil
		}
	}
	return nil, errTooManyPremiumRequests
}

// settleAds calls settleAd for each of a user's orders, except those that have ended and are settled.
func (op *operation) settleAds(user uint64) error {
	pending, err := call[*pb.PendingAdPaymentsResponse](op, &pb.PendingAdPaymentsRequest{User: user, Paid: true})
	for _, order := range pending.GetOrders() {
		if order.Ended && order.Returned > 0 && spentOf(order)+order.Returned >= order.Budget {
			continue
		}
		_, orderErr := op.settleAd(user, order)
		if order.Ended && spentOf(order) == order.Budget && errors.Is(orderErr, payment.ErrRejected) {
			continue // It was paid to an account that the operator no longer uses, and nothing is owed.
		}
		if errors.Is(orderErr, payment.ErrNotFound) {
			op.reportMissing(order.CheckoutId)
			continue
		}
		err = errors.Join(err, orderErr)
	}
	return err
}

func (op *operation) settleAd(user uint64, order *pb.AdOrder) (*payment.Checkout, error) {
	checkout, err := op.provider.Checkout(op.ctx, order.CheckoutId)
	if errors.Is(err, payment.ErrNotFound) && order.Payment != pb.AdOrder_PAID {
		checkout, err = closedCheckout(order.CheckoutId), nil
	}
	if err != nil {
		return nil, err
	}
	return op.applyAdCheckout(user, order, checkout)
}

// applyAdCheckout charges or releases an order's hold if staff have decided, or refunds an order that has ended. It stores
// the result.
func (op *operation) applyAdCheckout(user uint64, order *pb.AdOrder, checkout *payment.Checkout) (_ *payment.Checkout, err error) {
	switch {
	case checkout.Status == payment.Paid:
		err = op.settlePaidAd(user, order, checkout)
	case checkout.Status != payment.Authorized:
	case order.Review == pb.AdOrder_REJECTED || checkout.Amount != order.Budget || checkout.Currency != order.Currency:
		checkout, err = op.provider.Cancel(op.ctx, order.CheckoutId)
	case order.Suspended: // The ad would not run.
	case order.Review == pb.AdOrder_APPROVED && order.Payment == pb.AdOrder_AUTHORIZED: // The order can no longer be edited.
		checkout, err = op.provider.Capture(op.ctx, order.CheckoutId)
	}
	if err != nil {
		return nil, err
	}
	_, err = op.recordAdPayment(user, order.Id, checkout)
	return checkout, err
}

// settlePaidAd copies the spent amount to the provider, where it outlives the order, and refunds the rest if the order has
// ended. It updates checkout.Refunded.
func (op *operation) settlePaidAd(user uint64, order *pb.AdOrder, checkout *payment.Checkout) error {
	spent := spentOf(order)
	if order.Ended && spent < order.Budget {
		refund := op.newRefund(pb.Refund_AD, checkout.ID, user)
		refund.Spent = spent
		refund, err := op.Reconciler.Return(op.ctx, refund)
		checkout.Refunded = refund.GetReturned()
		if err != nil || checkout.Owner != "" {
			return err
		}
	}
	if spent > checkout.Spent || checkout.Owner == "" {
		return op.provider.MarkPayment(op.ctx, checkout.Payment, op.owner(), max(spent, checkout.Spent))
	}
	return nil
}

func spentOf(order *pb.AdOrder) int64 {
	return order.Budget * int64(order.Viewers) / int64(order.MaxViewers)
}

// refundDeletedAd returns the unspent part of a checkout whose order is gone, if it has paid for an ad.
func (op *operation) refundDeletedAd(checkout *payment.Checkout, spent int64) error {
	user := parseAdvertiser(checkout.Reference)
	if user == 0 || checkout.Status != payment.Paid {
		return nil
	}
	refund := op.newRefund(pb.Refund_AD, checkout.ID, user)
	refund.Spent = spent
	_, err := op.Reconciler.Return(op.ctx, refund)
	return err
}

func (op *operation) recordAdPayment(user, id uint64, checkout *payment.Checkout) (stored bool, err error) {
	req := &pb.RecordAdPaymentRequest{User: user, CampaignId: id, CheckoutId: checkout.ID, Returned: checkout.Refunded}
	switch checkout.Status {
	case payment.Open:
		req.Payment = pb.AdOrder_AWAITING_CHECKOUT
	case payment.Authorized:
		req.Payment = pb.AdOrder_AUTHORIZED
	case payment.Paid:
		req.Payment = pb.AdOrder_PAID
	}
	resp, err := call[*pb.RecordAdPaymentResponse](op, req)
	return resp.GetStored(), err
}
