package server_test

import (
	"fmt"
	"io"
	"log/slog"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature/billing/refunds"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/internal/demo/fakepayment"
	"kith.example/internal/payment"
	"kith.example/internal/server/servertest"
)

const (
	oneDay       = 24 * time.Hour
	sellsAds     = "tenants.demo.policy.sponsored_self_service=true"
	premiumOn    = "tenants.demo.premium.enabled=true"
	premiumPrice = "tenants.demo.premium.price=3000"
)

// A seller is a server that sells ads or premium through the fake provider. Both have the same clock.
type seller struct {
	t        *testing.T
	provider *fakepayment.Server
	url      string
	s        *testServer
	ahead    atomic.Int64 // how far the clock is ahead, as a time.Duration
	key      string       // a server key that can moderate

	stripeKey string      // used from the next start; empty for the default account
	missing   atomic.Bool // the server has logged an object that the provider lacks
}

func startSeller(t *testing.T, settings ...string) *seller {
	se := &seller{t: t, provider: fakepayment.New()}
	se.provider.Now = func() time.Time { return time.Now().Add(time.Duration(se.ahead.Load())) }
	front := httptest.NewServer(se.provider)
	t.Cleanup(front.Close)
	se.url = front.URL
	se.start(t.TempDir(), settings...)
	se.key = se.s.runKey(t, adminapi.KeysRequest{Create: "desk", Scopes: []string{"moderate", "users"}}, "")
	return se
}

// start starts a server, and waits for its first reconciliation.
func (se *seller) start(dir string, settings ...string) {
	se.t.Helper()
	started := se.provider.Now().UnixMilli()
	cfg := servertest.Config(se.t, dir, append(settings, "payments.fake_url="+se.url)...)
	cfg.Clock = servertest.Later(host.SystemClock(), time.Duration(se.ahead.Load()))
	demo := cfg.Tenants["demo"]
	demo.Premium.StripeSecret = se.stripeKey
	cfg.Tenants["demo"] = demo
	var isWaiting atomic.Bool // A reconciliation that waits for a claim is not recorded as complete.
	log := io.MultiWriter(
		logHook{"payment provider has no such object", func() { se.missing.Store(true) }},
		logHook{"unless another server claims them", func() { isWaiting.Store(true) }},
	)
	s, err := servertest.StartWithLog(se.t, cfg, slog.New(slog.NewTextHandler(log, nil)))
	must(se.t, err)
	se.s = &testServer{s}
	if len(settings) > 0 && !se.s.Config.Rehearsal {
		servertest.Eventually(se.t, "the reconciliation", func() bool {
			accounts := se.accounts()
			return isWaiting.Load() || len(accounts) > 0 && accounts[0].ReconciledAt >= started
		})
	}
}

// restartAfter stops the server for a time, during which the provider forgets its idempotency keys.
func (se *seller) restartAfter(d time.Duration, settings ...string) {
	se.t.Helper()
	se.s.Close(se.t)
	se.ahead.Add(int64(d))
	se.provider.ExpireIdempotencyKeys()
	se.start(se.s.Dir, settings...)
}

func (se *seller) accounts() []*pb.BillingAccount {
	reply, err := se.s.CallOn(refunds.Ledger(), entity.Caller{}, "Refunds.ListAccounts", &pb.ListBillingAccountsRequest{})
	must(se.t, err)
	return reply.(*pb.ListBillingAccountsResponse).Accounts
}

// account returns the operator's account, as other software that shares it uses it.
func (se *seller) account() payment.Provider {
	return payment.New(payment.FakeAccount(se.url, "premium"), nil)
}

func (se *seller) user(id string) httpClient {
	token, err := se.s.UserToken(id)
	must(se.t, err)
	return httpClient{se.t, se.s.HTTPURL(), bearer(token)}
}

func (se *seller) staff() httpClient { return httpClient{se.t, se.s.HTTPURL(), bearer(se.key)} }

func (se *seller) subscribe(user string) {
	se.t.Helper()
	must(se.t, fakepayment.Pay(se.user(user).premiumCheckout()))
	se.user(user).call("Premium.Refresh", `{}`)
}

