package server_test

import (
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/internal/cli"
	"kith.example/internal/demo/fakepayment"
	"kith.example/internal/payment"
	"kith.example/internal/server/servertest"
)

func TestRefunds_UnspentAdBudget(t *testing.T) {
	t.Parallel()
	campaign := func(id string) uint64 {
		number, _ := strconv.ParseUint(id, 10, 64)
		return number
	}
	for name, end := range map[string]func(se *seller, id string){
		"the advertiser deletes it": func(se *seller, id string) { se.user("ann").call("Ads.Delete", `{"campaign_id":%s}`, id) },
		"the operator deletes it": func(se *seller, id string) {
			se.callTenant("Campaigns.Delete", &pb.DeleteCampaignRequest{Id: campaign(id)})
			se.awaitAds(`"returned":800`, `"ended":true`)
		},
		"it stays paused": func(se *seller, id string) {
			se.callTenant("Campaigns.Pause", &pb.PauseCampaignRequest{Id: campaign(id), Paused: true})
			se.awaitAds("STOPPED")
			se.restartAfter(29*oneDay, sellsAds)
			se.awaitMoney(fakepayment.Totals{Charged: 1000})
			se.restartAfter(2*oneDay, sellsAds)
		},
		"it expires": func(se *seller, _ string) {
			se.restartAfter(181*oneDay, sellsAds)
			se.awaitAds("EXPIRED", `"returned":800`)
		},
		"ads and the key are removed": func(se *seller, _ string) { se.restartAfter(time.Minute) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			se := startSeller(t, sellsAds)
			end(se, se.runAd())
			se.awaitNotice("ann", "10.00", "2.00", "8.00")
			se.restartAfter(40*oneDay, sellsAds)
			se.awaitMoney(fakepayment.Totals{Charged: 1000, Refunded: 800})
		})
	}
}

func TestRefunds_ErasedAdvertiser(t *testing.T) {
	t.Parallel()
	se := startSeller(t, sellsAds)
	se.runAd()
	se.s.erase(t, "ann")
	se.awaitMoney(fakepayment.Totals{Charged: 1000, Refunded: 800})
}

func TestRefunds_FailedRefundIsReturnedOnce(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]fakepayment.Fault{
		"lost request":  fakepayment.LoseRequest,
		"lost response": fakepayment.LoseResponse,
		"declined":      fakepayment.NoFault,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			se := startSeller(t, sellsAds)
			id := se.runAd()
			if fault == fakepayment.NoFault {
				se.provider.SetRefundStatus("failed")
			}
			var tried atomic.Bool
			se.provider.Intercept(func(r *http.Request) fakepayment.Fault {
				if r.Method != http.MethodPost || r.URL.Path != "/v1/refunds" {
					return fakepayment.NoFault
				}
				tried.Store(true)
				return fault
			})
			se.user("ann").call("Ads.Delete", `{"campaign_id":%s}`, id)
			servertest.Eventually(t, "the first attempt", tried.Load)
			se.user("ann").call("Ads.List", `{}`).Want(t, 200, `"returning":800`).WantNot(t, "Sale")

			se.s.Close(t)
			se.provider.Intercept(nil)
			se.provider.SetRefundStatus("succeeded")
			se.restartAfter(2*oneDay, sellsAds)
			se.awaitNotice("ann", "10.00", "2.00", "8.00")
			se.awaitMoney(fakepayment.Totals{Charged: 1000, Refunded: 800})

			se.provider.ChangeRefunds("succeeded", "failed") // The bank sends the money back.
			se.restartAfter(2*oneDay, sellsAds)
			se.awaitMoney(fakepayment.Totals{Charged: 1000, Refunded: 800})
			se.user("ann").call("Ads.List", `{}`).WantNot(t, "Shop")
		})
	}
}

