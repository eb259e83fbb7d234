package payments

import (
	"cmp"
	"context"
	"errors"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/feature/billing/payments"
	"kith.example/actors/pb"
	"kith.example/internal/payment"
	"kith.example/internal/service/reconciler"
)

// orderWindow is how far before the previous sweep an order can have begun, and be neither delivered nor refunded. It
// covers a week of retries for the capture, and the bot's time to confirm.
const orderWindow = 10 * 24 * time.Hour

// Sweep refunds a bot's sales that were not delivered, and whose orders a restore or the tenant's deletion has removed.
// It continues after the failure of one, and returns the first error.
func (s *Service) Sweep(ctx context.Context, sweep *reconciler.Sweep) (err error) {
	provider := s.Reconciler.Provider(sweep.Number, sweep.Account)
	for checkout, listErr := range provider.Checkouts(ctx, sweep.Previous.Add(-orderWindow)) {
		if listErr != nil {
			return listErr
		}
		err = cmp.Or(err, s.sweepCheckout(ctx, sweep, provider, checkout))
	}
	if err != nil || sweep.Tenant == nil {
		return err
	}
	_, err = call[*pb.MerchantAccount](ctx, s, entity.Caller{Tenant: sweep.Number}, &pb.MerchantRequest{Bot: sweep.Bot})
	sweep.Live = err == nil
	if refused, ok := errors.AsType[*entity.Error](err); ok && !refused.Code.Temporary() {
		return nil // The bot no longer sells.
	}
	return err
}

func (s *Service) sweepCheckout(ctx context.Context, sweep *reconciler.Sweep, provider payment.Provider, c *payment.Checkout) error {
	wallet := payments.WalletOf(c.Reference)
	isSettled := c.Status == payment.Canceled || c.Spent+c.Refunded >= c.Amount
	if wallet == 0 || c.Owner != s.Reconciler.Owner(sweep.Number) || isSettled {
		return nil
	}
	if sweep.Tenant != nil {
		has, err := call[*pb.HasOrderResponse](ctx, s, entity.Caller{Tenant: sweep.Number}, &pb.HasOrderRequest{Wallet: wallet, OrderId: c.Reference})
		if err != nil {
			return err
		}
		if has.Yes {
			return reconciler.Claim(ctx, provider, c.Sale())
		}
	}
	c, err := provider.Checkout(ctx, c.ID) // The list may predate the delivery.
	if err != nil {
		return err
	}
	if may, err := sweep.MayRefund(ctx, provider, c.Sale(), c); !may {
		return err
	}
	_, err = s.Reconciler.Return(ctx, &pb.Refund{
		Id:         c.ID,
		Product:    pb.Refund_PURCHASE,
		Tenant:     uint32(sweep.Number),
		Spent:      c.Spent,
		Keys:       []*pb.ProviderKey{reconciler.KeyOf(sweep.Account)},
		Unrecorded: sweep.Tenant == nil || !payments.KeepsRecords(sweep.Tenant.Policy),
	})
	return err
}
