package premium

import (
	"errors"

	"kith.example/actors/pb"
	"kith.example/internal/payment"
)

// The provider lacks the stored IDs after the operator has replaced a test key with a live key, or has set another
// account's key by mistake. Users must be able to buy again in the first case, and lose nothing in the second.

// checkout fetches a checkout. One that the provider does not have is closed.
func (op *operation) checkout(id string) (*payment.Checkout, error) {
	checkout, err := op.provider.Checkout(op.ctx, id)
	if errors.Is(err, payment.ErrNotFound) {
		return closedCheckout(id), nil
	}
	return checkout, err
}

func closedCheckout(id string) *payment.Checkout {
	return &payment.Checkout{ID: id, Status: payment.Canceled}
}

// billingOfMissing keeps the paid time and the IDs, so that the daily poll restores the subscription if its key returns.
func (op *operation) billingOfMissing(id string, old *pb.PremiumBilling) *pb.PremiumBilling {
	billing := &pb.PremiumBilling{CustomerId: old.CustomerId, SubscriptionId: id, Plan: old.Plan, State: pb.PremiumBilling_PAST_DUE}
	if old.PaidUntil > op.Reconciler.Now().UnixMilli() {
		billing.State = pb.PremiumBilling_NOT_RENEWING
		billing.PaidUntil = old.PaidUntil
	}
	return billing
}

func (op *operation) reportMissing(id string) {
	op.Log.Error("payment provider has no such object; check that stripe_secret is for the account and mode that sold it",
		"tenant", op.number, "id", id)
}