func TestRefunds_SuspendedAdvertiser(t *testing.T) {
	t.Parallel()
	se := startSeller(t, sellsAds)
	se.runAd()
	se.submitAd()
	se.staff().call("Users.Suspend", `{"user_id":"ann","reason":"spam"}`)
	se.decide("APPROVE_AD")
	se.restartAfter(time.Minute, sellsAds)
	se.awaitMoney(fakepayment.Totals{Charged: 1000, Holds: 1})
	wantContains(t, "the campaigns", se.callTenant("Campaigns.List", &pb.ListCampaignsRequest{}), "BUYER_SUSPENDED", `"ann"`)

	se.staff().call("Users.Reinstate", `{"user_id":"ann"}`)
	se.awaitMoney(fakepayment.Totals{Charged: 2000})
	servertest.Eventually(t, "both ads run", func() bool {
		return strings.Count(se.callTenant("Campaigns.List", &pb.ListCampaignsRequest{}), "RUNNING") == 2
	})
}

func TestRefunds_ExpiredHoldIsExplained(t *testing.T) {
	t.Parallel()
	se := startSeller(t, sellsAds)
	se.submitAd()
	se.awaitAds(`"held":1000`)
	se.provider.ExpireHolds()
	se.decide("APPROVE_AD")
	se.awaitAds("DRAFT", `"hold_expired":true`)
}

func TestRefunds_PremiumTurnedOff(t *testing.T) {
	t.Parallel()
	se := startSeller(t, premiumOn, premiumPrice)
	se.subscribe("ann")
	se.restartAfter(15*oneDay, premiumOn, premiumPrice)
	se.awaitMoney(fakepayment.Totals{Charged: 3000, Subscriptions: 1})
	se.restartAfter(time.Hour)
	servertest.Eventually(t, "the refund", func() bool { return se.provider.Totals().Refunded > 0 })
	// A month has 28 to 31 days, of which 15 were used.
	if got := se.provider.Totals(); got.Subscriptions != 0 || got.Refunded < 1390 || got.Refunded > 1550 {
		t.Errorf("Totals = %+v, want no subscription, and about half of the price refunded", got)
	}
	se.restartAfter(4 * oneDay)
	servertest.Eventually(t, "the key is forgotten", func() bool { return len(se.accounts()) == 0 })
}

func TestRefunds_SuspendedSubscriberIsNotChargedAgain(t *testing.T) {
	t.Parallel()
	se := startSeller(t, premiumOn, premiumPrice)
	se.subscribe("ann")
	se.subscribe("bob")
	se.staff().call("Users.Suspend", `{"user_id":"ann","reason":"spam"}`)
	se.restartAfter(time.Until(time.Now().AddDate(0, 1, -1)), premiumOn, premiumPrice)
	se.provider.Renew("", true)
	se.awaitMoney(fakepayment.Totals{Charged: 9000, Subscriptions: 1})
}

func TestRefunds_TenantDeleted(t *testing.T) {
	t.Parallel()
	se := startSeller(t, premiumOn, premiumPrice)
	se.subscribe("ann")
	se.s.runTenant(t, "create acme")
	if _, err := se.s.tryTenant("set acme premium.enabled=true premium.price=49 premium.stripe_secret=sk_test_fake_acme"); err == nil {
		t.Error("a price below Stripe's minimum was stored")
	}
	se.s.runTenant(t, "set acme premium.enabled=true premium.price=500 premium.stripe_secret=sk_test_fake_acme")
	must(t, fakepayment.Pay(httpClient{t, se.s.HTTPURL(), bearer(se.s.tenantToken(t, "acme", "ann"))}.premiumCheckout()))
	se.s.runTenant(t, "delete acme --yes")
	se.awaitMoney(fakepayment.Totals{Charged: 3500, Refunded: 500, Subscriptions: 1})
}

