package features_test

import (
	"testing"

	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

func TestRegion_ExistingPushTokenNeedsConsent(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t, "cross_border_consent", true)
	wantAddress := func(when string, want bool) {
		t.Helper()
		resp := p.runAsServer("bob", &pb.ComposePushRequest{DeviceId: "phone", Mailbox: true}).(*pb.ComposePushResponse)
		if got := resp.Address != nil; got != want {
			t.Errorf("%s: notification sent = %v, want %v", when, got, want)
		}
	}
	wantAddress("inside the region", true)
	p.rules.Transfers = []policy.Transfer{{Purpose: "push"}}
	p.SetPolicy(p.rules)
	wantAddress("outside the region", false)
	p.run("bob", "Consents.Give", `purpose: "cross_border" version: 1`)
	wantAddress("after consent", true)
}
