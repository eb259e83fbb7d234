package server_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"kith.example/internal/cli"
	"kith.example/internal/demo/fakepayment"
	"kith.example/internal/server/servertest"
)

// A shop is a bot that has sent ann an invoice for 20 USD, with the fake provider.
type shop struct {
	t        *testing.T
	provider *fakepayment.Server
	setting  string // connects a server to the provider
	s        *testServer
	bot      testBot
	chat     json.Number
	chatID   int64
	invoice  string // the message's seq
	offset   int
}

const invoiceParams = `{"chat_id":%d,"title":"T-shirt","description":"Cotton","payload":"sku-17","provider_token":%q,"currency":"USD",
	"prices":[{"label":"T-shirt","amount":2200},{"label":"Discount","amount":-200}],"need_name":true,"need_shipping_address":true,"is_flexible":%v}`

func newShop(t *testing.T) *shop {
	provider := fakepayment.New()
	server := httptest.NewServer(provider)
	t.Cleanup(server.Close)
	return &shop{t: t, provider: provider, setting: "payments.fake_url=" + server.URL}
}

func startShop(t *testing.T) *shop {
	sh := newShop(t)
	sh.open(startServer(t, t.TempDir(), sh.setting))
	return sh
}

func (sh *shop) open(s *testServer) {
	sh.s = s
	sh.bot = s.createBot(sh.t, cli.BotCreateCmd{Username: "shop_bot"})
	sh.chat, sh.chatID = sh.bot.startChat("ann")
	sh.nextUpdate("/start")
	sh.invoice = sh.bot.call("sendInvoice", invoiceParams, sh.chatID, "any", false).Field("message_id")
}

// use connects the bot and the buyer to another node.
func (sh *shop) use(s *testServer) {
	sh.s = s
	sh.bot = sh.bot.via(s)
}

func (sh *shop) buyer() httpClient { return sh.s.clientFor(sh.t, "ann") }

func (sh *shop) begin() (order string) {
	sh.t.Helper()
	return sh.buyer().call("Payments.Begin", `{"conversation_id":%s,"seq":%s,"save":true,"order_info":{"name":"Ann",
		"shipping_address":{"country_code":"DE","city":"Berlin","street_line1":"Lindenweg 5"}}}`, sh.chat, sh.invoice).Field("order_id")
}

func (sh *shop) checkout(order, shipping string) (page string) {
	sh.t.Helper()
	return sh.buyer().call("Payments.Checkout", `{"order_id":%q,"shipping_option_id":%q}`, order, shipping).Field("url")
}

// authorize pays a new order, and waits for the pre-checkout query.
func (sh *shop) authorize() (order string) {
	sh.t.Helper()
	order = sh.begin()
	must(sh.t, fakepayment.Pay(sh.checkout(order, "")))
	sh.nextUpdate("pre_checkout_query", order)
	return order
}

func (sh *shop) approve(order string) {
	sh.t.Helper()
	sh.bot.call("answerPreCheckoutQuery", `{"pre_checkout_query_id":%q,"ok":true}`, order)
}

// approveWithFault approves an order, and waits until its capture has failed. The provider is then down.
func (sh *shop) approveWithFault(order string, fault fakepayment.Fault) {
	sh.t.Helper()
	var down atomic.Bool
	sh.provider.Intercept(func(r *http.Request) fakepayment.Fault {
		if strings.HasSuffix(r.URL.Path, "/capture") {
			down.Store(true)
		}
		if down.Load() {
			return fault
		}
		return fakepayment.NoFault
	})
	sh.approve(order)
	servertest.Eventually(sh.t, "the server tries to capture", down.Load)
}

// nextUpdate requires the bot's next update to contain all parts.
func (sh *shop) nextUpdate(parts ...string) {
	sh.t.Helper()
	update := sh.bot.call("getUpdates", `{"offset":%d,"limit":1,"timeout":50}`, sh.offset).Want(sh.t, 200, "update_id")
	wantContains(sh.t, "the update", update.Text, parts...)
	id, err := strconv.Atoi(update.Field("update_id"))
	must(sh.t, err)
	sh.offset = id + 1
}

// wantNoUpdate confirms the bot's updates, and checks that a new message is next in its queue.
func (sh *shop) wantNoUpdate() {
	sh.t.Helper()
	sh.s.SendText(sh.t, "ann", sh.chat, "last")
	sh.nextUpdate(`"text":"last"`)
}

func (sh *shop) awaitOrder(order, part string) {
	sh.t.Helper()
	servertest.Eventually(sh.t, "the order has "+part, func() bool {
		return strings.Contains(sh.buyer().call("Payments.GetOrder", `{"order_id":%q}`, order).Text, part)
	})
}

func (sh *shop) awaitTotals(want fakepayment.Totals) {
	sh.t.Helper()
	defer func() {
		if got := sh.provider.Totals(); got != want {
			sh.t.Errorf("the provider has %+v, want %+v", got, want)
		}
	}()
	servertest.Eventually(sh.t, "the provider has settled", func() bool { return sh.provider.Totals() == want })
}

// wantPaidOnce checks that there is one charge, one update and one receipt.
func (sh *shop) wantPaidOnce(order string) {
	sh.t.Helper()
	sh.nextUpdate("successful_payment", order)
	sh.wantNoUpdate()
	sh.awaitTotals(fakepayment.Totals{Charges: 1, Charged: 2000, Customers: 1})
	if n := strings.Count(sh.buyer().call("Messages.History", `{"conversation_id":%s}`, sh.chat).Text, "payment_receipt"); n != 1 {
		sh.t.Errorf("the chat has %d receipts, want 1", n)
	}
}

// isStored reports whether any row of the server contains text.
func (sh *shop) isStored(text string) (found bool) {
	view := sh.s.DB.Snapshot()
	defer view.Close()
	must(sh.t, view.Scan([]byte{0}, []byte{0xFF, 0xFF, 0xFF}, false, func(key, value []byte) bool {
		found = strings.Contains(string(key)+string(value), text)
		return !found
	}))
	return found
}
