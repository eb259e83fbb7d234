package signin

import (
	"cmp"
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// team is a fixture on an invited server, with the provider "corp". Like many providers, it has a user's details only at
// its UserInfo endpoint, and accepts each refresh token once.
type team struct {
	*fixture
	corp Provider
	key  *rsa.PrivateKey
	due  []entity.Ref // users whose check is due

	state     sync.Mutex          // guards the fields below
	people    map[string]claimSet // by subject
	grants    map[string]string   // the subject of each valid refresh token
	failing   string              // the prefix of the paths that fail
	noRefresh bool                // issue no refresh tokens
}

// newTeam admits the domain example.org, unless change says otherwise.
func newTeam(t *testing.T, change func(*Provider)) *team {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	tm := &team{fixture: newFixture(t, "code_resend_delay", time.Duration(0)), key: key, people: map[string]claimSet{}, grants: map[string]string{}}
	server := httptest.NewServer(tm)
	t.Cleanup(server.Close)
	tm.corp = Provider{Title: "Corp", Issuer: server.URL, ClientID: "kith", AllowedDomains: []string{"Example.org"}}
	tm.server.OnEvent = func(e *entity.Event) {
		if tm.Registry.Consumer(ProviderCheckerName).Consumes(e.JournalEntry()) {
			tm.due = append(tm.due, e.Ref)
		}
	}
	tm.change(change)
	return tm
}

func (tm *team) change(change func(*Provider)) {
	if change != nil {
		change(&tm.corp)
	}
	tm.configure(Config{Providers: map[string]Provider{"corp": tm.corp}})
}

func (tm *team) requireInvitations() {
	policy.KeyOf("sign_up").Set(tm.tenant.Policy, "invited")
	tm.server.SetPolicy(*tm.tenant.Policy)
}

func (tm *team) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	tm.state.Lock()
	defer tm.state.Unlock()
	w.Header().Set("Content-Type", "application/json")
	switch {
	case tm.failing != "" && strings.HasPrefix(r.URL.Path, tm.failing):
		w.WriteHeader(http.StatusBadGateway)
	case r.URL.Path == "/keys":
		(&oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: tm.key.Public(), KeyID: "1", Algorithm: oidc.RS256}}}).ServeHTTP(w, r)
	case r.URL.Path == "/token":
		tm.serveToken(w, r)
	case r.URL.Path == "/me":
		must(tm.t, json.NewEncoder(w).Encode(tm.people[strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")]))
	default:
		document := `{"issuer":"SELF","authorization_endpoint":"SELF/auth","token_endpoint":"SELF/token","jwks_uri":"SELF/keys",
			"userinfo_endpoint":"SELF/me","scopes_supported":["openid","offline_access"]}`
		fmt.Fprint(w, strings.ReplaceAll(document, "SELF", "http://"+r.Host))
	}
}

// serveToken treats an authorization code as a subject and a nonce.
func (tm *team) serveToken(w http.ResponseWriter, r *http.Request) {
	subject, nonce, _ := strings.Cut(r.FormValue("code"), " ")
	subject = cmp.Or(subject, tm.grants[r.FormValue("refresh_token")])
	delete(tm.grants, r.FormValue("refresh_token"))
	if tm.people[subject] == nil {
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprint(w, `{"error":"invalid_grant"}`)
		return
	}
	refresh := ""
	if !tm.noRefresh {
		refresh = "refresh-" + rand.Text()
		tm.grants[refresh] = subject
	}
	id := fmt.Sprintf(`{"iss":"http://%s","aud":"kith","sub":%q,"nonce":%q,"exp":%d}`, r.Host, subject, nonce, tm.Now().Add(time.Hour).Unix())
	fmt.Fprintf(w, `{"access_token":%q,"refresh_token":%q,"id_token":%q}`, subject, refresh, oidctest.SignIDToken(tm.key, "1", oidc.RS256, id))
}

// hire adds or replaces a person at the provider. except overrides the default claims, and nil omits one.
func (tm *team) hire(subject string, except claimSet) {
	tm.state.Lock()
	defer tm.state.Unlock()
	tm.people[subject] = claimSet{"sub": subject, "email": subject + "@example.org", "email_verified": true}
	maps.Copy(tm.people[subject], except)
	maps.DeleteFunc(tm.people[subject], func(_ string, value any) bool { return value == nil })
}

func (tm *team) dismiss(subject string) {
	tm.state.Lock()
	defer tm.state.Unlock()
	delete(tm.people, subject)
}

func (tm *team) fail(prefix string) {
	tm.state.Lock()
	defer tm.state.Unlock()
	tm.failing = prefix
}

// pass advances the clock, and runs the checks that become due.
func (tm *team) pass(d time.Duration) {
	const step = 10 * time.Minute
	for ; d > 0; d -= step {
		tm.advance(min(d, step))
		for _, user := range tm.due {
			must(tm.t, tm.recheck(tm.t.Context(), tm.fixture, user))
		}
		tm.due = nil
	}
}

// enter signs a person in on a new device.
func (tm *team) enter(subject string) *app {
	tm.t.Helper()
	a := tm.app()
	a.finish(with(a.returnsAs(subject)))
	return a
}

func (a *app) authQuery() (challenge string, query url.Values) {
	a.t.Helper()
	sent := a.do(&pb.UseProviderRequest{Provider: "corp"}).(*pb.UseProviderResponse)
	to, err := url.Parse(sent.Url)
	must(a.t, err)
	return sent.Challenge, to.Query()
}

func (a *app) returnsAs(subject string) *pb.Proof {
	a.t.Helper()
	challenge, query := a.authQuery()
	return &pb.Proof{Challenge: challenge, Answer: page + "/?" + url.Values{"state": query["state"], "code": {subject + " " + query.Get("nonce")}}.Encode()}
}

// hasAccess checks whether the app can refresh its tokens and use them.
func (a *app) hasAccess(want bool) {
	a.t.Helper()
	resp, err := a.try(&pb.RefreshRequest{RequestId: rand.Text(), RefreshToken: a.tokens.RefreshToken})
	if want {
		must(a.t, err)
		a.tokens = resp.(*pb.RefreshResponse).Tokens
		a.list()
		return
	}
	if err == nil || entity.Public(err).Reason != "sign_in_required" || entity.Public(err).Params["cause"] != "session_age" {
		a.t.Fatalf("Refresh = %v, want sign_in_required because of the session's age", err)
	}
	a.wantReason(&pb.ListDevicesRequest{}, "session_age_reached")
}

func (a *app) hasRoles(want string) {
	a.t.Helper()
	resp := a.do(&pb.StaffRolesRequest{}).(*pb.StaffRolesResponse)
	got := fmt.Sprint(resp.Roles)
	if resp.SecondFactorRequired {
		got = "second factor required"
	}
	if got != want {
		a.t.Errorf("roles = %s, want %s", got, want)
	}
}

func TestTeam_RulesReplaceInvitation(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, func(p *Provider) { p.RequiredClaims = []string{"groups=chat", "groups=board", "realm.active=true"} })
	tm.requireInvitations()
	member := claimSet{"groups": []string{"sales", "board"}, "realm": claimSet{"active": true}}
	for i, c := range []struct {
		claim string
		value any
		want  string
	}{
		{"email", "Ann@EXAMPLE.org", ""},
		{"groups", "chat", ""},
		{"email_verified", "true", ""},
		{"email", "eve@example.com", "provider_account_not_allowed"},
		{"email", "eve@badexample.org", "provider_account_not_allowed"},
		{"email", "eve@sub.example.org", "provider_account_not_allowed"},
		{"groups", []string{"chatter"}, "provider_account_not_allowed"},
		{"realm", nil, "provider_account_not_allowed"},
		{"email", nil, "provider_email_unverified"},
		{"email_verified", false, "provider_email_unverified"},
		{"email_verified", nil, "provider_email_unverified"},
	} {
		all := maps.Clone(member)
		all[c.claim] = c.value
		subject := fmt.Sprint("person", i)
		tm.hire(subject, all)
		a := tm.stranger(i)
		proof := a.returnsAs(subject)
		tm.calls = nil
		a.wantReason(with(proof), c.want)
		if c.want != "" && len(tm.calls) > 0 {
			t.Errorf("%s=%v: the refused sign-in called %v", c.claim, c.value, tm.calls)
		}
	}
	a := tm.app()
	tm.hire("person0", nil) // She has an account, but has left the groups.
	a.wantReason(with(a.returnsAs("person0")), "provider_account_not_allowed")

	tm.change(func(p *Provider) { *p = Provider{Issuer: p.Issuer, ClientID: p.ClientID, MaxSessionAge: time.Hour} })
	tm.hire("bob", nil)
	a.wantReason(with(a.returnsAs("bob")), "invitation_required")
}

