package payments

import (
	"cmp"
	"math"
	"strings"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/money"
	"kith.example/actors/pb"
)

const (
	// These limits follow the Telegram Bot API.
	maxTitleChars          = 32
	maxDescriptionChars    = 255
	maxPayloadBytes        = 128
	maxStartParameterChars = 64
	maxTotal               = math.MaxInt32

	// These limits fit a long shopping cart.
	maxPrices     = 100
	maxLabelChars = 128
)

func prepareInvoice(v *entity.View, req *pb.PrepareInvoiceRequest) (*pb.Invoice, error) {
	account, err := requireMerchant(v)
	if err := cmp.Or(validateInvoice(req.Invoice), err); err != nil {
		return nil, err
	}
	switch {
	case merchants.Has(v) && req.ProviderToken != providerToken(v, account):
		return nil, errNoProvider
	case req.Payload == "":
		return nil, entity.ErrFieldRequired.With("payload")
	case len(req.Payload) > maxPayloadBytes:
		return nil, entity.ErrFieldTooLarge.With("payload", maxPayloadBytes)
	}
	invoice := req.Invoice.CloneVT()
	invoice.BotId = v.Caller().User
	invoice.Test = isTest(account)
	invoice.NeedShippingAddress = invoice.NeedShippingAddress || invoice.Flexible
	invoice.SealedPayload = entity.Seal(v, payloadPurpose(invoice.BotId), []byte(req.Payload))
	return invoice, nil
}

func payloadPurpose(botID string) string { return "invoice payload " + botID }

func validateInvoice(invoice *pb.Invoice) error {
	if !money.IsAccepted(invoice.GetCurrency()) {
		return errInvalidCurrency
	}
	return cmp.Or(
		requireText("title", invoice.Title, maxTitleChars),
		requireText("description", invoice.Description, maxDescriptionChars),
		conversation.ValidateTextField("start_parameter", invoice.StartParameter, maxStartParameterChars),
		validatePrices(invoice.Prices, 0),
	)
}

// validatePrices checks the labels, and the total of base and prices.
func validatePrices(prices []*pb.LabeledPrice, base int64) error {
	if len(prices) > maxPrices {
		return entity.ErrTooManyItems.With("prices", maxPrices)
	}
	for _, price := range prices {
		if err := requireText("label", price.GetLabel(), maxLabelChars); err != nil {
			return err
		}
	}
	if total := base + Sum(prices); total < 1 || total > maxTotal {
		return errInvalidTotal.With(maxTotal)
	}
	return nil
}

// Sum returns the total of prices, in minor units.
func Sum(prices []*pb.LabeledPrice) (total int64) {
	for _, price := range prices {
		total += int64(price.GetAmount())
	}
	return total
}

func requireText(field, text string, maxChars int) error {
	if strings.TrimSpace(text) == "" {
		return entity.ErrFieldRequired.With(field)
	}
	return conversation.ValidateTextField(field, text, maxChars)
}

func readInvoice(v *entity.View, req *pb.ReadInvoiceRequest) (*pb.Invoice, error) {
	if _, err := conversation.RequireChatMember(v); err != nil {
		return nil, err
	}
	_, sent, err := conversation.Message(v, req.Seq)
	if err != nil || sent.Content.GetInvoice() == nil {
		return nil, errInvoiceNotFound
	}
	return sent.Content.GetInvoice(), nil
}

// askInvoice returns an invoice that the caller can pay, and the account of its seller.
func askInvoice(v entity.Viewer, conversationID, seq uint64) (*pb.Invoice, *pb.MerchantAccount, error) {
	invoice, err := entity.Ask[*pb.Invoice](v, &pb.ReadInvoiceRequest{ConversationId: conversationID, Seq: seq})
	if err != nil {
		return nil, nil, err
	}
	account, err := entity.Ask[*pb.MerchantAccount](v, &pb.MerchantRequest{Bot: v.Person(invoice.BotId).Number})
	if err != nil {
		return nil, nil, err
	}
	if invoice.Test != isTest(account) { // A test invoice must never charge a real card, nor the reverse.
		return nil, nil, errInvoiceNotFound
	}
	return invoice, account, nil
}
