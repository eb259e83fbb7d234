package premium

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"kith.example/internal/payment"
	"kith.example/internal/service/reconciler"
)

// disputeWindow is how far before the previous sweep a dispute can have been opened. It can start as an inquiry, and
// become a chargeback weeks later.
const disputeWindow = 90 * 24 * time.Hour

// applyDispute handles the webhook of a dispute.
func (op *operation) applyDispute(id string) error {
	chargeback, err := op.provider.Chargeback(op.ctx, id)
	if chargeback == nil {
		return err
	}
	return op.applyChargeback(chargeback)
}

// sweepChargebacks applies the chargebacks whose webhooks were lost.
func (op *operation) sweepChargebacks(sweep *reconciler.Sweep) (err error) {
	for chargeback, listErr := range op.provider.Chargebacks(op.ctx, sweep.Previous.Add(-disputeWindow)) {
		if errors.Is(listErr, payment.ErrRejected) { // A restricted key must not prevent the sweep's refunds.
			op.Log.Warn("cannot check for chargebacks; run kith doctor stripe", "tenant", op.number, "error", listErr)
			return err
		}
		if listErr != nil {
			return listErr
		}
		err = cmp.Or(err, op.applyChargeback(chargeback))
	}
	return err
}

// applyChargeback ends what a payment has bought, without a refund. It is idempotent.
func (op *operation) applyChargeback(c *payment.Chargeback) error {
	if c.Subscription != nil {
		return op.revokeSubscription(c.Subscription)
	}
	return op.revokeAd(c.Checkout)
}

func (op *operation) revokeSubscription(s *payment.Subscription) error {
	var payer uint64
	payer, op.app = parseSubscriber(s.Reference)
	if payer == 0 || s.Owner != op.owner() {
		return nil
	}
	if !s.Ended {
		if err := op.provider.CancelSubscription(op.ctx, s.ID); err != nil {
			return err
		}
		op.Log.Warn("canceled a subscription after a chargeback", "tenant", op.number, "id", s.ID)
	}
	stored, known, err := op.findSubscriber(payer, s.ID)
	switch {
	case err != nil:
	case known:
		_, err = op.refresh(payer)
	case stored.GetBilling().GetState() == 0 && stored.GetBilling().GetPaidUntil() == s.PeriodEnd.UnixMilli():
		_, err = op.store(payer, stored.Version, nil) // The user has deleted their payment data, and kept the paid time.
	}
	return err
}

// revokeAd records the whole budget as returned, which ends the order.
func (op *operation) revokeAd(c *payment.Checkout) error {
	payer := parseAdvertiser(c.Reference)
	if payer == 0 || c.Owner != op.owner() {
		return nil
	}
	if c.Spent < c.Amount { // A sweep refunds only what is not marked as spent.
		if err := op.provider.MarkPayment(op.ctx, c.Payment, op.owner(), c.Amount); err != nil {
			return fmt.Errorf("end an ad after a chargeback: %w", err)
		}
		op.Log.Warn("ended an ad after a chargeback", "tenant", op.number, "id", c.ID)
	}
	order, err := op.findOrder(payer, c.ID)
	if order == nil || order.Returned >= c.Amount {
		return err
	}
	c.Refunded = c.Amount
	_, err = op.recordAdPayment(payer, order.Id, c)
	return err
}