func TestClaimSet_VerifiedEmail(t *testing.T) {
	t.Parallel()
	const entra = "https://login.microsoftonline.com/common/v2.0"
	for _, c := range []struct {
		issuer string
		claims claimSet
		want   bool
	}{
		{googleIssuer, claimSet{"email": annMail, "email_verified": true, "hd": "example.org"}, true},
		{googleIssuer, claimSet{"email": annMail, "email_verified": true}, false},
		{googleIssuer, claimSet{"email": annMail, "hd": "example.org"}, false},
		{googleIssuer, claimSet{"email": "ann@gmail.com", "email_verified": true}, true},
		{entra, claimSet{"email": annMail}, false},
		{entra, claimSet{"email": annMail, "xms_edov": true}, true},
		{entra, claimSet{"email": annMail, "xms_edov": "1"}, true},
		{entra, claimSet{"email": annMail, "xms_edov": false}, false},
		{entra, claimSet{"preferred_username": annMail, "xms_edov": true}, false},
	} {
		if _, got := c.claims.email(c.issuer); got != c.want {
			t.Errorf("%s, %v: verified = %v, want %v", c.issuer, c.claims, got, c.want)
		}
	}
}

func TestTeam_RequestsOnlyNeededScopes(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, nil)
	for want, change := range map[string]func(*Provider){
		"openid;": func(*Provider) {},
		"openid email profile groups offline_access;consent": func(p *Provider) { p.Scopes = []string{"groups"} },
		"openid email profile;":                              func(p *Provider) { p.MaxSessionAge = policy.Unlimited },
	} {
		tm.corp = Provider{Issuer: tm.corp.Issuer, ClientID: "kith"}
		tm.change(change)
		if _, query := tm.app().authQuery(); query.Get("scope")+";"+query.Get("prompt") != want {
			t.Errorf("the request has %v, want %q", query, want)
		}
	}
}

