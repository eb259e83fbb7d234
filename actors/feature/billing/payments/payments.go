// Package payments lets users pay the invoices of bots on a payment provider's hosted page.
//
// A buyer's orders, saved details and customer IDs are rows of their wallet, a NAME entity. The wallet
// outlives the accounts of the buyer and the bot, so it can always release a hold or delete a saved card. It
// makes every decision, and internal/service/payments sends the resulting requests to the provider.
//
//	merchants.go   a bot's account at the provider
//	invoices.go    invoices and prices
//	checkout.go    the buyer's methods
//	order_info.go  validation of the buyer's details
//	orders.go      the states of an order, and their timeouts
//	seller.go      the bot's queries and the receipt
//	jobs.go        requests to the provider, and their results
//	refunds.go     payments of which the bot never learned
//	saved.go       saved data and its deletion
package payments

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// ConsumerName is the journal consumer that sends requests to providers.
const ConsumerName = "payments"

// Feature implements the Payments service.
var Feature = entity.Feature{Name: "payments", Parts: []entity.Part{
	entity.Command(setProvider),
	entity.Query(getProvider),
	entity.Query(merchant),
	entity.Query(prepareInvoice),
	entity.Query(readInvoice),

	entity.Query(form),
	entity.Command(begin),
	entity.Query(getOrder),
	entity.Query(prepareCheckout),
	entity.Command(recordCheckout),
	entity.Command(checkOrder),

	entity.Query(sellerOrder),
	entity.Query(hasOrder),
	entity.Command(answer),
	entity.Command(postReceipt),
	entity.Command(notifySeller),
	entity.After(onPaymentUpdateConfirmed),
	entity.Command(delivered),

	entity.ConsumedBy(entity.Consumer{Name: ConsumerName, Events: []proto.Message{&pb.PaymentJobDue{}}}),
	entity.Command(refresh),
	entity.Query(job),
	entity.Command(report),

	entity.Command(linkWallet),
	entity.Query(saved),
	entity.Command(forget),
	entity.Command(forgetUserData),
	entity.Command(checkCustomer),
	entity.Command(reportDeletion),
	entity.Before(beforeForgetOwner),
}}

var allowPayments = policy.NewBool("bot_payments", true, policy.Setting[bool]{
	About: "lets bots accept payments through their owners' Stripe accounts, and lists Stripe as a recipient of data. It has no " +
		"effect unless bots is on."})

var keepRecords = policy.NewBool("payment_records", true, policy.Setting[bool]{
	Profiles: map[string]bool{"chatters": false},
	About: "posts a receipt in the buyer's chat with the bot, and keeps a finished order for a day. If false, there is no receipt, and an " +
		"order is deleted 10 minutes after it ends, or once the bot has confirmed the payment if that is later."})

// Enabled reports whether a tenant's bots can accept payments.
func Enabled(p policy.Provider) bool { return user.BotsEnabled.Of(p) && allowPayments.Of(p) }

// KeepsRecords reports whether a tenant keeps the records of finished payments.
func KeepsRecords(p *policy.Policy) bool { return keepRecords.Of(p) }
