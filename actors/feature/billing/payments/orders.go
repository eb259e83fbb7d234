package payments

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// An order passes through these states. Each has a timeout, so every order ends and is then deleted.
//
//	AWAITING_SHIPPING → READY → AWAITING_PAYMENT → AWAITING_APPROVAL → CAPTURING → PAID
//
// An order without a checkout page fails immediately. Any other order stays in CANCELING until the provider
// confirms that the page is closed and the hold is released. If the buyer may have been charged but the bot has not
// confirmed the payment, the order passes through REFUNDING.

const (
	// answerTimeout is how long a bot has to answer a query, as in Telegram.
	answerTimeout = 10 * time.Second
	// buyerTimeout is how long a buyer has for each step.
	buyerTimeout = 30 * time.Minute
	// providerTimeout is how long a request to the provider is retried. By then, a card's hold has expired.
	providerTimeout = 7 * 24 * time.Hour
	// finishedOrderTTL matches the time for which a bot's updates are queued.
	finishedOrderTTL = 24 * time.Hour
	// resultTTL replaces finishedOrderTTL without payment_records. It lets the buyer's app fetch the result.
	resultTTL = 10 * time.Minute

	// orderHashBytes is the size of the unguessable part of an order ID.
	orderHashBytes = 6
)

var orders = entity.TableBy[pb.StoredOrderKey]()

// WalletOf returns the number of the wallet that stores an order, or 0 if the ID is malformed.
func WalletOf(orderID string) uint64 {
	prefix, hash, _ := strings.Cut(orderID, "-")
	wallet, walletErr := strconv.ParseUint(prefix, 16, entity.NumberBits)
	if _, err := strconv.ParseUint(hash, 16, 64); err != nil || walletErr != nil {
		return 0
	}
	return wallet
}

func newOrderID(tx *entity.Tx) string {
	for attempt := 0; ; attempt++ {
		hash := tx.KeyedHash("order id", fmt.Sprint(tx.Self().ID, tx.Now().UnixMilli(), attempt))
		if id := fmt.Sprintf("%x-%x", tx.Self().ID, hash[:orderHashBytes]); loadOrder(tx, id) == nil {
			return id
		}
	}
}

// loadOrder returns a copy of an order, or nil.
func loadOrder(v entity.Viewer, id string) *pb.StoredOrder {
	if key := (pb.StoredOrderKey{Order: id}); WalletOf(id) == v.Self().ID && orders.Has(v, key) {
		return orders.Edit(v, key)
	}
	return nil
}

func putOrder(tx *entity.Tx, o *pb.StoredOrder) {
	orders.Put(tx, pb.StoredOrderKey{Order: o.Order.OrderId}, o)
}

func deleteOrder(tx *entity.Tx, id string) {
	orders.Delete(tx, pb.StoredOrderKey{Order: id})
	tx.CancelTimer(entity.Key(id), &pb.CheckOrderRequest{})
}

// dropJobs deletes the wallet's log, whose events name past orders. Timers repeat any job that is still pending.
func dropJobs(tx *entity.Tx) {
	if last := tx.Head().Seq; last > 0 {
		tx.Drop(1, last)
		tx.EmitAnonymous(&pb.PaymentJobDue{}) // A log needs a last event.
	}
}

// enter stores an order in a new state, and starts the work of that state.
func enter(tx *entity.Tx, o *pb.StoredOrder, state pb.Order_State) {
	o.Order.State = state
	o.ChangedAt = tx.Now().UnixMilli()
	if o.UserId == "" && state != pb.Order_CANCELING && state != pb.Order_REFUNDING {
		deleteOrder(tx, o.Order.OrderId)
		return
	}
	if state != pb.Order_AWAITING_PAYMENT {
		o.Order.Url = ""
	}
	switch state {
	case pb.Order_AWAITING_SHIPPING:
		querySeller(tx, o, pb.BotUpdate_SHIPPING_QUERY)
	case pb.Order_AWAITING_APPROVAL:
		querySeller(tx, o, pb.BotUpdate_PRE_CHECKOUT_QUERY)
	case pb.Order_CAPTURING, pb.Order_CANCELING, pb.Order_REFUNDING:
		tx.EmitAnonymous(&pb.PaymentJobDue{OrderId: o.Order.OrderId})
	case pb.Order_PAID:
		o.Details.Incarnation = tx.Incarnation()
		announcePayment(tx, o)
	case pb.Order_REFUNDED:
		postReceiptOf(tx, o)
		clearDetails(o)
	case pb.Order_FAILED:
		clearDetails(o)
	}
	putOrder(tx, o)
	scheduleCheck(tx, o)
}