func TestTeam_LinksByVerifiedEmail(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, func(p *Provider) {
		p.AllowedDomains = nil
		p.RequiredClaims = []string{"email=" + annMail}
	})
	ann := tm.app().signIn(annMail).locks()
	laptop := tm.app()
	tm.hire("ann", claimSet{"email_verified": false})
	laptop.wantReason(with(laptop.returnsAs("ann")), "provider_email_unverified")

	tm.hire("ann", nil)
	second := laptop.second(laptop.returnsAs("ann"), &pb.Proof{Answer: password})
	ann.signsInWith("MAIL a…@example.org", "SECOND_PASSWORD ")
	laptop.finish(second)
	laptop.inside(ann, true)
	ann.signsInWith("MAIL a…@example.org", "PROVIDER Corp", "SECOND_PASSWORD ")

	tm.hire("successor", claimSet{"email": annMail})
	laptop.wantReason(with(laptop.returnsAs("successor")), "provider_email_in_use")
}

func TestTeam_LinksOnlyWithRules(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, func(p *Provider) {
		p.AllowedDomains = nil
		p.MaxSessionAge = time.Hour
	})
	tm.hire("ann", nil)
	ann := tm.app().signIn(annMail)
	tm.enter("ann").inside(ann, false)
}

func TestTeam_ImportsMissingName(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, nil)
	wantName := func(subject string, claims claimSet, want string) *app {
		t.Helper()
		tm.hire(subject, claims)
		a := tm.enter(subject)
		var profile *pb.Profile
		tm.server.WithView(entity.UserCaller(1, a.tokens.UserId, "phone"), func(v *entity.View) { profile = user.Profiles.Edit(v) })
		if got := profile.FirstName + "|" + profile.LastName; got != want {
			t.Errorf("the name of %s is %q, want %q", subject, got, want)
		}
		return a
	}
	wantName("bob", claimSet{"name": "Bob Ray"}, "Bob Ray|")
	wantName("eve", claimSet{"name": "Support ✅"}, "|")
	ann := wantName("ann", claimSet{"given_name": "Ann", "family_name": "Lee", "name": "Lee, Ann"}, "Ann|Lee")
	ann.do(&pb.ChangeProfileRequest{FirstName: new("Annie")})
	wantName("ann", claimSet{"given_name": "Ann"}, "Annie|Lee")

	policy.KeyOf("users_change_profiles").Set(tm.tenant.Policy, false)
	tm.server.SetPolicy(*tm.tenant.Policy)
	wantName("cat", claimSet{"given_name": "Cat", "family_name": "Roy"}, "Cat|Roy")
	wantName("dan", claimSet{"name": "Support ✅"}, "|")
	wantName("ann", claimSet{"given_name": "Ann"}, "Annie|Lee")
}

