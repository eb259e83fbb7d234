package signin

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const dutchNumber, otherDutchNumber, americanNumber = "+31612345678", "+31612345679", "+12025550123"

// fakeRegion is the server of another region.
type fakeRegion struct {
	*httptest.Server
	probes atomic.Int32
	down   atomic.Bool
}

// twoRegions returns the settings of an American server that sends Dutch numbers to a European one.
func twoRegions(t *testing.T) (Config, *fakeRegion) {
	europe := &fakeRegion{}
	europe.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		europe.probes.Add(1)
		if europe.down.Load() {
			w.WriteHeader(http.StatusBadGateway)
		}
	}))
	t.Cleanup(europe.Close)
	return Config{HomeRegion: "us", DefaultRegion: "us", Regions: map[string]Region{
		"us": {URL: page, Prefixes: []string{"+1"}},
		"eu": {Title: "Europe", URL: europe.URL, Prefixes: []string{"+31"}},
	}}, europe
}

// wantReason checks the reason of a request's error. An empty reason expects success.
func (a *app) wantReason(req proto.Message, want string) {
	a.t.Helper()
	got := ""
	if _, err := a.try(req); err != nil {
		got = entity.Public(err).Reason
	}
	if got != want {
		a.t.Errorf("%v fails with %q, want %q", req, got, want)
	}
}

// codeForExisting is like code, but sets existing_account.
func (a *app) codeForExisting(to string) *pb.Proof {
	a.t.Helper()
	sent := a.do(&pb.SendCodeRequest{To: to, ExistingAccount: true}).(*pb.SendCodeResponse)
	return &pb.Proof{Challenge: sent.Challenge, Answer: a.Service.tenants.Of(a.Tenants.Get(1)).codeOf(sent.Challenge)}
}

// codeOf returns the code of a challenge, even if it was never sent.
func (t *tenant) codeOf(challenge string) string {
	return (&request{tenant: t}).code(t.tickets.open(challenge))
}

func TestRegions_RouteNumbersByLongestPrefix(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	config, _ := twoRegions(t)
	config.DefaultRegion = ""
	config.Regions["us"] = Region{URL: page, Prefixes: []string{"+1", "+3162"}}
	fx.configure(config)
	for to, want := range map[string]string{dutchNumber: "wrong_region", "+31622345678": "", americanNumber: "", annNumber: "no_region", annMail: ""} {
		fx.app().wantReason(&pb.SendCodeRequest{To: to}, want)
	}
	fx.app().signIn("+12025550124")
	config.DefaultRegion = "eu"
	fx.configure(config)
	fx.app().wantReason(&pb.SendCodeRequest{To: annNumber}, "wrong_region")
}

func TestRegions_ExistingAccountsSignInWithoutBeingRevealed(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(dutchNumber)
	config, _ := twoRegions(t)
	fx.configure(config)
	fx.advance(day)
	for _, to := range []string{dutchNumber, otherDutchNumber} {
		fx.app().wantReason(&pb.SendCodeRequest{To: to}, "wrong_region")
		before := len(fx.Mailbox.Codes())
		sent := fx.app().do(&pb.SendCodeRequest{To: to, ExistingAccount: true}).(*pb.SendCodeResponse)
		if delivered := len(fx.Mailbox.Codes()) > before; !sent.ExistingAccountsOnly || delivered != (to == dutchNumber) {
			t.Errorf("%s: existing_accounts_only = %v, delivered = %v", to, sent.ExistingAccountsOnly, delivered)
		}
	}
	fx.advance(day)
	laptop := fx.app()
	if got := laptop.finish(with(laptop.codeForExisting(dutchNumber))).GetTokens().GetUserId(); got != ann.tokens.UserId {
		t.Errorf("signed in as %q, want %q", got, ann.tokens.UserId)
	}
	guesser := fx.app()
	guesser.wantReason(with(guesser.codeForExisting(otherDutchNumber)), "wrong_region")
}

func TestRegions_RouteOtherSignUpsByCountry(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "password_sign_up", true)
	config, europe := twoRegions(t)
	config.NetworkMaps = []string{mapFile(t, city("Delft", "NL", 52, 4), city("Boston", "US", 42, -71), city("Lima", "PE", -12, -77))}
	config.DefaultRegion = ""
	config.Regions = map[string]Region{"us": {URL: page, Countries: []string{"US"}}, "eu": {URL: europe.URL, Countries: []string{"NL"}}}
	var err error
	fx.tenant.GeoIP, err = ReadGeoIP(config.NetworkMaps)
	must(t, err)
	fx.configure(config)
	for network, want := range []string{"wrong_region", "", "no_region", ""} {
		name := "visitor" + strings.Repeat("x", network)
		a := fx.stranger(network)
		a.wantReason(&pb.FinishSignInRequest{SignUp: true, RequestId: "1", Proof: &pb.Proof{Name: name, Answer: password}}, want)
		a.wantReason(&pb.SendCodeRequest{To: name + "@example.com"}, want)
		a.wantReason(with(a.codeForExisting(name+"@example.org")), want)
	}
	fx.advance(day)
	traveler := fx.stranger(0)
	traveler.wantReason(with(traveler.codeForExisting("visitorx@example.org")), "")
}

func TestRegions_ReportServerThatIsDown(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	config, europe := twoRegions(t)
	fx.configure(config)
	europe.down.Store(true)
	for range 3 {
		fx.app().wantReason(&pb.SendCodeRequest{To: dutchNumber}, "region_unavailable")
	}
	if got := europe.probes.Load(); got != 1 {
		t.Errorf("%d probes, want 1", got)
	}
	europe.down.Store(false)
	fx.advance(probeTTL)
	fx.app().wantReason(&pb.SendCodeRequest{To: dutchNumber}, "wrong_region")
}

func TestRegions_RejectInvalidSettings(t *testing.T) {
	t.Parallel()
	err := Config{DefaultRegion: "asia", Regions: map[string]Region{
		"eu": {URL: "http://eu.example", Prefixes: []string{"31", "+1"}, Countries: []string{"nl"}},
		"us": {URL: page, Prefixes: []string{"+1"}},
	}}.Validate()
	for _, want := range []string{"home_region", "default_region", "eu.url", "eu.prefixes", "two-letter", "network_maps", `only region with "+1"`} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Validate = %v, want an error with %q", err, want)
		}
	}
}