func TestRefunds_RestoreForgetsSales(t *testing.T) {
	t.Parallel()
	settings := []string{sellsAds, premiumOn, premiumPrice}
	se := startSeller(t, settings...)
	se.subscribe("bob")
	se.user("ann").call("Dialogs.Sync", `{}`)
	backup, _ := se.s.backUp(t, "before")
	se.subscribe("ann")
	se.runAd()
	se.submitAd()
	original := se.s
	original.Close(t)

	var requests atomic.Int32
	se.provider.Intercept(func(*http.Request) fakepayment.Fault {
		requests.Add(1)
		return fakepayment.NoFault
	})
	rehearsal := original.newDataDirWithKeys(t)
	must(t, (&cli.RestoreCmd{Src: backup, Dest: rehearsal, Rehearsal: true}).Execute(io.Discard, io.Discard))
	se.ahead.Add(int64(2 * oneDay))
	se.start(rehearsal, settings...)
	se.user("bob").tryCall("Premium.SetRenewal", `{}`).Want(t, 404, "premium_not_for_sale")
	se.s.AwaitSettled()
	se.s.Close(t)
	if n := requests.Load(); n != 0 {
		t.Errorf("the rehearsal sent %d requests to the provider", n)
	}

	se.start(original.restoreWithKeys(t, backup), settings...)
	se.restartAfter(2*oneDay, settings...)
	se.awaitMoney(fakepayment.Totals{Charged: 7000, Holds: 1, Subscriptions: 2})
	se.restartAfter(2*oneDay, settings...)
	se.awaitMoney(fakepayment.Totals{Charged: 7000, Refunded: 3800, Subscriptions: 1})
	se.user("bob").call("Premium.Get", `{}`).Want(t, 200, "RENEWING")
}

func TestRefunds_LeavesOtherSalesAlone(t *testing.T) {
	t.Parallel()
	settings := []string{sellsAds, premiumOn, premiumPrice}
	se := startSeller(t, settings...)
	se.subscribe("ann")
	se.runAd()
	for _, reference := range []string{"", "shirt", "premium:7", "ad:7:7", "app:7:7"} {
		for _, interval := range []string{"", "month"} {
			page, err := se.account().CreateCheckout(t.Context(), payment.CheckoutRequest{Reference: reference, Interval: interval, Amount: 100, Currency: "USD"})
			must(t, err)
			must(t, fakepayment.Pay(page.URL))
			_, err = se.account().Capture(t.Context(), page.ID)
			must(t, err)
		}
	}
	se.s.Close(t)
	se.provider.Intercept(func(r *http.Request) fakepayment.Fault {
		if r.Method != http.MethodGet {
			t.Errorf("another server with the same account sent %s %s", r.Method, r.URL.Path)
		}
		return fakepayment.NoFault
	})
	se.start(t.TempDir(), settings...)
	se.awaitMoney(fakepayment.Totals{Charged: 5000, Subscriptions: 6})
}

func TestRefunds_AdoptsSalesWithoutAMark(t *testing.T) {
	t.Parallel()
	settings := []string{sellsAds, premiumOn, premiumPrice}
	se := startSeller(t, settings...)
	se.provider.Intercept(func(r *http.Request) fakepayment.Fault {
		r.Form.Del("metadata[kith_owner]")
		r.Form.Del("subscription_data[metadata][kith_owner]")
		return fakepayment.NoFault
	})
	se.subscribe("ann")
	se.runAd()
	se.provider.Intercept(nil)
	se.restartAfter(time.Minute, settings...)

	se.s.Close(t)
	se.ahead.Add(int64(2 * oneDay))
	cfg := servertest.Config(t, se.s.Dir, "payments.fake_url="+se.url, "tenants.other.profile=dev")
	delete(cfg.Tenants, "demo")
	cfg.Clock = servertest.Later(se.s.Config.Clock, 2*oneDay)
	_, err := startWithConfig(t, cfg)
	must(t, err)
	servertest.Eventually(t, "the sales of the removed tenant are refunded", func() bool {
		totals := se.provider.Totals()
		return totals.Subscriptions == 0 && totals.Refunded > 3790
	})
}