// cancel ends an order without charging the buyer.
func cancel(tx *entity.Tx, o *pb.StoredOrder, reason pb.Order_Failure) {
	o.Order.Failure = reason
	o.Details.OrderInfo = nil
	if o.Details.CheckoutId == "" {
		enter(tx, o, pb.Order_FAILED)
	} else {
		enter(tx, o, pb.Order_CANCELING)
	}
}

func clearDetails(o *pb.StoredOrder) {
	o.Details = nil
	o.Order.ShippingOptions = nil
	o.Order.ShippingOptionId = ""
}

func scheduleCheck(tx *entity.Tx, o *pb.StoredOrder) {
	wait := timeLeft(tx, o)
	if actionFor(o) != pb.PaymentJob_NONE {
		wait = min(wait, retryDelay(tx, o.ChangedAt))
	}
	tx.TellAtAnonymous(entity.Key(o.Order.OrderId), tx.Now().Add(wait), &pb.CheckOrderRequest{OrderId: o.Order.OrderId})
}

// checkOrder repeats an order's job until its state times out.
func checkOrder(tx *entity.Tx, req *pb.CheckOrderRequest) (*pb.CheckOrderResponse, error) {
	switch o := loadOrder(tx, req.OrderId); {
	case o == nil:
	case timeLeft(tx, o) <= 0:
		timeOut(tx, o)
	default:
		if actionFor(o) != pb.PaymentJob_NONE {
			tx.EmitAnonymous(&pb.PaymentJobDue{OrderId: req.OrderId})
		}
		scheduleCheck(tx, o)
	}
	return &pb.CheckOrderResponse{}, nil
}

// timeLeft returns the time until an order's state times out.
func timeLeft(v entity.Viewer, o *pb.StoredOrder) time.Duration {
	timeout := finishedOrderTTL
	switch o.Order.State {
	case pb.Order_AWAITING_SHIPPING, pb.Order_AWAITING_APPROVAL:
		timeout = answerTimeout
	case pb.Order_READY, pb.Order_AWAITING_PAYMENT:
		timeout = buyerTimeout
	case pb.Order_CAPTURING, pb.Order_CANCELING:
		timeout = providerTimeout
	case pb.Order_REFUNDING:
		timeout = refundTimeout
	default:
		if o.Delivered != nil {
			timeout = providerTimeout
		} else if o.Details == nil && !keepRecords.Of(v) {
			timeout = resultTTL
		}
	}
	return timeout - age(v, o.ChangedAt)
}

// age returns the time since at, which is in Unix milliseconds. It is an absolute value, so that a timestamp
// from a clock that was far ahead also expires.
func age(v entity.Viewer, at int64) time.Duration {
	return (time.Duration(v.Now().UnixMilli()-at) * time.Millisecond).Abs()
}

func timeOut(tx *entity.Tx, o *pb.StoredOrder) {
	if o.Order.State == pb.Order_PAID && o.Details != nil {
		expireUnconfirmed(tx, o)
		return
	}
	switch o.Order.State {
	case pb.Order_AWAITING_SHIPPING, pb.Order_AWAITING_APPROVAL:
		cancel(tx, o, pb.Order_BOT_TIMEOUT)
	case pb.Order_READY, pb.Order_AWAITING_PAYMENT:
		cancel(tx, o, pb.Order_ABANDONED)
	case pb.Order_CAPTURING:
		refund(tx, o, pb.Order_RESULT_UNKNOWN)
	case pb.Order_CANCELING:
		refund(tx, o, o.Order.Failure)
	case pb.Order_REFUNDING:
		o.Order.Failure = pb.Order_RESULT_UNKNOWN
		enter(tx, o, pb.Order_FAILED)
	default:
		deleteOrder(tx, o.Order.OrderId)
		if !keepRecords.Of(tx) {
			dropJobs(tx)
		}
	}
}

// isUnpaid reports whether o, which may be nil, is waiting for the buyer's card or an earlier step.
func isUnpaid(o *pb.StoredOrder) bool {
	state := o.GetOrder().GetState()
	return state == pb.Order_AWAITING_SHIPPING || state == pb.Order_READY || state == pb.Order_AWAITING_PAYMENT
}

// isAuthorized reports whether o, which may be nil, has a hold that can still become a charge.
func isAuthorized(o *pb.StoredOrder) bool {
	state := o.GetOrder().GetState()
	return state == pb.Order_AWAITING_APPROVAL || state == pb.Order_CAPTURING
}

func total(o *pb.StoredOrder) int64 { return o.Details.Amount + Sum(selectedShipping(o).GetPrices()) }

func selectedShipping(o *pb.StoredOrder) *pb.ShippingOption {
	for _, option := range o.Order.ShippingOptions {
		if option.Id == o.Order.ShippingOptionId {
			return option
		}
	}
	return nil
}
