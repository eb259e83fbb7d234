package signin

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/internal/claims/claimstest"
)

// newClaimFixture returns a fixture with a profile, for a test that configures the given settings. The
// fault "drop METHOD" discards the method's changes.
func newClaimFixture(t *testing.T, profile, fault string, settings ...string) *fixture {
	claimstest.RequireNamed(t, append(settings, "accounts")...)
	fx := newFixture(t)
	*fx.tenant.Policy, _ = policy.Profile(profile)
	fx.server.SetPolicy(*fx.tenant.Policy)
	defaults := *fx.tenant.Policy
	t.Cleanup(func() {
		if !reflect.DeepEqual(*fx.server.Policy(), defaults) {
			t.Error("the test changed the profile's defaults")
		}
	})
	fx.server.Tamper = func(method string, out *entity.Outcome) {
		if fault == "drop "+method {
			out.Writes = nil
			out.Tells = nil
			out.Events = nil
		}
	}
	return fx
}

// checkSignIn returns an error unless two devices reach the same account with their proofs.
func (fx *fixture) checkSignIn(prove func(*app) *pb.Proof) error {
	var users []string
	for _, device := range []*app{fx.app(), fx.app()} {
		resp, err := device.try(with(prove(device)))
		if err != nil {
			return err
		}
		users = append(users, resp.(*pb.FinishSignInResponse).GetTokens().GetUserId())
	}
	if users[0] == "" || users[0] != users[1] {
		return errors.New("the devices are not in the same account")
	}
	return nil
}

func TestClaims_ExternalSignIn(t *testing.T) {
	t.Parallel()
	claimstest.Prove(t, func(t *testing.T, profile, fault string) error {
		fx := newClaimFixture(t, profile, fault, "sign_in.providers")
		provider := fakeProvider(t)
		if id, ok := strings.CutPrefix(fault, "client_id="); ok {
			provider.ClientID = id
		}
		fx.configure(Config{Providers: map[string]Provider{"good": provider}})
		return fx.checkSignIn(func(a *app) *pb.Proof { return a.returns("good", nil) })
	})
}

func TestClaims_SignInCall(t *testing.T) {
	t.Parallel()
	claimstest.Prove(t, func(t *testing.T, profile, fault string) error {
		fx := newClaimFixture(t, profile, fault, "sign_in.phone.calls_from")
		callLog := make(chan string, 1)
		carrier := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			var call struct{ Data struct{ From string } }
			if err := json.NewDecoder(r.Body).Decode(&call); err != nil {
				t.Error(err)
			}
			callLog <- call.Data.From
		}))
		defer carrier.Close()
		phone := Phone{URL: carrier.URL, Secret: "whsec_" + strings.Repeat("A", 32), CallsFrom: "+44208", Countries: []string{"+44"}}
		if fault == "calls_from=" {
			phone.CallsFrom = ""
		}
		fx.configure(Config{Phone: phone})
		return fx.checkSignIn(func(a *app) *pb.Proof {
			resp, err := a.try(&pb.SendCodeRequest{To: annNumber, Call: true})
			if err != nil {
				t.Log(err)
				return &pb.Proof{}
			}
			sent := resp.(*pb.SendCodeResponse)
			return &pb.Proof{Challenge: sent.Challenge, Answer: strings.TrimPrefix(<-callLog, sent.Caller)}
		})
	})
}

func TestClaims_HomeRegion(t *testing.T) {
	t.Parallel()
	claimstest.Prove(t, func(t *testing.T, profile, fault string) error {
		fx := newClaimFixture(t, profile, fault, "sign_in.regions")
		config, europe := twoRegions(t)
		if prefix, ok := strings.CutPrefix(fault, "regions.eu.prefixes="); ok {
			config.Regions["eu"] = Region{URL: europe.URL, Prefixes: []string{prefix}}
		}
		fx.configure(config)
		_, err := fx.app().try(&pb.SendCodeRequest{To: dutchNumber})
		if err == nil || !strings.HasSuffix(err.Error(), "sign up at "+europe.URL) {
			return fmt.Errorf("SendCode = %v, want the European server", err) //nolint:errorlint // err may be nil.
		}
		if len(fx.calls) > 0 || len(fx.Mailbox.Codes()) > 0 {
			return fmt.Errorf("the server called %v, and sent %v", fx.calls, fx.Mailbox.Codes())
		}
		return nil
	})
}
