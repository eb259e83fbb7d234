package botapi

import (
	"slices"
	"strings"

	"kith.example/actors/conversation"
	"kith.example/actors/feature/billing/payments"
	"kith.example/actors/pb"
)

var errInvalidTotal = badRequest("CURRENCY_TOTAL_AMOUNT_INVALID")

type sendInvoiceParams struct {
	sendParams
	Title               string         `json:"title"`
	Description         string         `json:"description"`
	Payload             string         `json:"payload"`
	ProviderToken       string         `json:"provider_token"`
	Currency            string         `json:"currency"`
	Prices              []labeledPrice `json:"prices"`
	StartParameter      string         `json:"start_parameter"`
	PhotoURL            string         `json:"photo_url"`
	NeedName            bool           `json:"need_name"`
	NeedPhoneNumber     bool           `json:"need_phone_number"`
	NeedEmail           bool           `json:"need_email"`
	NeedShippingAddress bool           `json:"need_shipping_address"`
	SendEmailToProvider bool           `json:"send_email_to_provider"`
	IsFlexible          bool           `json:"is_flexible"`
}

type labeledPrice struct {
	Label  string `json:"label"`
	Amount int64  `json:"amount"`
}

func sendInvoice(r *request, p *sendInvoiceParams) (*Message, error) {
	if p.Currency == "XTR" {
		return nil, unsupported("payment in Telegram Stars")
	}
	prices, err := nativePrices(p.Prices)
	if err != nil {
		return nil, err
	}
	invoice, err := call[*pb.Invoice](r, &pb.PrepareInvoiceRequest{Payload: p.Payload, ProviderToken: p.ProviderToken, Invoice: &pb.Invoice{
		Title: p.Title, Description: p.Description, Currency: strings.ToUpper(p.Currency), Prices: prices, StartParameter: p.StartParameter,
		NeedName: p.NeedName, NeedPhoneNumber: p.NeedPhoneNumber, NeedEmail: p.NeedEmail, NeedShippingAddress: p.NeedShippingAddress,
		SendEmailToProvider: p.SendEmailToProvider, Flexible: p.IsFlexible,
	}})
	if err != nil {
		return nil, err
	}
	o, err := r.prepareSend(&p.sendParams)
	if err != nil {
		return nil, err
	}
	if buttons := slices.Collect(conversation.Buttons(o.markup)); len(buttons) > 0 && !buttons[0].GetPay() {
		return nil, badRequest("REPLY_MARKUP_BUY_EMPTY")
	}
	if p.PhotoURL != "" {
		photo, _ := r.storeURL(r.bot.caller, kindPhoto, p.PhotoURL) // A broken image must not prevent a sale.
		invoice.Photo = photo.GetImage()
	}
	return o.send(&pb.Content{Type: &pb.Content_Invoice{Invoice: invoice}})
}

func nativePrices(prices []labeledPrice) (native []*pb.LabeledPrice, _ error) {
	for _, p := range prices {
		if p.Amount != int64(int32(p.Amount)) {
			return nil, errInvalidTotal
		}
		native = append(native, &pb.LabeledPrice{Label: p.Label, Amount: int32(p.Amount)})
	}
	return native, nil
}

type answerShippingQueryParams struct {
	QueryID      string `json:"shipping_query_id"`
	OK           bool   `json:"ok"`
	ErrorMessage string `json:"error_message"`
	Options      []struct {
		ID     string         `json:"id"`
		Title  string         `json:"title"`
		Prices []labeledPrice `json:"prices"`
	} `json:"shipping_options"`
}

func answerShippingQuery(r *request, p *answerShippingQueryParams) (bool, error) {
	req := &pb.AnswerOrderRequest{OrderId: p.QueryID, State: pb.Order_AWAITING_SHIPPING, Ok: p.OK, ErrorMessage: p.ErrorMessage}
	for _, o := range p.Options {
		prices, err := nativePrices(o.Prices)
		if err != nil {
			return false, err
		}
		req.ShippingOptions = append(req.ShippingOptions, &pb.ShippingOption{Id: o.ID, Title: o.Title, Prices: prices})
	}
	return r.answerOrder(req)
}

type answerPreCheckoutQueryParams struct {
	QueryID      string `json:"pre_checkout_query_id"`
	OK           bool   `json:"ok"`
	ErrorMessage string `json:"error_message"`
}

func answerPreCheckoutQuery(r *request, p *answerPreCheckoutQueryParams) (bool, error) {
	return r.answerOrder(&pb.AnswerOrderRequest{OrderId: p.QueryID, State: pb.Order_AWAITING_APPROVAL, Ok: p.OK, ErrorMessage: p.ErrorMessage})
}

func (r *request) answerOrder(req *pb.AnswerOrderRequest) (bool, error) {
	req.Wallet = payments.WalletOf(req.OrderId)
	if req.Wallet == 0 {
		return false, errQueryExpired
	}
	_, err := call[*pb.AnswerOrderResponse](r, req)
	return err == nil, err
}
