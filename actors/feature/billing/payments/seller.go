package payments

import (
	"cmp"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// maxShippingBytes limits all shipping options of an order. It fits about 60 typical ones.
	maxShippingBytes = 4 << 10
	// maxErrorBytes truncates a bot's reason for declining an order to a paragraph.
	maxErrorBytes = 1024
	// maxReceiptDistance limits the events that notifySeller searches for the receipt, which was just sent.
	maxReceiptDistance = 20
)

// querySeller sends the bot a query whose ID is the order's.
func querySeller(tx *entity.Tx, o *pb.StoredOrder, kind pb.BotUpdate_Kind) {
	update := &pb.BotUpdate{Kind: kind, User: tx.Person(o.UserId).Number, QueryId: o.Order.OrderId}
	tx.Tell(tx.Person(o.BotId).Ref(), &pb.EnqueueBotUpdatesRequest{Updates: []*pb.BotUpdate{update}})
}

func sellerOrder(v *entity.View, req *pb.SellerOrderRequest) (*pb.SellerOrderResponse, error) {
	o := loadOrder(v, req.OrderId)
	if o.GetDetails() == nil || o.BotId != v.Caller().User {
		return nil, errOrderNotFound
	}
	payload, _ := entity.Unseal(v, payloadPurpose(o.BotId), o.Details.SealedPayload) // Empty after the buyer's erasure.
	return &pb.SellerOrderResponse{
		State: o.Order.State, Payload: string(payload), Currency: o.Details.Currency, Amount: total(o),
		ShippingOptionId: o.Order.ShippingOptionId, OrderInfo: o.Details.OrderInfo, PaymentId: o.Details.PaymentId,
	}, nil
}

// answer checks the deadline itself, because the order's timer can fire up to a second late.
func answer(tx *entity.Tx, req *pb.AnswerOrderRequest) (*pb.AnswerOrderResponse, error) {
	switch o := loadOrder(tx, req.OrderId); {
	case o == nil || o.BotId != tx.Caller().User || o.Order.State != req.State || timeLeft(tx, o) <= 0:
		return nil, user.ErrBotQueryExpired
	case !req.Ok && req.ErrorMessage == "":
		return nil, entity.ErrFieldRequired.With("error_message")
	case !req.Ok:
		o.Order.ErrorMessage = entity.Truncate(req.ErrorMessage, maxErrorBytes)
		cancel(tx, o, pb.Order_BOT_DECLINED)
	case req.State == pb.Order_AWAITING_APPROVAL:
		enter(tx, o, pb.Order_CAPTURING)
	default:
		if err := validateShipping(req.ShippingOptions, o.Details.Amount); err != nil {
			return nil, err
		}
		o.Order.ShippingOptions = req.ShippingOptions
		enter(tx, o, pb.Order_READY)
	}
	return &pb.AnswerOrderResponse{}, nil
}

func validateShipping(options []*pb.ShippingOption, base int64) error {
	if len(options) == 0 {
		return entity.ErrFieldRequired.With("shipping_options")
	}
	seen := map[string]bool{}
	size := 0
	for _, o := range options {
		size += proto.Size(o)
		if size > maxShippingBytes {
			return entity.ErrFieldTooLarge.With("shipping_options", maxShippingBytes)
		}
		if seen[o.Id] {
			return entity.ErrFieldInvalid.With("shipping_options", "must have distinct IDs")
		}
		seen[o.Id] = true
		if err := cmp.Or(requireText("id", o.Id, maxLabelChars), requireText("title", o.Title, maxLabelChars), validatePrices(o.Prices, base)); err != nil {
			return err
		}
	}
	return nil
}