func TestRefunds_OfflineBot(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		bot      func(sh *shop, order string)
		refunded int64
	}{
		"confirms":   {func(sh *shop, order string) { sh.wantPaidOnce(order) }, 0},
		"is offline": {func(*shop, string) {}, 2000},
		"skips its updates": {func(sh *shop, _ string) {
			sh.s.SendText(sh.t, "ann", sh.chat, "hello?")
			sh.s.AwaitSettled()
			sh.bot.call("getUpdates", `{"offset":-1}`)
		}, 2000},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sh := startShop(t)
			order := sh.authorize()
			sh.approve(order)
			sh.awaitOrder(order, `"PAID"`)
			sh.s.AwaitSettled()
			test.bot(sh, order)
			sh.s.AwaitSettled()
			sh.s.Close(t)
			sh.use(startServerLater(t, sh.s.Dir, 25*time.Hour, sh.setting))
			se := &seller{t: t, provider: sh.provider, s: sh.s}
			history := func() string { return se.user("ann").call("Messages.History", `{"conversation_id":%s}`, sh.chat).Text }
			wantContains(t, "the receipt", history(), `"currency":"USD","amount":2000,"invoice_seq":`+sh.invoice)
			if test.refunded == 0 {
				servertest.Eventually(t, "the order is deleted", func() bool {
					return strings.Contains(se.user("ann").tryCall("Payments.GetOrder", `{"order_id":%q}`, order).Text, "order_not_found")
				})
			} else {
				se.awaitNotice("ann", "20.00", "0.00", "20.00")
				servertest.Eventually(t, "the refund's receipt", func() bool { return strings.Contains(history(), `"refunded":true`) })
			}
			se.awaitMoney(fakepayment.Totals{Charged: 2000, Refunded: test.refunded})
		})
	}
}

func TestRefunds_BuyerErasedBeforeTheBotLearns(t *testing.T) {
	t.Parallel()
	sh := startShop(t)
	order := sh.authorize()
	sh.approve(order)
	sh.awaitOrder(order, `"PAID"`)
	sh.s.erase(t, "ann")
	sh.awaitTotals(fakepayment.Totals{Charges: 1, Charged: 2000, Refunded: 2000})
}

func TestRefunds_RestoreKeepsADeliveredPurchase(t *testing.T) {
	t.Parallel()
	sh := startShop(t)
	order := sh.begin()
	page := sh.checkout(order, "")
	backup, _ := sh.s.backUp(t, "before")
	must(t, fakepayment.Pay(page))
	sh.nextUpdate("pre_checkout_query")
	sh.approve(order)
	sh.wantPaidOnce(order)
	sh.s.Close(t)
	sh.use(startServerLater(t, sh.s.restoreWithKeys(t, backup), 25*time.Hour, sh.setting))
	servertest.Eventually(t, "the bot is told again", func() bool { return strings.Contains(sh.bot.call("getUpdates", `{}`).Text, "successful_payment") })
	sh.awaitTotals(fakepayment.Totals{Charges: 1, Charged: 2000, Customers: 1})
}

func TestRefunds_RestoredCopyLeavesLaterSalesAlone(t *testing.T) {
	t.Parallel()
	settings := []string{sellsAds, premiumOn, premiumPrice}
	se := startSeller(t, settings...)
	se.user("ann").call("Dialogs.Sync", `{}`)
	backup, _ := se.s.backUp(t, "before")
	original := se.s
	original.Close(t)
	copyDir := original.restoreWithKeys(t, backup)
	se.ahead.Add(int64(time.Minute)) // The provider's times are whole seconds.
	se.start(copyDir, settings...)
	se.subscribe("bob")
	se.s.Close(t)

	se.start(original.Dir, settings...)
	se.awaitMoney(fakepayment.Totals{Charged: 3000, Subscriptions: 1})
	se.subscribe("ann")
	se.runAd()
	se.submitAd()
	se.s.Close(t)

	se.start(copyDir, settings...)
	se.awaitMoney(fakepayment.Totals{Charged: 7000, Holds: 1, Subscriptions: 2})
}