func TestTeam_RolesFollowClaims(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, func(p *Provider) {
		p.Roles = ProviderRoles{Admin: []string{"groups=it"}, Moderator: []string{"groups=it", "groups=hr"}, Support: []string{"groups=it"}}
	})
	tm.hire("ann", claimSet{"groups": []string{"it"}, "amr": []string{"pwd"}})
	weak := tm.enter("ann")
	weak.hasRoles("second factor required")
	tm.hire("ann", claimSet{"groups": []string{"it"}, "amr": []string{"pwd", "mfa"}})
	ann := tm.enter("ann")
	ann.hasAccess(true)
	ann.hasRoles("[SUPPORT MODERATOR ADMIN]")
	weak.hasRoles("second factor required")
	ann.links().hasRoles("[]")

	byHand := &pb.ChangeStaffRolesRequest{UserId: ann.tokens.UserId, Add: []pb.StaffMember_Role{pb.StaffMember_AUDITOR, pb.StaffMember_SUPPORT}}
	_, err := call[*pb.StaffRolesResponse](&request{Service: tm.Service, ctx: t.Context()}, entity.Caller{Tenant: 1}, byHand)
	must(t, err)
	tm.hire("ann", claimSet{"groups": []string{"hr"}})
	tm.enter("ann")
	ann.hasRoles("[SUPPORT MODERATOR AUDITOR]")
	tm.hire("ann", nil)
	tm.pass(7 * time.Hour)
	ann.hasRoles("[SUPPORT AUDITOR]")

	log := fmt.Sprint(ann.do(&pb.ListAuditRequest{}))
	for _, want := range []string{"support, moderator, admin (claims of Corp)", "support, auditor (claims of Corp)", "SYSTEM"} {
		if !strings.Contains(log, want) {
			t.Errorf("the audit log lacks %q: %s", want, log)
		}
	}
}

func TestTeam_SecondFactorClaimsReplaceDefault(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, func(p *Provider) {
		p.Roles.Admin = []string{"sub=ann"}
		p.SecondFactorClaims = []string{"acr=gold"}
	})
	tm.hire("ann", claimSet{"amr": []string{"mfa"}})
	tm.enter("ann").hasRoles("second factor required")
	tm.hire("ann", claimSet{"acr": "gold"})
	tm.enter("ann").hasRoles("[ADMIN]")
}

