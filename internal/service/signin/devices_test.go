package signin

import (
	"fmt"
	"testing"
	"time"

	"kith.example/actors/pb"
)

// signInShown returns what the device list says about the app's own sign-in.
func (a *app) signInShown() *pb.DeviceSignIn {
	a.t.Helper()
	for _, d := range a.do(&pb.ListDevicesRequest{}).(*pb.ListDevicesResponse).Devices {
		if d.DeviceId == a.claims().Device {
			return d.SignedIn
		}
	}
	a.t.Fatal("the device is not listed")
	return nil
}

func TestDevices_ShowWhenAndHowEachSignedIn(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	provider := fakeProvider(t)
	provider.Title = "Harbour ID"
	fx.configure(Config{Providers: map[string]Provider{"corp": provider}})
	ann := fx.app().signIn(annMail)
	key, addPasskey := ann.makes(page)
	ann.do(addPasskey)
	ann.do(&pb.SetPasswordRequest{Password: password})
	ann.do(&pb.AddCredentialRequest{Proof: ann.code(annNumber)})
	ann.do(&pb.AddCredentialRequest{Proof: ann.returns("corp", nil)})
	first := ann.signInShown().GetAt()

	laptop := fx.app()
	byQRCode := func() *pb.Proof {
		waits, link := laptop.shows()
		ann.do(ann.reads(link))
		return waits
	}
	for _, c := range []struct {
		proof func() *pb.Proof
		want  string
	}{
		{byQRCode, "OTHER_DEVICE "},
		{func() *pb.Proof { return laptop.code(annMail) }, "MAIL "},
		{func() *pb.Proof { return laptop.code(annNumber) }, "PHONE "},
		{func() *pb.Proof { return laptop.returns("corp", nil) }, "PROVIDER Harbour ID"},
		{func() *pb.Proof { return laptop.signs(key) }, "PASSKEY "},
		{func() *pb.Proof { return &pb.Proof{Name: annMail, Answer: password} }, "PASSWORD "},
	} {
		fx.advance(5 * time.Minute)
		before := fx.Now().UnixMilli()
		laptop.finish(with(c.proof()))
		after := fx.Now().UnixMilli()
		shown := laptop.signInShown()
		if got := fmt.Sprint(shown.GetMethod(), " ", shown.GetProvider()); got != c.want || shown.GetAt() < before || shown.GetAt() > after {
			t.Errorf("the sign-in is %v, want %q between %d and %d", shown, c.want, before, after)
		}
	}
	if got := ann.signInShown(); got.GetMethod() != pb.DeviceSignIn_MAIL || got.GetAt() != first {
		t.Errorf("the first device's sign-in is %v, want MAIL at %d", got, first)
	}
}

func TestDevices_ForgetSignInAfterTTL(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "device_ttl", 30*day)
	ann := fx.app().signIn(annMail)
	for week := 1; week <= 5; week++ {
		fx.advance(7 * day)
		ann.tokens = ann.do(&pb.RefreshRequest{RequestId: fmt.Sprint(week), RefreshToken: ann.tokens.RefreshToken}).(*pb.RefreshResponse).Tokens
		if got, want := ann.signInShown() != nil, week < 5; got != want {
			t.Errorf("after %d weeks, the sign-in is shown: %v, want %v", week, got, want)
		}
	}
}