func TestRefunds_RestoredCopyLeavesClaimedSalesAlone(t *testing.T) {
	t.Parallel()
	settings := []string{sellsAds, premiumOn, premiumPrice}
	se := startSeller(t, settings...)
	se.user("ann").call("Dialogs.Sync", `{}`)
	backup, _ := se.s.backUp(t, "before")
	se.subscribe("ann")
	se.runAd()
	se.submitAd()
	original := se.s
	original.Close(t)
	copyDir := original.restoreWithKeys(t, backup)

	for _, dir := range []string{copyDir, original.Dir, copyDir, original.Dir, copyDir} {
		se.ahead.Add(int64(2 * oneDay))
		se.start(dir, settings...)
		se.awaitMoney(fakepayment.Totals{Charged: 4000, Holds: 1, Subscriptions: 1})
		se.s.Close(t)
	}
}

// buyDelivered makes a purchase that the bot confirms, and waits until the provider has its mark.
func (sh *shop) buyDelivered() {
	sh.t.Helper()
	order := sh.authorize()
	sh.approve(order)
	sh.confirm(order)
}

// confirm makes the bot confirm a paid order, and waits until the provider has its mark.
func (sh *shop) confirm(order string) {
	sh.t.Helper()
	sh.nextUpdate("successful_payment", order)
	marked := make(chan struct{}, 1)
	sh.provider.Intercept(func(r *http.Request) fakepayment.Fault {
		if r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, "/refunds") { // The last request of the mark.
			select {
			case marked <- struct{}{}:
			default:
			}
		}
		return fakepayment.NoFault
	})
	sh.wantNoUpdate()
	servertest.Eventually(sh.t, "the payment is marked", func() bool { return len(marked) > 0 })
}

func TestRefunds_RestoreForgetsBotOrders(t *testing.T) {
	t.Parallel()
	sh := startShop(t)
	sh.buyDelivered()
	backup, _ := sh.s.backUp(t, "before")
	sh.buyDelivered()
	undelivered := sh.authorize()
	sh.approve(undelivered)
	sh.awaitOrder(undelivered, `"PAID"`)
	sh.s.Close(t)
	dir := sh.s.restoreWithKeys(t, backup)
	sh.sweepUntilMarked(dir, time.Minute)
	sh.use(startServerLater(t, dir, 4*oneDay, sh.setting))
	sh.awaitTotals(fakepayment.Totals{Charges: 3, Charged: 6000, Refunded: 2000, Customers: 1})
}

func TestRefunds_RestoredCopyLeavesAClaimedOrderAlone(t *testing.T) {
	t.Parallel()
	sh := startShop(t)
	sh.buyDelivered()
	backup, _ := sh.s.backUp(t, "before")
	order := sh.authorize()
	sh.approve(order)
	sh.awaitOrder(order, `"PAID"`)
	original := sh.s
	original.Close(t)
	copyDir := original.restoreWithKeys(t, backup)
	sh.sweepUntilMarked(copyDir, time.Minute)
	sh.sweepUntilMarked(original.Dir, time.Hour)
	sh.sweepUntilMarked(copyDir, 4*oneDay)
	sh.awaitTotals(fakepayment.Totals{Charges: 2, Charged: 4000, Customers: 1})
}

