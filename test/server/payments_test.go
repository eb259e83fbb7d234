package server_test

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/internal/cli"
	"kith.example/internal/demo/fakepayment"
	"kith.example/internal/server/servertest"
)

func TestPayments_PurchaseAndForget(t *testing.T) {
	t.Parallel()
	const key = "sk_test_fake_0123456789"
	sh := startShop(t)
	var token strings.Builder
	connect := cli.BotPaymentsCmd{BotFlags: cli.BotFlags{AdminFlags: sh.s.adminFlags()}, Username: "shop_bot"}
	must(t, connect.Execute(strings.NewReader(key+"\n"), &token, io.Discard))
	sh.bot.tryCall("sendInvoice", invoiceParams, sh.chatID, "wrong", true).Want(t, 400, "PAYMENT_PROVIDER_INVALID")
	sent := sh.bot.call("sendInvoice", invoiceParams, sh.chatID, strings.TrimSpace(token.String()), true)
	sh.invoice = sent.Want(t, 200, `"total_amount":2000`).Field("message_id")

	order := sh.begin()
	sh.nextUpdate("shipping_query", `"invoice_payload":"sku-17"`, `"street_line1":"Lindenweg 5","street_line2":""`)
	sh.bot.call("answerShippingQuery", `{"shipping_query_id":%q,"ok":true,
		"shipping_options":[{"id":"post","title":"Post","prices":[{"label":"Post","amount":500}]}]}`, order)
	page := sh.checkout(order, "post")
	if again := sh.checkout(order, "post"); again != page {
		t.Errorf("a retry returned the page %s, want %s", again, page)
	}
	must(t, fakepayment.Pay(page))
	sh.nextUpdate("pre_checkout_query", `"total_amount":2500`, `"shipping_option_id":"post"`)
	sh.awaitTotals(fakepayment.Totals{Holds: 1, Customers: 1})
	sh.approve(order)
	sh.nextUpdate("successful_payment", `"message_id":5`, `"total_amount":2500`, `"name":"Ann"`, `"provider_payment_charge_id":"pi_`)
	for text, want := range map[string]bool{key: false, "sku-17": false, fakepayment.TestCard: false, "Lindenweg": true, "cus_": true} {
		if got := sh.isStored(text); got != want {
			t.Errorf("the store contains %q: %v, want %v", text, got, want)
		}
	}
	sh.buyer().call("Accounts.Export", `{}`)
	_, file := sh.s.downloadExport(t, "ann")
	wantContains(t, "the export", unzip(t, file), "Lindenweg 5", "cus_", ">2000<", "[Receipt] T-shirt", "25.00 USD")

	sh.wantNoUpdate()
	sh.buyer().call("Payments.Forget", `{}`)
	sh.awaitTotals(fakepayment.Totals{Charges: 1, Charged: 2500})
	servertest.Eventually(t, "the address and the customer are gone", func() bool { return !sh.isStored("Lindenweg") && !sh.isStored("cus_") })
	sh.buyer().call("Payments.Saved", `{}`).Want(t, 200, `"status":"DELETED"`)
}

func TestPayments_FakeIsOffByDefault(t *testing.T) {
	t.Parallel()
	bot := startServer(t, t.TempDir()).createBot(t, cli.BotCreateCmd{Username: "shop_bot"})
	_, chatID := bot.startChat("ann")
	bot.tryCall("sendInvoice", invoiceParams, chatID, "TEST", false).Want(t, 400, "PAYMENT_PROVIDER_INVALID")
}

func TestPayments_UnreliableEvents(t *testing.T) {
	t.Parallel()
	sh := startShop(t)
	sh.provider.HoldEvents()
	oldPage := sh.checkout(sh.begin(), "")
	order := sh.begin()
	page := sh.checkout(order, "")
	sh.awaitTotals(fakepayment.Totals{Open: 1, Customers: 1})
	servertest.WantError(t, "paying a replaced order", fakepayment.Pay(oldPage), "410")

	// A correctly signed event cannot claim a payment that did not happen.
	expired := sh.provider.TakeEvents()[0]
	expired.Object["metadata"] = map[string]string{"kith_reference": order}
	falsified := expired
	falsified.Type = "checkout.session.completed"
	falsified.Object["amount_total"] = 1
	must(t, falsified.Send())
	sh.wantNoUpdate()
	forged := falsified
	forged.Secret = "whsec_other"
	servertest.WantError(t, "a forged event", forged.Send(), "400")

	// The real event is late, so polling finds the payment. Then all events repeat, in both orders.
	must(t, fakepayment.Pay(page))
	sh.nextUpdate("pre_checkout_query", `"total_amount":2000`)
	events := append(sh.provider.TakeEvents(), expired, falsified)
	sendAll := func() {
		for _, e := range slices.Concat(events, events) {
			must(t, e.Send())
		}
	}
	sendAll()
	sh.approve(order)
	sh.awaitOrder(order, `"PAID"`)
	slices.Reverse(events)
	sendAll()
	sh.wantPaidOnce(order)
}