func TestSessionAge_EndsEveryWayIn(t *testing.T) {
	t.Parallel()
	for name, remove := range map[string]func(*team){
		"deleted":    func(tm *team) { tm.dismiss("ann") },
		"new domain": func(tm *team) { tm.hire("ann", claimSet{"email": "ann@example.com"}) },
	} {
		t.Run(name, func(t *testing.T) {
			tm := newTeam(t, nil)
			private := fakeProvider(t)
			private.MaxSessionAge = day
			tm.configure(Config{Providers: map[string]Provider{"corp": tm.corp, "private": private}})
			tm.hire("ann", nil)
			ann := tm.enter("ann").adds(newMail)
			ann.do(&pb.SetPasswordRequest{Password: password})
			key, add := ann.makes(page)
			ann.do(add)
			ann.do(&pb.AddCredentialRequest{Proof: ann.returns("private", nil)})
			ann.wantReason(&pb.RemoveCredentialRequest{Id: 1}, "provider_not_removable")
			phone := ann.links()
			tm.pass(3 * day)
			ann.hasAccess(true)
			phone.hasAccess(true)

			remove(tm)
			deadline := tm.Now().Add(day)
			tm.pass(17 * time.Hour)
			tm.app().signIn(newMail).hasAccess(true)
			tm.pass(deadline.Sub(tm.Now()))
			ann.hasAccess(false)
			phone.hasAccess(false)
			for _, proof := range []*pb.Proof{ann.code(newMail), ann.signs(key), ann.returns("private", nil), {Name: newMail, Answer: password}} {
				ann.wantReason(with(proof), "provider_sign_in_required")
			}

			tm.hire("ann", nil)
			tm.enter("ann").inside(ann, true)
			phone.hasAccess(true)
			if strings.Contains(string(tm.heard)+tm.logged.String(), "refresh-") {
				t.Error("an entity or the log got the provider's token")
			}
		})
	}
}

// Connections close when their token expires, which is token_leeway after its "exp".
func TestSessionAge_LimitsAccessTokens(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, func(p *Provider) { p.MaxSessionAge = 10 * time.Minute })
	tm.noRefresh = true
	tm.hire("ann", nil)
	deadline := tm.Now().Add(10 * time.Minute).Add(-entity.TokenLeeway.Of(tm.tenant.Policy)).Unix()
	ann := tm.enter("ann")
	for range 2 {
		if got := ann.claims().Expires; got != deadline {
			t.Errorf("the token expires at %d, want %d", got, deadline)
		}
		tm.pass(4 * time.Minute)
		ann.hasAccess(true)
	}
	tm.pass(2 * time.Minute)
	ann.hasAccess(false)
}

func TestSessionAge_OutlastsOutage(t *testing.T) {
	t.Parallel()
	for _, failing := range []string{"/", "/me"} { // The second fails after the provider has replaced the refresh token.
		tm := newTeam(t, nil)
		tm.hire("ann", nil)
		tm.hire("bob", nil)
		ann := tm.enter("ann")
		tm.pass(5 * time.Hour)
		bob := tm.enter("bob")
		tm.fail(failing)
		tm.pass(18 * time.Hour)
		ann.hasAccess(true)
		tm.pass(2 * time.Hour)
		ann.hasAccess(false)
		bob.hasAccess(true)
		if got := strings.Count(tm.logged.String(), "did not confirm"); got != 1 {
			t.Errorf("the outage was logged %d times, want once", got)
		}
		tm.fail("")
		tm.pass(5 * time.Hour)
		ann.hasAccess(true)
		bob.hasAccess(true)
	}
}

func TestTeam_ReportsOutageBeforeRedirect(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, nil)
	tm.hire("ann", nil)
	ann := tm.enter("ann")
	proof := ann.returnsAs("ann")
	tm.fail("/")
	ann.wantReason(&pb.UseProviderRequest{Provider: "corp"}, "sign_in_service_unavailable")
	ann.wantReason(with(proof), "sign_in_service_unavailable")
}

func TestSessionAge_FollowsConfiguration(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, func(p *Provider) { p.AllowedDomains = nil })
	tm.hire("ann", nil)
	ann := tm.enter("ann")
	guest := tm.app().signIn(newMail)
	tm.pass(2 * day)
	tm.change(func(p *Provider) { p.AllowedDomains = []string{"example.org"} })
	ann.hasAccess(true)
	guest.hasAccess(true)
	tm.pass(day)
	ann.hasAccess(false)
	guest.hasAccess(true)

	tm.configure(Config{Providers: map[string]Provider{"next": {Issuer: "https://id.example", ClientID: "kith", MaxSessionAge: day}}})
	ann.hasAccess(false)
	tm.configure(Config{})
	ann.hasAccess(true)
}

