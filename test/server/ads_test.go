package server_test

import (
	"testing"

	"kith.example/gateway/adminapi"
	"kith.example/internal/demo/fakepayment"
	"kith.example/internal/server/servertest"
)

func TestAds_ChargesOnceAndOnlyIfApproved(t *testing.T) {
	t.Parallel()
	provider, settings := startPremiumProvider(t)
	s := startServer(t, t.TempDir(), settings[0], "tenants.demo.policy.sponsored_self_service=true")
	ann := s.clientFor(t, "ann")
	staff := httpClient{t, s.HTTPURL(), bearer(s.runKey(t, adminapi.KeysRequest{Create: "desk", Scopes: []string{"moderate"}}, ""))}
	const ad = `{"advertiser":"Shop","text":%q,"url":"https://example.com"}`
	id := ann.call("Ads.Create", `{"request_id":"1","max_viewers":300,"ad":`+ad+`}`, "Sale").Field("campaign_id")
	checkout := func() string { return ann.call("Ads.Pay", `{"campaign_id":%s}`, id).Field("url") }
	payAndDecide := func(outcome string, want fakepayment.Totals) {
		t.Helper()
		url := checkout()
		if again := checkout(); again != url {
			t.Errorf("the second checkout = %s, want %s", again, url)
		}
		must(t, fakepayment.Pay(url))
		events := deliverHeldEvents(t, provider)
		ann.tryCall("Ads.Pay", `{"campaign_id":%s}`, id).Want(t, 409, "ad_status_conflict")
		s.AwaitSettled()
		caseID := staff.call("Cases.List", `{"queue":"MODERATOR"}`).Field("id")
		staff.call("Cases.Claim", `{"case_id":%s}`, caseID)
		staff.call("Cases.Decide", `{"case_id":%s,"decision":{"outcome":%q,"statement":"Checked."}}`, caseID, outcome)
		servertest.Eventually(t, "the end of the hold", func() bool { return provider.Totals().Holds == 0 })
		for _, e := range events {
			must(t, e.Send())
		}
		if got := provider.Totals(); got != want {
			t.Errorf("after %s, Totals = %+v, want %+v", outcome, got, want)
		}
	}
	payAndDecide("REJECT_AD", fakepayment.Totals{})
	ann.call("Ads.Edit", `{"campaign_id":%s,"ad":`+ad+`}`, id, "Hats")
	payAndDecide("APPROVE_AD", fakepayment.Totals{Charges: 1, Charged: 300})
	ann.call("Ads.List", `{}`).Want(t, 200, "RUNNING")
}
