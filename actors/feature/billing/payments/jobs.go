package payments

import (
	"cmp"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A job is repeated by a timer until its result is reported. That one mechanism covers lost webhooks, an
// unavailable provider and a crash of this server.
const (
	minRetryDelay = 2 * time.Second
	// retryDivisor makes the delay an eighth of the time so far: about 50 attempts in 30 minutes, and 100 in
	// a week.
	retryDivisor = 8
)

func retryDelay(v entity.Viewer, since int64) time.Duration {
	return max(minRetryDelay, age(v, since)/retryDivisor)
}

// actionFor returns what o, which may be nil, needs from the provider.
func actionFor(o *pb.StoredOrder) pb.PaymentJob_Action {
	if o.GetDelivered() != nil {
		return pb.PaymentJob_MARK_DELIVERED
	}
	switch o.GetOrder().GetState() {
	case pb.Order_AWAITING_PAYMENT:
		return pb.PaymentJob_FETCH
	case pb.Order_CAPTURING:
		return pb.PaymentJob_CAPTURE
	case pb.Order_CANCELING:
		return pb.PaymentJob_CANCEL
	case pb.Order_REFUNDING:
		return pb.PaymentJob_REFUND
	}
	return pb.PaymentJob_NONE
}

func refresh(tx *entity.Tx, req *pb.RefreshOrderRequest) (*pb.RefreshOrderResponse, error) {
	if o := loadOrder(tx, req.OrderId); actionFor(o) == pb.PaymentJob_FETCH && tx.Person(o.BotId).Number == req.Bot {
		tx.EmitAnonymous(&pb.PaymentJobDue{OrderId: req.OrderId})
	}
	return &pb.RefreshOrderResponse{}, nil
}

func job(v *entity.View, req *pb.PaymentJobRequest) (*pb.PaymentJob, error) {
	j := &pb.PaymentJob{}
	event := v.Event(req.Seq)
	if event == nil {
		return j, nil
	}
	j.Subject = event.Body.(*pb.PaymentJobDue)
	var sealed []byte
	if o := loadOrder(v, j.Subject.OrderId); actionFor(o) != pb.PaymentJob_NONE {
		details := cmp.Or(o.Delivered, o.Details)
		j.Action = actionFor(o)
		j.ObjectId = details.CheckoutId
		j.Amount = o.Delivered.GetAmount()
		j.UserId = o.UserId
		j.BotId = o.BotId
		j.Unrecorded = j.Action == pb.PaymentJob_REFUND && !keepRecords.Of(v)
		sealed = details.SealedAccount
	} else if c, _ := customers.Get(v, pb.PaymentCustomerKey{Number: j.Subject.Customer}); c.GetStatus() == pb.PaymentCustomer_DELETING {
		j.Action = pb.PaymentJob_DELETE_CUSTOMER
		j.ObjectId = c.CustomerId
		j.BotId = c.BotId
		sealed = c.SealedAccount
	} else {
		return j, nil
	}
	original := unsealAccount(v, sealed)
	j.Accounts = append(j.Accounts, original)
	switch current := entity.AskOptional[*pb.MerchantAccount](v, &pb.MerchantRequest{Bot: v.Person(j.BotId).Number}); {
	case current == nil && (j.Action == pb.PaymentJob_FETCH || j.Action == pb.PaymentJob_CAPTURE):
		j.Action = pb.PaymentJob_CANCEL // A deleted or suspended bot cannot fulfill the order.
	case current != nil && current.Key != original.Key && isTest(current) == isTest(original):
		j.Accounts = append(j.Accounts, current)
	}
	return j, nil
}

// report ignores repeated and outdated results, because an order never returns to a state that has a job.
func report(tx *entity.Tx, req *pb.ReportPaymentRequest) (*pb.ReportPaymentResponse, error) {
	o := loadOrder(tx, req.OrderId)
	if actionFor(o) == pb.PaymentJob_NONE {
		return &pb.ReportPaymentResponse{}, nil
	}
	if o.Delivered != nil {
		if req.Status == pb.ReportPaymentRequest_MARKED_DELIVERED {
			endDelivery(tx, o)
		}
		return &pb.ReportPaymentResponse{}, nil
	}
	matches := req.Reference == req.OrderId && req.Currency == o.Details.Currency && req.Amount == total(o)
	isNewHold := req.Status == pb.ReportPaymentRequest_AUTHORIZED && o.Order.State == pb.Order_AWAITING_PAYMENT
	isPaid := req.Status == pb.ReportPaymentRequest_PAID
	switch {
	case o.Order.State == pb.Order_REFUNDING && req.Status == pb.ReportPaymentRequest_REFUNDED:
		enter(tx, o, pb.Order_REFUNDED)
	case o.Order.State == pb.Order_REFUNDING && req.Status == pb.ReportPaymentRequest_MARKED_DELIVERED: // A restore lost the confirmation.
		o.Order.State = pb.Order_PAID
		o.Order.Failure = 0
		o.ChangedAt = tx.Now().UnixMilli()
		clearDetails(o)
		endDelivery(tx, o)
	case o.Order.State == pb.Order_REFUNDING && isPaid: // An outdated result.
	case isNewHold && matches:
		enter(tx, o, pb.Order_AWAITING_APPROVAL)
	case isNewHold:
		cancel(tx, o, pb.Order_PAYMENT_FAILED)
	case isPaid && matches && o.Order.State != pb.Order_CANCELING, isPaid && predatesRestore(tx, o):
		o.Order.Failure = 0
		o.Details.PaymentId = req.PaymentId
		enter(tx, o, pb.Order_PAID)
	case isPaid: // A capture overtook the cancellation, or the seller captured the payment outside Kith.
		refund(tx, o, pb.Order_RESULT_UNKNOWN)
	case req.Status == pb.ReportPaymentRequest_CANCELED:
		o.Order.Failure = cmp.Or(o.Order.Failure, pb.Order_PAYMENT_FAILED)
		enter(tx, o, pb.Order_FAILED)
	}
	return &pb.ReportPaymentResponse{}, nil
}

// endDelivery deletes the rest of an order's details, or the whole order if its buyer has been erased.
func endDelivery(tx *entity.Tx, o *pb.StoredOrder) {
	if o.UserId == "" {
		deleteOrder(tx, o.Order.OrderId)
		return
	}
	o.Delivered = nil
	putOrder(tx, o)
	scheduleCheck(tx, o)
}
