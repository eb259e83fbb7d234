package reconciler

import (
	"context"
	"errors"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/feature/billing/refunds"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
	"kith.example/internal/payment"
)

// attemptTimeout limits one attempt, which makes several requests to the provider.
const attemptTimeout = time.Minute

var (
	errRehearsal = errors.New("a rehearsal refunds nothing")
	errNoKey     = errors.New("the refund has no usable key")
)

var noticeKinds = map[pb.Refund_Product]pb.AccountNoticeRequest_Kind{
	pb.Refund_AD:           pb.AccountNoticeRequest_AD_REFUND,
	pb.Refund_SUBSCRIPTION: pb.AccountNoticeRequest_SUBSCRIPTION_REFUND,
	pb.Refund_PURCHASE:     pb.AccountNoticeRequest_PURCHASE_REFUND,
}

// Return ends a checkout or a subscription, and refunds its unused part. It is idempotent, and returns the refund's
// state, in which DoneAt is set once the money has been returned. If the error is nil, the refund is in the ledger, and
// is retried without another call.
func (r *Reconciler) Return(ctx context.Context, refund *pb.Refund) (*pb.Refund, error) {
	if r.Rehearsal {
		return nil, errRehearsal
	}
	queued, err := call[*pb.QueueRefundResponse](ctx, r, &pb.QueueRefundRequest{Ledger: refunds.Ledger().ID, Refund: refund})
	if err != nil || !r.isDue(queued.Refund) {
		return queued.GetRefund(), err
	}
	return r.attempt(ctx, queued.Refund)
}

// isDue also accepts a time from a clock that was ahead, and a new refund from a leader whose clock is ahead.
func (r *Reconciler) isDue(refund *pb.Refund) bool {
	wait := time.UnixMilli(refund.DueAt).Sub(r.Now())
	return wait <= 0 || wait > 2*day || refund.DueAt == refund.CreatedAt
}

func (r *Reconciler) attemptDue(ctx context.Context) error {
	req := &pb.ListRefundsRequest{Ledger: refunds.Ledger().ID}
	for {
		page, err := call[*pb.ListRefundsResponse](ctx, r, req)
		if err != nil {
			return err
		}
		for _, refund := range page.Refunds {
			if !r.isDue(refund) {
				continue
			}
			if _, err := r.attempt(ctx, refund); err != nil {
				return err
			}
		}
		if len(page.Refunds) < refunds.PageSize {
			return nil
		}
		req = &pb.ListRefundsRequest{Ledger: req.Ledger, After: page.Refunds[len(page.Refunds)-1].Id}
	}
}

// attempt sends a refund to the provider, and records the result. It logs the provider's errors instead of returning them.
func (r *Reconciler) attempt(ctx context.Context, refund *pb.Refund) (*pb.Refund, error) {
	result := &pb.RecordRefundRequest{Ledger: refunds.Ledger().ID, Id: refund.Id}
	r.warn(ctx, "a refund failed; retrying later", r.send(ctx, refund, result), "tenant", refund.Tenant, "id", refund.Id)
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	recorded, err := call[*pb.RecordRefundResponse](ctx, r, result)
	switch {
	case err != nil || recorded.Refund == nil:
		return refund, err
	case recorded.Abandoned:
		r.Log.Error("gave up on a refund; return the money in another way", "tenant", refund.Tenant, "id", refund.Id)
	case recorded.First:
		r.warn(ctx, "could not tell a payer of their refund", r.notify(ctx, refund, result), "tenant", refund.Tenant)
	}
	return recorded.Refund, nil
}