func TestPayments_OtherAmountIsReleased(t *testing.T) {
	t.Parallel()
	sh := startShop(t)
	sh.provider.Intercept(func(r *http.Request) fakepayment.Fault {
		r.Form.Set("line_items[0][price_data][unit_amount]", "1999")
		return fakepayment.NoFault
	})
	order := sh.begin()
	must(t, fakepayment.Pay(sh.checkout(order, "")))
	sh.awaitOrder(order, "PAYMENT_FAILED")
	sh.awaitTotals(fakepayment.Totals{Customers: 1})
	sh.wantNoUpdate()
}

func TestPayments_CheckoutRetryReusesPage(t *testing.T) {
	t.Parallel()
	sh := startShop(t)
	order := sh.begin()
	sh.provider.Intercept(func(r *http.Request) fakepayment.Fault {
		return map[string]fakepayment.Fault{"/v1/checkout/sessions": fakepayment.LoseResponse}[r.URL.Path]
	})
	sh.buyer().tryCall("Payments.Checkout", `{"order_id":%q}`, order).Want(t, 503, "checkout_unavailable")
	sh.provider.Intercept(nil)
	sh.checkout(order, "")
	sh.awaitTotals(fakepayment.Totals{Open: 1, Customers: 1})
}

func TestPayments_LateAnswerReleasesHold(t *testing.T) {
	t.Parallel()
	sh := startShop(t)
	order := sh.authorize()
	sh.s.Close(t)
	sh.use(startServerLater(t, sh.s.Dir, 10200*time.Millisecond, sh.setting))
	sh.bot.tryCall("answerPreCheckoutQuery", `{"pre_checkout_query_id":%q,"ok":true}`, order).Want(t, 400, "query is too old")
	sh.awaitOrder(order, "BOT_TIMEOUT")
	sh.awaitTotals(fakepayment.Totals{Customers: 1})
	sh.wantNoUpdate()
}

func TestPayments_RestartDuringCapture(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]fakepayment.Fault{"before the charge": fakepayment.LoseRequest, "after the charge": fakepayment.LoseResponse} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sh := startShop(t)
			order := sh.authorize()
			sh.approveWithFault(order, fault)
			sh.s.Close(t)
			sh.provider.Intercept(nil)
			sh.use(startServerLater(t, sh.s.Dir, time.Minute, sh.setting))
			sh.wantPaidOnce(order)
		})
	}
}

func TestPayments_BotDeletedBeforeCapture(t *testing.T) {
	t.Parallel()
	sh := startShop(t)
	order := sh.authorize()
	sh.approveWithFault(order, fakepayment.LoseRequest)
	must(t, (&cli.BotDeleteCmd{BotFlags: cli.BotFlags{AdminFlags: sh.s.adminFlags()}, Username: "shop_bot"}).Execute(io.Discard))
	sh.s.Close(t) // No capture may still be in flight when the provider recovers.
	sh.provider.Intercept(nil)
	sh.use(startServerLater(t, sh.s.Dir, time.Minute, sh.setting))
	sh.awaitOrder(order, `"FAILED"`)
	sh.buyer().call("Payments.Forget", `{}`)
	sh.awaitTotals(fakepayment.Totals{})
}

func TestPayments_BlockedBotLearnsOfPayment(t *testing.T) {
	t.Parallel()
	sh := startShop(t)
	order := sh.authorize()
	sh.buyer().call("Privacy.Block", `{"user_id":%q}`, sh.bot.UserID)
	sh.nextUpdate("my_chat_member")
	sh.approve(order)
	sh.nextUpdate("successful_payment", order)
}

func TestPayments_BuyerErasedDuringHold(t *testing.T) {
	t.Parallel()
	sh := startShop(t)
	order := sh.authorize()
	sh.s.erase(t, "ann")
	sh.awaitTotals(fakepayment.Totals{})
	sh.bot.tryCall("answerPreCheckoutQuery", `{"pre_checkout_query_id":%q,"ok":true}`, order).Want(t, 400, "query is too old")
	servertest.Eventually(t, "the wallet is empty", func() bool { return !slices.ContainsFunc([]string{"Lindenweg", "cus_", "/pay/"}, sh.isStored) })
}

func TestPayments_LeaderStopsDuringCapture(t *testing.T) {
	t.Parallel()
	sh := newShop(t)
	a, b, c := startCluster(t, sh.setting)
	a.makeLeader(t)
	sh.open(b)
	order := sh.authorize()
	sh.use(c)
	sh.approveWithFault(order, fakepayment.LoseResponse)
	a.Close(t)
	sh.provider.Intercept(nil)
	sh.wantPaidOnce(order)
}
