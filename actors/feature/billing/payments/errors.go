package payments

import "kith.example/actors/entity"

var (
	errPaymentsDisabled = entity.DefineError(entity.Denied, "payments_disabled",
		"payments are turned off on this server")
	errInvalidProviderKey = entity.DefineError(entity.Invalid, "invalid_payment_provider_key",
		"enter a Stripe API key that starts with rk_ or sk_, and a webhook secret that starts with whsec_")
	errNoProvider = entity.DefineError(entity.Denied, "payment_provider_invalid",
		"this bot cannot accept payments right now")
	errInvalidCurrency = entity.DefineError(entity.Invalid, "invalid_currency",
		"the currency is not supported; use an ISO 4217 code, such as USD")
	errInvalidTotal = entity.DefineError(entity.Invalid, "invalid_total_amount",
		"the total must be from 1 to {max} minor units of the currency")
	errInvoiceNotFound = entity.DefineError(entity.NotFound, "invoice_not_found",
		"this invoice is no longer available")
	errCardNumber = entity.DefineError(entity.Invalid, "card_number_not_allowed",
		"do not enter a card number here; the payment provider will ask for it on its own page")
	errInvalidPhone = entity.DefineError(entity.Invalid, "invalid_order_phone",
		"enter a valid phone number with its country code")
	errTooManyOrders = entity.DefineError(entity.TooLarge, "too_many_orders",
		"you have started too many orders; try again tomorrow")
	errOrderNotFound = entity.DefineError(entity.NotFound, "order_not_found",
		"the order does not exist or has expired")
	errOrderNotReady = entity.DefineError(entity.Conflict, "order_not_ready",
		"this order cannot be paid now; open the invoice again")
)