// announcePayment posts the receipt in the buyer's chat with the bot, even if the invoice is in a group. The
// caller must be the buyer. The steps are separate tells, so the bot learns of the payment even if a block or
// the tenant's webhook rejects the receipt.
func announcePayment(tx *entity.Tx, o *pb.StoredOrder) {
	chat := entity.Conversation(tx.Self().Tenant, tx.DirectNumber(o.UserId, o.BotId))
	if chat.ID != o.ConversationId && entity.RequirePermission(tx, pb.Op_CREATE_CHATS) == nil {
		tx.Tell(chat, &pb.OpenDirectRequest{UserId: o.BotId})
	}
	postReceiptOf(tx, o)
	tx.Tell(chat, &pb.NotifySellerRequest{Bot: tx.Person(o.BotId).Number, OrderId: o.Order.OrderId})
}

// postReceiptOf posts the receipt of an order's payment or refund. The caller must be the buyer.
func postReceiptOf(tx *entity.Tx, o *pb.StoredOrder) {
	if !keepRecords.Of(tx) {
		return
	}
	chat := entity.Conversation(tx.Self().Tenant, tx.DirectNumber(o.UserId, o.BotId))
	receipt := &pb.PaymentReceipt{
		Title:    o.Details.Title,
		OrderId:  o.Order.OrderId,
		Test:     isTest(unsealAccount(tx, o.Details.SealedAccount)),
		Currency: o.Details.Currency,
		Amount:   total(o),
		Shipping: total(o) - o.Details.Amount,
		Refunded: o.Order.State == pb.Order_REFUNDED,
	}
	if chat.ID == o.ConversationId {
		receipt.InvoiceSeq = o.Seq
	}
	tx.Tell(chat, &pb.PostReceiptRequest{Receipt: receipt})
}

func postReceipt(tx *entity.Tx, req *pb.PostReceiptRequest) (*pb.PostReceiptResponse, error) {
	if _, err := conversation.RequireSender(tx); err != nil {
		return nil, err
	}
	conversation.Send(tx, &pb.MessageSent{Content: &pb.Content{Type: &pb.Content_PaymentReceipt{PaymentReceipt: req.Receipt}}})
	return &pb.PostReceiptResponse{}, nil
}

func notifySeller(tx *entity.Tx, req *pb.NotifySellerRequest) (*pb.NotifySellerResponse, error) {
	update := &pb.BotUpdate{Kind: pb.BotUpdate_SUCCESSFUL_PAYMENT, User: tx.Caller().Number, QueryId: req.OrderId}
	tx.MessagesBefore(tx.Head().Seq+1, func(e *entity.Event) bool {
		if sent, _ := e.Body.(*pb.MessageSent); sent.GetContent().GetPaymentReceipt().GetOrderId() == req.OrderId {
			update.Seq = e.Seq
		}
		return update.Seq == 0 && tx.Head().Seq-e.Seq < maxReceiptDistance
	})
	conversation.NotifyBot(tx, req.Bot, update)
	return &pb.NotifySellerResponse{}, nil
}

func onPaymentUpdateConfirmed(tx *entity.Tx, e *pb.BotPaymentUpdateConfirmed) error {
	if wallet := WalletOf(e.Update.QueryId); wallet != 0 {
		tx.Tell(walletRef(tx, wallet), &pb.OrderDeliveredRequest{OrderId: e.Update.QueryId})
	}
	return nil
}

// delivered starts the job that marks the payment at the provider. Without the mark, a sweep refunds it once the order is gone.
func delivered(tx *entity.Tx, req *pb.OrderDeliveredRequest) (*pb.OrderDeliveredResponse, error) {
	if o := loadOrder(tx, req.OrderId); o.GetOrder().GetState() == pb.Order_PAID && o.Details != nil {
		o.Delivered = &pb.StoredOrder_Details{CheckoutId: o.Details.CheckoutId, SealedAccount: o.Details.SealedAccount, Amount: total(o)}
		tx.EmitAnonymous(&pb.PaymentJobDue{OrderId: req.OrderId})
		clearDetails(o)
		putOrder(tx, o)
		scheduleCheck(tx, o)
	}
	return &pb.OrderDeliveredResponse{}, nil
}

func hasOrder(v *entity.View, req *pb.HasOrderRequest) (*pb.HasOrderResponse, error) {
	return &pb.HasOrderResponse{Yes: loadOrder(v, req.OrderId) != nil}, nil
}
