package signin

import (
	"crypto/sha1"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/alexedwards/argon2id"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
)

func TestPassword_CreatesAccount(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "password_sign_up", true)
	ann := fx.app()
	eve := fx.stranger(1)
	ann.refused(signUp(&pb.Proof{Name: "gardener", Answer: "short"}), entity.Invalid)
	ann.finish(signUp(&pb.Proof{Name: "gardener", Answer: "caf\u00e9 au lait"}))
	eve.refused(signUp(&pb.Proof{Name: "Gardener", Answer: password}), entity.Conflict)
	right := &pb.Proof{Name: "@GARDENER", Answer: "cafe\u0301 au lait"}
	for range 9 {
		eve.refused(with(wrong(right)), entity.Denied)
	}
	eve.refused(with(right), entity.Exhausted)
	before := *ann
	ann.finish(with(right))
	ann.inside(&before, true)
	ann.do(&pb.SetPasswordRequest{Password: password})
	ann.refused(with(right), entity.Denied)
}

func TestPassword_RejectsBreached(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	hash := fmt.Sprintf("%X", sha1.Sum([]byte(password)))
	list := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/range/"+hash[:5] {
			fmt.Fprintln(w, hash[5:]+":17")
		}
	}))
	fx.configure(Config{BreachedPasswords: list.URL + "/range/"})
	ann := fx.app().signIn(annMail)
	ann.refused(&pb.SetPasswordRequest{Password: password}, entity.Invalid)
	ann.do(&pb.SetPasswordRequest{Password: password + "s"})
	list.Close()
	ann.do(&pb.SetPasswordRequest{Password: password})
	if strings.Contains(fx.logged.String(), hash[:5]) {
		t.Errorf("the log says %s", &fx.logged)
	}
}

func TestSecondPassword_RequiredAndRecoverable(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annMail)
	laptop := fx.app()
	ann.do(&pb.SetPasswordRequest{Password: "the first one"})
	ann.refused(&pb.SetPasswordRequest{Password: password, Second: true, Hint: "Correct Horse"}, entity.Invalid)
	ann.do(&pb.SetPasswordRequest{Password: password, Second: true})
	ann.refused(&pb.AddCredentialRequest{Proof: ann.code(annMail), Recovery: true}, entity.Conflict)
	ann.do(&pb.AddCredentialRequest{Proof: ann.code("spare@example.org"), Recovery: true})
	fx.app().signIn("spare@example.org").inside(ann, false)

	first := &pb.Proof{Name: annMail, Answer: "the first one"}
	for _, other := range []*pb.Proof{first, laptop.code(annMail), laptop.code("eve@example.org"), nil} {
		laptop.refused(laptop.second(first, other), entity.Denied)
	}
	laptop.finish(laptop.second(first, &pb.Proof{Answer: password}))
	laptop.inside(ann, true)
	laptop.finish(laptop.second(first, laptop.code("spare@example.org")))
	if left := ann.list().Credentials; len(left) != 2 {
		t.Errorf("after a recovery the other device sees %v, want the address and the first password", left)
	}
}

func TestSecondPassword_ResetWaitsWeekAndCanBeCanceled(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annMail)
	laptop := fx.app()
	ann.do(&pb.SetPasswordRequest{Password: password, Second: true})
	for _, stopped := range []bool{true, false} {
		laptop.do(&pb.ResetSignInRequest{Ticket: laptop.second(laptop.code(annMail), nil).Ticket})
		fx.advance(7*day - time.Hour)
		laptop.signIn(annMail).inside(ann, false)
		if ann.list().ResetAt == 0 {
			t.Error("the other device does not see the reset")
		}
		ann.do(&pb.SetResetRequest{Wanted: !stopped})
		fx.advance(time.Hour)
		laptop.signIn(annMail).inside(ann, !stopped)
	}
}

func TestSignUp_IsIdempotent(t *testing.T) {
	t.Parallel()
	ann := newFixture(t, "password_sign_up", true).app()
	first := ann.finish(signUp(gardener)).GetTokens()
	if !ann.finish(signUp(gardener)).Created {
		t.Error("the second reply does not say that the account is new")
	}
	next := ann.do(&pb.RefreshRequest{RequestId: "2", RefreshToken: first.RefreshToken}).(*pb.RefreshResponse).Tokens
	ann.refused(signUp(gardener), entity.Expired)
	ann.do(&pb.RefreshRequest{RequestId: "3", RefreshToken: next.RefreshToken})
}