func TestSessionAge_ServerKeyReleasesAccount(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, nil)
	tm.hire("ann", nil)
	ann := tm.enter("ann").adds(newMail)
	tm.dismiss("ann")
	tm.pass(day)
	key := entity.KeyCaller(1, "shop", ann.tokens.UserId)
	_, err := call[*pb.RemoveCredentialResponse](&request{Service: tm.Service, ctx: t.Context()}, key, &pb.RemoveCredentialRequest{Id: 1})
	must(t, err)
	ann.hasAccess(true)
}

func TestSessionAge_EndsInviteLinks(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, nil)
	tm.requireInvitations()
	tm.hire("ann", nil)
	link := tm.enter("ann").personalLink()
	tm.dismiss("ann")
	guest := tm.app()
	guest.finish(guest.byCode(newMail, link))
	tm.pass(day)
	policy.KeyOf("password_sign_up").Set(tm.tenant.Policy, true)
	tm.app().wantReason(byName("ann_again", link), "invitation_invalid")
}

func TestSessionAge_StopsBots(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, nil)
	policy.KeyOf("bots").Set(tm.tenant.Policy, true)
	tm.server.SetPolicy(*tm.tenant.Policy)
	tm.hire("ann", nil)
	ann := tm.enter("ann")
	owner := entity.UserCaller(1, ann.tokens.UserId, ann.claims().Device)
	tm.callAs(owner, &pb.RegisterBotRequest{OwnerId: owner.User, Username: "notes_bot", Settings: &pb.BotSettings{Name: "Notes"}})
	isActive := func() bool {
		return tm.asOperator(&pb.LoadBotRequest{Bot: entity.UserNumber(1, "bot~notes_bot")}).(*pb.LoadBotResponse).Active
	}
	tm.dismiss("ann")
	before := isActive()
	tm.pass(day)
	if after := isActive(); !before || after {
		t.Errorf("the bot is active: %v within the age, and %v after it", before, after)
	}
}

func TestSessionAge_SurvivesAccountRecovery(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, nil)
	tm.hire("ann", nil)
	ann := tm.app().signIn(annMail)
	tm.enter("ann").inside(ann, true)
	ann.takesBack(annMail).signsInWith("MAIL a…@example.org")
	tm.pass(day)
	ann.hasAccess(false)

	owner := entity.UserCaller(1, ann.tokens.UserId, "console")
	tm.callAs(owner, &pb.ResetAccessRequest{Link: 1})
	tm.server.WithView(owner, func(v *entity.View) {
		if user.ProviderSession(v) != nil {
			t.Error("the reset has left the account bound to a provider that it cannot use")
		}
	})
}

func TestConfig_RejectsBadTeamSettings(t *testing.T) {
	t.Parallel()
	err := Config{Providers: map[string]Provider{"corp": {
		Issuer:             "https://id.example",
		ClientID:           "kith",
		AllowedDomains:     []string{"@example.org", "*.example.org"},
		RequiredClaims:     []string{"groups"},
		SecondFactorClaims: []string{"amr="},
		Scopes:             []string{"a b"},
		MaxSessionAge:      time.Second,
		Roles:              ProviderRoles{Admin: []string{"groups = it"}},
	}}}.Validate()
	var got []string
	for line := range strings.Lines(fmt.Sprint(err)) {
		got = append(got, strings.TrimPrefix(strings.Fields(line)[0], "providers.corp."))
	}
	want := []string{"allowed_domains", "allowed_domains", "required_claims", "second_factor_claims", "roles.admin", "scopes", "max_session_age"}
	if !slices.Equal(got, want) {
		t.Errorf("Validate = %v, want errors for %v", err, want)
	}
}
