package sim

import "kith.example/actors/pb"

// planPurchase plans an order that is paid or abandoned. The driver also plays the payment service.
func (d *driver) planPurchase() {
	bot, buyer, chat := d.planBot()
	invoice := &pb.Invoice{BotId: bot.User, Title: "Shirt", Currency: "USD", Prices: []*pb.LabeledPrice{{Amount: 20}}, NeedName: true, Test: true}
	d.planOwn(buyer, &pb.SetPaymentProviderRequest{BotId: bot.User, Key: "rk_test_1"})
	d.planOwn(buyer, &pb.GetPaymentProviderRequest{BotId: bot.User})
	d.planOwn(bot, &pb.SendRequest{ConversationId: chat, Content: &pb.Content{Type: &pb.Content_Invoice{Invoice: invoice}}})
	d.pause()
	form := d.ownCall(buyer, &pb.PaymentFormRequest{ConversationId: chat, Seq: 3})
	d.planned = append(d.planned, form)
	d.planOwn(buyer, &pb.BeginPaymentRequest{ConversationId: chat, Seq: 3, OrderInfo: &pb.OrderInfo{Name: "Ann"}, Save: true})
	d.pause()

	wallet := form.To.ID
	get := &pb.GetPaymentOrderRequest{}
	checkout := &pb.PaymentCheckoutRequest{}
	d.planLate(buyer, get, func() {
		reply, _ := d.w.reg.Query(d.w.check.durable, form, d.w.check.queryEnv(form.To)).Reply.(*pb.PaymentFormResponse)
		get.OrderId = reply.GetLastOrder().GetOrderId()
		checkout.OrderId = get.OrderId
	})
	report := func(status pb.ReportPaymentRequest_Status) {
		req := &pb.ReportPaymentRequest{Wallet: wallet, Status: status, Currency: "USD", Amount: 20}
		d.planLate(buyer, req, func() { req.OrderId, req.Reference = get.OrderId, get.OrderId })
	}
	d.planOwn(buyer, &pb.RecordCheckoutRequest{Checkout: checkout, CheckoutId: "cs_1", Url: "https://pay.example", CustomerId: "cus_1"})
	if !d.oneIn(3) {
		report(pb.ReportPaymentRequest_AUTHORIZED)
		answer := &pb.AnswerOrderRequest{Wallet: wallet, State: pb.Order_AWAITING_APPROVAL, Ok: true}
		d.planLate(bot, answer, func() { answer.OrderId = get.OrderId })
		report(pb.ReportPaymentRequest_PAID)
	}
	d.planOwn(buyer, &pb.SavedPaymentDataRequest{})
	d.planOwn(buyer, &pb.ForgetPaymentDataRequest{})
	report(pb.ReportPaymentRequest_CANCELED)
	d.planOwn(buyer, &pb.ReportCustomerDeletionRequest{Wallet: wallet, Customer: 1})
}