// send tries the refund's keys, and for the operator's sales the tenant's current key, until one is not rejected.
func (r *Reconciler) send(ctx context.Context, refund *pb.Refund, result *pb.RecordRefundRequest) error {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	tenant := entity.Tenant(refund.Tenant)
	var accounts []payment.Account
	for _, key := range refund.Keys {
		accounts = append(accounts, r.accountOf(key))
	}
	if t := r.Tenants.Get(tenant); t != nil && refund.Product != pb.Refund_PURCHASE {
		accounts = append(accounts, r.Account(t))
	}
	settle := r.settleCheckout
	if refund.Product == pb.Refund_SUBSCRIPTION {
		settle = settleSubscription
	}
	err := errNoKey
	tried := map[string]bool{"": true}
	for _, account := range accounts {
		if tried[account.Key] {
			continue
		}
		tried[account.Key] = true
		if err = settle(ctx, r.Provider(tenant, account), refund, result); !errors.Is(err, payment.ErrRejected) {
			break
		}
	}
	return err
}

// settleCheckout closes a page or releases a hold, or else refunds what is not spent.
func (r *Reconciler) settleCheckout(ctx context.Context, p payment.Provider, refund *pb.Refund, result *pb.RecordRefundRequest) error {
	c, err := p.Cancel(ctx, refund.Id)
	if err != nil {
		return err
	}
	if c.Status != payment.Paid {
		result.Result = pb.RecordRefundRequest_DONE
		return nil
	}
	if refund.Spent > c.Spent { // Otherwise, a later sweep would return the spent part too.
		if err := p.MarkPayment(ctx, c.Payment, r.Owner(entity.Tenant(refund.Tenant)), refund.Spent); err != nil {
			return err
		}
	}
	result.Charged = c.Amount
	result.Currency = c.Currency
	spent := refund.Spent
	if refund.Product == pb.Refund_PURCHASE { // After a restore, only the mark shows the delivery. An ad's order expects its own figure.
		spent = max(spent, c.Spent)
	}
	return returnAmount(ctx, p, c.Payment, c.Amount-spent, result)
}

// settleSubscription cancels a subscription, and refunds the unused part of its last paid period.
func settleSubscription(ctx context.Context, p payment.Provider, refund *pb.Refund, result *pb.RecordRefundRequest) error {
	if err := p.CancelSubscription(ctx, refund.Id); err != nil {
		return err
	}
	period, err := p.LastPeriod(ctx, refund.Id)
	if err != nil {
		return err
	}
	if period == nil {
		result.Result = pb.RecordRefundRequest_DONE
		return nil
	}
	result.Charged = period.Amount
	result.Currency = period.Currency
	return returnAmount(ctx, p, period.Payment, period.Unused(time.UnixMilli(refund.UnusedFrom)), result)
}

func returnAmount(ctx context.Context, p payment.Provider, paymentID string, amount int64, result *pb.RecordRefundRequest) error {
	refunded, err := p.Refund(ctx, paymentID, result.Currency, amount)
	if err != nil {
		return err
	}
	result.Returned = refunded.Done
	result.Result = pb.RecordRefundRequest_PENDING
	if refunded.Done >= amount {
		result.Result = pb.RecordRefundRequest_DONE
	}
	return nil
}

// notify tells the payer what was charged, spent and returned.
func (r *Reconciler) notify(ctx context.Context, refund *pb.Refund, result *pb.RecordRefundRequest) error {
	tenant := entity.Tenant(refund.Tenant)
	isNews := result.Returned > 0 || refund.Product == pb.Refund_SUBSCRIPTION && result.Charged > 0
	if refund.Payer == 0 || !isNews || r.Tenants.Get(tenant) == nil {
		return nil
	}
	notice := &pb.AccountNoticeRequest{Kind: noticeKinds[refund.Product], Charged: result.Charged, Returned: result.Returned, Currency: result.Currency}
	c, refused := r.Registry.NewInternalCall(entity.Caller{Tenant: tenant}, notice)
	if refused != nil {
		return refused
	}
	c.To = entity.Ref{Tenant: tenant, Kind: pb.Kind_USER, ID: refund.Payer}
	_, err := invoke.Await[*pb.ServiceMessageAck](ctx, invoke.Submit(r.Node, c))
	return err
}
