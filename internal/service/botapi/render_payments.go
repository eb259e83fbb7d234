package botapi

import (
	"kith.example/actors/feature/billing/payments"
	"kith.example/actors/pb"
)

// Invoice is the content of an invoice message.
type Invoice struct {
	Title          string `json:"title"`
	Description    string `json:"description"`
	StartParameter string `json:"start_parameter"`
	Currency       string `json:"currency"`
	TotalAmount    int64  `json:"total_amount"`
}

// ShippingQuery asks for the shipping options for an address.
type ShippingQuery struct {
	ID              string           `json:"id"`
	From            *User            `json:"from"`
	InvoicePayload  string           `json:"invoice_payload"`
	ShippingAddress *ShippingAddress `json:"shipping_address"`
}

// PreCheckoutQuery asks whether to charge the buyer.
type PreCheckoutQuery struct {
	ID   string `json:"id"`
	From *User  `json:"from"`
	Purchase
}

// SuccessfulPayment reports that the buyer has been charged.
type SuccessfulPayment struct {
	Purchase
	TelegramChargeID string `json:"telegram_payment_charge_id"`
	ProviderChargeID string `json:"provider_payment_charge_id"`
}

// Purchase contains the fields that PreCheckoutQuery and SuccessfulPayment share.
type Purchase struct {
	Currency         string    `json:"currency"`
	TotalAmount      int64     `json:"total_amount"`
	InvoicePayload   string    `json:"invoice_payload"`
	ShippingOptionID string    `json:"shipping_option_id,omitempty"`
	OrderInfo        OrderInfo `json:"order_info,omitzero"`
}

// OrderInfo contains the buyer's details.
type OrderInfo struct {
	Name            string           `json:"name,omitempty"`
	PhoneNumber     string           `json:"phone_number,omitempty"`
	Email           string           `json:"email,omitempty"`
	ShippingAddress *ShippingAddress `json:"shipping_address,omitempty"`
}

// ShippingAddress is a postal address.
type ShippingAddress struct {
	CountryCode string `json:"country_code"`
	State       string `json:"state"`
	City        string `json:"city"`
	StreetLine1 string `json:"street_line1"`
	StreetLine2 string `json:"street_line2"`
	PostCode    string `json:"post_code"`
}

func renderInvoice(in *pb.Invoice) *Invoice {
	return &Invoice{
		Title:          in.Title,
		Description:    in.Description,
		StartParameter: in.StartParameter,
		Currency:       in.Currency,
		TotalAmount:    payments.Sum(in.Prices),
	}
}

// renderOrderUpdate skips a query that can no longer be answered. It renders a payment from the order alone,
// so the bot receives it even if the buyer has deleted the receipt.
func renderOrderUpdate(v *view, u *pb.BotUpdate) (*Update, error) {
	order, err := call[*pb.SellerOrderResponse](v.r, &pb.SellerOrderRequest{Wallet: payments.WalletOf(u.QueryId), OrderId: u.QueryId})
	buyer := v.user(u.User)
	if isNotFound(err) || buyer == nil {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	switch p := renderPurchase(order); {
	case u.Kind == pb.BotUpdate_SHIPPING_QUERY && order.State == pb.Order_AWAITING_SHIPPING:
		return &Update{
			ShippingQuery: &ShippingQuery{
				ID:              u.QueryId,
				From:            buyer,
				InvoicePayload:  p.InvoicePayload,
				ShippingAddress: p.OrderInfo.ShippingAddress,
			},
		}, nil
	case u.Kind == pb.BotUpdate_PRE_CHECKOUT_QUERY && order.State == pb.Order_AWAITING_APPROVAL:
		return &Update{PreCheckoutQuery: &PreCheckoutQuery{ID: u.QueryId, From: buyer, Purchase: p}}, nil
	case u.Kind == pb.BotUpdate_SUCCESSFUL_PAYMENT && order.State == pb.Order_PAID:
		return &Update{Message: &Message{
			MessageID: int64(u.Seq), From: buyer, Date: u.At / 1000,
			Chat:              &Chat{ID: buyer.ID, Type: "private", FirstName: buyer.FirstName, LastName: buyer.LastName, Username: buyer.Username},
			SuccessfulPayment: &SuccessfulPayment{Purchase: p, TelegramChargeID: u.QueryId, ProviderChargeID: order.PaymentId},
		}}, nil
	}
	return nil, nil
}

func renderPurchase(o *pb.SellerOrderResponse) Purchase {
	info := OrderInfo{Name: o.OrderInfo.GetName(), PhoneNumber: o.OrderInfo.GetPhoneNumber(), Email: o.OrderInfo.GetEmail()}
	if a := o.OrderInfo.GetShippingAddress(); a != nil {
		info.ShippingAddress = &ShippingAddress{a.CountryCode, a.State, a.City, a.StreetLine1, a.StreetLine2, a.PostCode}
	}
	return Purchase{Currency: o.Currency, TotalAmount: o.Amount, InvoicePayload: o.Payload, ShippingOptionID: o.ShippingOptionId, OrderInfo: info}
}
