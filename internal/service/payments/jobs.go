package payments

import (
	"context"
	"errors"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/payment"
)

var statuses = map[payment.Status]pb.ReportPaymentRequest_Status{
	payment.Open:       pb.ReportPaymentRequest_OPEN,
	payment.Authorized: pb.ReportPaymentRequest_AUTHORIZED,
	payment.Paid:       pb.ReportPaymentRequest_PAID,
	payment.Canceled:   pb.ReportPaymentRequest_CANCELED,
}

// Wants implements host.Consumer. Jobs run even if payments are turned off, to release the remaining holds.
func (s *Service) Wants(entity.Tenant) bool { return true }

// Handle implements host.Consumer. It never fails, because the wallet's timer repeats a job, and a retry by
// the host would delay the wallet's other jobs.
func (s *Service) Handle(e entity.JournalEntry, done func(error)) {
	s.group.Go(func() {
		if !s.group.WaitReady() {
			return
		}
		if err := s.group.Try(func() error { return s.runJob(e) }); err != nil && !errors.Is(err, context.Canceled) {
			s.Log.Warn("payment job failed; retrying", "tenant", e.Ref.Tenant, "error", err)
		}
		done(nil)
	})
}

func (s *Service) runJob(e entity.JournalEntry) error {
	ctx, cancel := context.WithTimeout(s.group.Context(), operationTimeout)
	defer cancel()
	caller := entity.Caller{Tenant: e.Ref.Tenant}
	job, err := call[*pb.PaymentJob](ctx, s, caller, &pb.PaymentJobRequest{Wallet: e.Ref.ID, Seq: e.Seq})
	if err != nil || job.Action == pb.PaymentJob_NONE {
		return err
	}
	result, err := s.perform(ctx, e.Ref, job)
	if err != nil || result == nil {
		return err
	}
	if job.UserId != "" {
		caller = entity.UserCaller(e.Ref.Tenant, job.UserId, "")
	}
	_, err = call[proto.Message](ctx, s, caller, result)
	return err
}

// perform returns the command that reports a job's result to the wallet, or nil if there is no result yet.
func (s *Service) perform(ctx context.Context, wallet entity.Ref, job *pb.PaymentJob) (result proto.Message, err error) {
	if job.Action == pb.PaymentJob_REFUND || job.Action == pb.PaymentJob_MARK_DELIVERED {
		return s.refund(ctx, wallet, job)
	}
	for _, account := range job.Accounts {
		if result, err = send(ctx, s.provider(wallet.Tenant, account), wallet.ID, job); !errors.Is(err, payment.ErrRejected) {
			break
		}
	}
	return result, err
}

// refund also marks a delivered order, as a refund of nothing: the ledger retries it even if the tenant is deleted.
func (s *Service) refund(ctx context.Context, wallet entity.Ref, job *pb.PaymentJob) (proto.Message, error) {
	refund := &pb.Refund{Id: job.ObjectId, Product: pb.Refund_PURCHASE, Tenant: uint32(wallet.Tenant), Unrecorded: job.Unrecorded}
	isDelivered := job.Action == pb.PaymentJob_MARK_DELIVERED
	if isDelivered {
		refund.Spent = job.Amount
		refund.Unrecorded = true
	}
	if job.UserId != "" && !refund.Unrecorded {
		refund.Payer = entity.User(wallet.Tenant, job.UserId).ID
	}
	for _, account := range job.Accounts {
		refund.Keys = append(refund.Keys, &pb.ProviderKey{Key: account.Key, Fake: account.Fake})
	}
	refund, err := s.Reconciler.Return(ctx, refund)
	if err != nil || refund.DoneAt == 0 && !isDelivered {
		return nil, err
	}
	report := &pb.ReportPaymentRequest{Wallet: wallet.ID, OrderId: job.Subject.OrderId, Status: pb.ReportPaymentRequest_REFUNDED}
	if isDelivered || refund.Returned < refund.Charged { // The mark of a delivery has prevented the refund.
		report.Status = pb.ReportPaymentRequest_MARKED_DELIVERED
	} else if refund.Charged == 0 {
		report.Status = pb.ReportPaymentRequest_CANCELED
	}
	return report, nil
}

// send performs a job, and returns the command that reports its result to the wallet.
func send(ctx context.Context, provider payment.Provider, wallet uint64, job *pb.PaymentJob) (proto.Message, error) {
	request := provider.Checkout
	switch job.Action {
	case pb.PaymentJob_DELETE_CUSTOMER:
		return &pb.ReportCustomerDeletionRequest{Wallet: wallet, Customer: job.Subject.Customer}, provider.DeleteCustomer(ctx, job.ObjectId)
	case pb.PaymentJob_CAPTURE:
		request = provider.Capture
	case pb.PaymentJob_CANCEL:
		request = provider.Cancel
	}
	c, err := request(ctx, job.ObjectId)
	if err != nil {
		return nil, err
	}
	return &pb.ReportPaymentRequest{
		Wallet: wallet, OrderId: job.Subject.OrderId, Status: statuses[c.Status],
		Reference: c.Reference, Currency: c.Currency, Amount: c.Amount, PaymentId: c.Payment,
	}, nil
}