// sweepUntilMarked runs a server until it has marked a payment as unclaimed, or has removed that mark.
func (sh *shop) sweepUntilMarked(dir string, ahead time.Duration) {
	sh.t.Helper()
	var marked atomic.Bool
	sh.provider.Intercept(func(r *http.Request) fakepayment.Fault {
		if r.Form.Has("metadata[kith_unclaimed_since]") {
			marked.Store(true)
		}
		return fakepayment.NoFault
	})
	sh.use(startServerLater(sh.t, dir, ahead, sh.setting))
	servertest.Eventually(sh.t, "the payment is marked", marked.Load)
	sh.s.Close(sh.t)
}

func TestRefunds_OrderDeliveredAfterTheBackupIsKept(t *testing.T) {
	t.Parallel()
	sh := startShop(t)
	order := sh.authorize()
	sh.approve(order)
	sh.awaitOrder(order, `"PAID"`)
	sh.s.AwaitSettled()
	backup, _ := sh.s.backUp(t, "before")
	sh.confirm(order)
	sh.s.Close(t)
	dir := sh.s.restoreWithKeys(t, backup)
	sh.use(startServerLater(t, dir, 25*time.Hour, sh.setting))
	sh.awaitReconciled(time.Now())
	sh.s.AwaitSettled()
	sh.s.Close(t)

	sh.use(startServerLater(t, dir, 50*time.Hour, sh.setting)) // The bot does not confirm the order twice.
	buyer := (&seller{t: t, s: sh.s}).user("ann")
	buyer.call("Payments.Forget", `{}`)
	servertest.Eventually(t, "the order has expired, and lost its address", func() bool { return !sh.isStored("Lindenweg") })
	var state string
	servertest.Eventually(t, "the order has ended", func() bool {
		state = buyer.call("Payments.GetOrder", `{"order_id":%q}`, order).Field("state")
		return state != "REFUNDING"
	})
	if refunded := sh.provider.Totals().Refunded; state != "PAID" || refunded != 0 {
		t.Errorf("the order is %s, and %d was refunded, want PAID and 0", state, refunded)
	}
	buyer.call("Payments.GetOrder", `{"order_id":%q}`, order).WantNot(t, "failure")
	buyer.call("Messages.History", `{"conversation_id":%s}`, sh.chat).WantNot(t, `"refunded":true`)
}

func TestRefunds_RemovedTenantsBotOrders(t *testing.T) {
	t.Parallel()
	sh := startShop(t)
	sh.buyDelivered()
	undelivered := sh.authorize()
	sh.approve(undelivered)
	sh.awaitOrder(undelivered, `"PAID"`)
	sh.s.Close(t)
	cfg := servertest.Config(t, sh.s.Dir, sh.setting, "tenants.other.profile=dev")
	delete(cfg.Tenants, "demo")
	cfg.Clock = servertest.Later(host.SystemClock(), 8*oneDay)
	_, err := startWithConfig(t, cfg)
	must(t, err)
	sh.awaitTotals(fakepayment.Totals{Charges: 2, Charged: 4000, Refunded: 2000, Customers: 1})
}

// awaitReconciled waits for a complete sweep of the bot's account that started after since.
func (sh *shop) awaitReconciled(since time.Time) {
	sh.t.Helper()
	se := &seller{t: sh.t, provider: sh.provider, s: sh.s}
	servertest.Eventually(sh.t, "the reconciliation", func() bool {
		return slices.ContainsFunc(se.accounts(), func(a *pb.BillingAccount) bool { return a.Bot != 0 && a.ReconciledAt > since.UnixMilli() })
	})
}

func TestRefunds_DeliveredOrderIsKeptWhenItsBuyerIsErased(t *testing.T) {
	t.Parallel()
	sh := startShop(t)
	sh.buyDelivered()
	sh.s.erase(t, "ann")
	sh.s.AwaitSettled()
	sh.s.Close(t)
	sh.use(startServerLater(t, sh.s.Dir, time.Minute, sh.setting))
	sh.awaitReconciled(time.Now())
	if got := sh.provider.Totals().Refunded; got != 0 {
		t.Errorf("refunded %d, want 0", got)
	}
}