// submitAd creates an ad of ann for 10 USD, and puts that amount on hold.
func (se *seller) submitAd() (id string) {
	se.t.Helper()
	ann := se.user("ann")
	id = ann.call("Ads.Create", `{"request_id":"%d","max_viewers":1000,"ad":{"advertiser":"Shop","text":"Sale","url":"https://example.com"}}`,
		time.Now().UnixNano()).Field("campaign_id")
	must(se.t, fakepayment.Pay(ann.call("Ads.Pay", `{"campaign_id":%s}`, id).Field("url")))
	ann.call("Ads.Refresh", `{}`)
	return id
}

func (se *seller) decide(outcome string) {
	se.t.Helper()
	se.s.AwaitSettled()
	id := se.staff().call("Cases.List", `{"queue":"MODERATOR"}`).Field("id")
	se.staff().call("Cases.Claim", `{"case_id":%s}`, id)
	se.staff().call("Cases.Decide", `{"case_id":%s,"decision":{"outcome":%q,"statement":"Checked."}}`, id, outcome)
}

// runAd returns an ad of ann that was charged 10 USD, and has spent 2 USD.
func (se *seller) runAd() (id string) {
	se.t.Helper()
	id = se.submitAd()
	se.decide("APPROVE_AD")
	se.awaitAds("RUNNING")
	se.s.AwaitSettled()
	campaign, err := strconv.ParseUint(id, 10, 64)
	must(se.t, err)
	se.callTenant("Campaigns.AddCounts", &pb.AddCampaignCountsRequest{Entries: []*pb.AddCampaignCountsRequest_Entry{{Id: campaign, NewViewers: 299}}})
	se.awaitAds(`"spent":200`, `"charged":1000`)
	servertest.Eventually(se.t, "the provider knows the spent amount", func() bool {
		for c, err := range se.account().Checkouts(se.t.Context(), time.Time{}) {
			must(se.t, err)
			if strings.HasSuffix(c.Reference, id) {
				return c.Spent == 200
			}
		}
		return false
	})
	return id
}

func (se *seller) callTenant(method string, req proto.Message) string {
	se.t.Helper()
	tenant := se.s.Tenants.Named("demo").Number
	reply, err := se.s.CallOn(entity.TenantRef(tenant), entity.Caller{Tenant: tenant}, method, req)
	must(se.t, err)
	return fmt.Sprint(reply)
}

func (se *seller) awaitAds(parts ...string) {
	se.t.Helper()
	for _, part := range parts {
		servertest.Eventually(se.t, "ann's ads have "+part, func() bool { return strings.Contains(se.user("ann").call("Ads.List", `{}`).Text, part) })
	}
}

// awaitNotice waits until a chat of the user ends with a message that has the amounts.
func awaitNotice(t *testing.T, user func() httpClient, charged, spent, returned string) {
	t.Helper()
	want := fmt.Sprintf(`Charged: %s USD\nSpent: %s USD\nReturned: %s USD`, charged, spent, returned)
	servertest.Eventually(t, "the notice "+want, func() bool { return strings.Contains(user().call("Dialogs.Sync", `{}`).Text, want) })
}

func (se *seller) awaitNotice(user, charged, spent, returned string) {
	se.t.Helper()
	awaitNotice(se.t, func() httpClient { return se.user(user) }, charged, spent, returned)
}

// awaitMoney waits for the provider's totals of charges, refunds, holds and subscriptions.
func (se *seller) awaitMoney(want fakepayment.Totals) {
	se.t.Helper()
	money := func() fakepayment.Totals {
		t := se.provider.Totals()
		return fakepayment.Totals{Charged: t.Charged, Refunded: t.Refunded, Holds: t.Holds, Subscriptions: t.Subscriptions}
	}
	defer func() {
		if got := money(); got != want {
			se.t.Errorf("the provider has %+v, want %+v", got, want)
		}
	}()
	servertest.Eventually(se.t, "the provider has settled", func() bool { return money() == want })
}