func TestSignUp_InterruptedLeavesCompleteAccount(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "password_sign_up", true)
	fx.stops = "Logins.SignInDevice"
	fx.app().refused(signUp(gardener), entity.Unknown)
	fx.stranger(1).refused(signUp(&pb.Proof{Name: "gardener", Answer: "any other one"}), entity.Conflict)
	ann := fx.app()
	ann.finish(with(gardener))
	ann.do(&pb.DeleteAccountRequest{UserId: ann.tokens.UserId})

	fx.stops = "Logins.SignInDevice"
	fx.app().refused(signUp(gardener), entity.Unknown)
	// The sign-up is never retried, so the account is deleted like any idle account, after three warnings.
	for _, days := range []time.Duration{153, 23, 6, 1} {
		fx.advance(days * day)
	}
	if !fx.app().finish(signUp(&pb.Proof{Name: "gardener", Answer: "any other one"})).Created {
		t.Error("the account is not new")
	}
}

func TestPassword_HashNeedsTenantPepper(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annMail)
	ann.do(&pb.SetPasswordRequest{Password: password})
	in := func(n entity.Tenant) *request {
		return &request{Service: fx.Service, ctx: t.Context(), tenant: &tenant{Tenant: &Tenant{Number: n}}, device: "phone"}
	}
	at, err := in(1).loadAccount(ann.tokens.UserId)
	must(t, err)
	hash := pb.FindCredential(at.Credentials, pb.Credential_PASSWORD, "").Verifier
	for i, tried := range []string{in(1).peppered(password), in(2).peppered(password), password} {
		if got, err := argon2id.ComparePasswordAndHash(tried, hash); got != (i == 0) || err != nil {
			t.Errorf("try %d matches: %v (%v), want only the first", i, got, err)
		}
	}
}

func TestPassword_FreeUsernameIsNotANumber(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "password_sign_up", true, "relaxed_usernames", true)
	ann, laptop := fx.app(), fx.app()
	ann.refused(signUp(&pb.Proof{Name: "13800138000", Answer: password}), entity.Invalid)
	ann.finish(signUp(&pb.Proof{Name: "1.Ann-B", Answer: password}))
	laptop.finish(with(&pb.Proof{Name: "1.ANN-b", Answer: password}))
	laptop.inside(ann, true)
}

func TestPassword_FloodingNetworksShareOnePlace(t *testing.T) {
	t.Parallel()
	pool := newHashPool(nil)
	partyOf := func(network byte) limiter.Party {
		from := &httpapi.RequestInfo{From: netip.AddrFrom4([4]byte{198, network, 0, 1})}
		rq := &request{Service: &Service{hashPool: pool}, tenant: &tenant{Tenant: &Tenant{Number: 1}}, RequestInfo: from}
		return rq.hashingParty("")
	}
	for range usualTries.Burst {
		if partyOf(1) == partyOf(2) {
			t.Fatal("two networks share a place before they have used up their tries")
		}
	}
	first := partyOf(1)
	second := partyOf(2)
	innocent := partyOf(3)
	if first != second || first == innocent {
		t.Errorf("the flooding networks are %v and %v, and another is %v; want only the first two to be equal", first, second, innocent)
	}
}

func TestPassword_RejectsWeak(t *testing.T) {
	t.Parallel()
	ann := newFixture(t, "password_sign_up", true).app()
	ann.refused(signUp(&pb.Proof{Name: "ann_of_the_garden", Answer: "Ann_of_the_garden"}), entity.Invalid)
	ann.finish(signUp(&pb.Proof{Name: "ann_of_the_garden", Answer: password}))
	for _, guess := range []string{
		"Ann_of_the_garden", "@ann_of_the_garden ", "ａnn_of_the_garden", "12345678", "Password1", "qwertyuiop",
		"ababababab", "１２３４５６７８", "987654321", "0123456789", "abcdefgh", "12341234", "Jennifer", "chocolate",
		"drowssap", "йцукенгшщз",
	} {
		ann.refused(&pb.SetPasswordRequest{Password: guess}, entity.Invalid)
	}
}
