package payments

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// maxOrders limits the orders in a wallet. Each is kept for a day, so this is also a daily quota.
const maxOrders = 100

func form(v *entity.View, req *pb.PaymentFormRequest) (*pb.PaymentFormResponse, error) {
	invoice, account, err := askInvoice(v, req.ConversationId, req.Seq)
	if err != nil {
		return nil, err
	}
	row, _ := savedInfo.Get(v)
	return &pb.PaymentFormResponse{
		Invoice: invoice, Provider: providerName(account), SavedInfo: row.GetOrderInfo(),
		LastOrder: lastOrder(v, req.ConversationId, req.Seq).GetOrder(),
	}, nil
}

// lastOrder returns a copy of the caller's latest order for an invoice that has not failed, or nil.
func lastOrder(v entity.Viewer, conversationID, seq uint64) (last *pb.StoredOrder) {
	for _, o := range orders.Scan(v, nil) {
		if o.ConversationId != conversationID || o.Seq != seq || o.Order.Failure != pb.Order_FAILURE_UNSPECIFIED {
			continue
		}
		last = proto.CloneOf(o)
		if o.Order.State != pb.Order_PAID {
			break // At most one order is unfinished.
		}
	}
	return last
}

func begin(tx *entity.Tx, req *pb.BeginPaymentRequest) (*pb.BeginPaymentResponse, error) {
	invoice, account, err := askInvoice(tx, req.ConversationId, req.Seq)
	if err != nil {
		return nil, err
	}
	info, err := acceptOrderInfo(invoice, req.OrderInfo)
	if err != nil {
		return nil, err
	}
	switch last := lastOrder(tx, req.ConversationId, req.Seq); {
	case isAuthorized(last):
		return &pb.BeginPaymentResponse{Order: last.Order}, nil
	case orders.Count(tx, nil) >= maxOrders:
		return nil, errTooManyOrders
	case isUnpaid(last):
		cancel(tx, last, pb.Order_ABANDONED)
	}
	o := &pb.StoredOrder{
		UserId: tx.Caller().User, BotId: invoice.BotId, ConversationId: req.ConversationId, Seq: req.Seq,
		Order: &pb.Order{OrderId: newOrderID(tx)},
		Details: &pb.StoredOrder_Details{
			Title: invoice.Title, Currency: invoice.Currency, Amount: Sum(invoice.Prices), OrderInfo: info, Save: req.Save,
			SendEmailToProvider: invoice.SendEmailToProvider, SealedPayload: invoice.SealedPayload, SealedAccount: sealAccount(tx, account),
			Incarnation: tx.Incarnation(),
		},
	}
	if invoice.Flexible {
		enter(tx, o, pb.Order_AWAITING_SHIPPING)
	} else {
		enter(tx, o, pb.Order_READY)
	}
	if req.Save {
		saveInfo(tx, info)
	}
	tx.Tell(tx.Caller().Ref(), &pb.LinkWalletRequest{Wallet: tx.Self().ID})
	return &pb.BeginPaymentResponse{Order: o.Order}, nil
}

func getOrder(v *entity.View, req *pb.GetPaymentOrderRequest) (*pb.GetPaymentOrderResponse, error) {
	o, err := requireOwnOrder(v, req.OrderId)
	return &pb.GetPaymentOrderResponse{Order: o.GetOrder()}, err
}

func requireOwnOrder(v entity.Viewer, id string) (*pb.StoredOrder, error) {
	o := loadOrder(v, id)
	if o == nil || o.UserId != v.Caller().User {
		return nil, errOrderNotFound
	}
	return o, nil
}

func prepareCheckout(v *entity.View, req *pb.PrepareCheckoutRequest) (*pb.PrepareCheckoutResponse, error) {
	o, err := requirePayable(v, req.Checkout)
	if err != nil || o.Order.Url != "" {
		return &pb.PrepareCheckoutResponse{Url: o.GetOrder().GetUrl()}, err
	}
	if _, _, err := askInvoice(v, o.ConversationId, o.Seq); err != nil { // The invoice or the bot may be gone.
		return nil, err
	}
	resp := &pb.PrepareCheckoutResponse{
		Account: unsealAccount(v, o.Details.SealedAccount), Title: o.Details.Title, Currency: o.Details.Currency, Amount: total(o),
		WebhookPath: webhookPath(v.Person(o.BotId).Ref()),
		Bot:         v.Person(o.BotId).Number,
	}
	if o.Details.Save {
		resp.CustomerId = customerFor(v, o)
		resp.MayCreateCustomer = customers.Count(v, nil) < maxCustomers
	}
	if o.Details.SendEmailToProvider {
		resp.Email = o.Details.OrderInfo.GetEmail()
	}
	return resp, nil
}

// recordCheckout runs before the buyer learns the page's URL. A page that is not recorded, because of a crash
// or a concurrent call, can therefore never be paid.
func recordCheckout(tx *entity.Tx, req *pb.RecordCheckoutRequest) (*pb.PaymentCheckoutResponse, error) {
	o, err := requirePayable(tx, req.Checkout)
	if err != nil {
		return nil, err
	}
	if o.Order.State == pb.Order_READY {
		o.Details.CheckoutId, o.Order.Url = req.CheckoutId, req.Url
		saveCustomer(tx, o, req.CustomerId)
		enter(tx, o, pb.Order_AWAITING_PAYMENT)
	}
	return &pb.PaymentCheckoutResponse{Url: o.Order.Url}, nil
}

// requirePayable returns a copy of the order with the requested shipping option selected.
func requirePayable(v entity.Viewer, req *pb.PaymentCheckoutRequest) (*pb.StoredOrder, error) {
	o, err := requireOwnOrder(v, req.GetOrderId())
	if err != nil {
		return nil, err
	}
	isRetry := o.Order.State == pb.Order_AWAITING_PAYMENT && o.Order.ShippingOptionId == req.ShippingOptionId
	if o.Order.State != pb.Order_READY && !isRetry {
		return nil, errOrderNotReady
	}
	o.Order.ShippingOptionId = req.ShippingOptionId
	if selectedShipping(o) == nil && (len(o.Order.ShippingOptions) > 0 || req.ShippingOptionId != "") {
		return nil, entity.ErrFieldInvalid.With("shipping_option_id", "must be one of the order's shipping options")
	}
	return o, nil
}
