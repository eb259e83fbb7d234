package signin

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"net/netip"
	"reflect"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/phonenumber"
)

func TestAbuse_StoreHasNoUsableSecrets(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annMail)
	ann.do(&pb.SetPasswordRequest{Password: password})
	ann.do(&pb.AddCredentialRequest{Proof: ann.code(annNumber)})
	open := ann.code(annMail)
	ann.refused(with(wrong(open)), entity.Denied)
	secrets := []string{open.Answer, annMail, annNumber[1:], password, ann.tokens.RefreshToken, ann.is.Secret}
	for _, secret := range secrets {
		if regexp.MustCompile(`\b` + regexp.QuoteMeta(secret) + `\b`).Match(slices.Concat(fx.heard, fx.logged.Bytes())) {
			t.Errorf("an entity or the log was told %s", secret)
		}
	}
	must(t, fx.server.Rows().Scan(nil, nil, false, func(key, val []byte) bool {
		for _, secret := range secrets {
			if bytes.Contains(slices.Concat(key, val), []byte(secret)) {
				t.Errorf("the row %x has %s", key, secret)
			}
		}
		return true
	}))
	// Simulate a backup, which contains everything except the signing key.
	fx.tenant.Key = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	fx.Set(fx.tenant)
	ann.refused(with(open), entity.Invalid)
	ann.refused(&pb.RefreshRequest{RequestId: "1", RefreshToken: ann.tokens.RefreshToken}, entity.Unauthorized)
	fx.app().signIn(annMail).inside(ann, true)
}

func TestAbuse_GuessesAreLimitedWithoutLockout(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annMail)
	ann.signOut(ann)
	fx.advance(day)
	for i := range 5 {
		eve := fx.stranger(i)
		p := eve.code(annMail)
		var all sync.WaitGroup
		var checked atomic.Int32
		for range 20 {
			all.Go(func() {
				if _, err := eve.try(with(wrong(p))); entity.Public(err).Code == entity.Denied {
					checked.Add(1)
				}
			})
		}
		all.Wait()
		if checked.Load() != 5 {
			t.Errorf("%d of 20 guesses at once were checked, want 5", checked.Load())
		}
		eve.refused(with(p), entity.Expired)
	}
	if !fx.stranger(5).do(&pb.SendCodeRequest{To: " ANN@Example.org"}).(*pb.SendCodeResponse).LongCode {
		t.Error("there is a sixth code that can be guessed")
	}
	ann.signIn(annMail).list()
	fx.advance(day)
	fx.app().signIn(annMail).inside(ann, true)
}

func TestAbuse_FloodIsLimited(t *testing.T) {
	t.Parallel()
	for key, next := range map[string]func(fx *fixture, i int) (*app, string){
		"codes_per_address":   func(fx *fixture, i int) (*app, string) { return fx.app(), fmt.Sprint(i, annMail) },
		"mail_codes_per_day":  func(fx *fixture, i int) (*app, string) { return fx.stranger(i), fmt.Sprint(i, annMail) },
		"codes_per_prefix":    func(fx *fixture, i int) (*app, string) { return fx.stranger(i), fmt.Sprint("+88216000000", i) },
		"phone_codes_per_day": func(fx *fixture, i int) (*app, string) { return fx.stranger(i), otherNumber(i) },
	} {
		t.Run(key, func(t *testing.T) {
			t.Parallel()
			fx := newFixture(t, key, 3)
			for i := range 3 {
				eve, to := next(fx, i)
				eve.code(to)
			}
			eve, to := next(fx, 3)
			if key != "codes_per_address" {
				eve.getsNoCode(to)
				return
			}
			fx.calls = nil
			eve.refused(&pb.SendCodeRequest{To: to}, entity.Exhausted)
			if fx.calls != nil {
				t.Errorf("it has called %v", fx.calls)
			}
		})
	}
}

func TestAbuse_SubnetsShareCodeBudget(t *testing.T) {
	t.Parallel()
	eve := newFixture(t, "codes_per_address", 1).app()
	eve.from = netip.MustParseAddr("2001:db8:1:1::1")
	eve.code(annNumber)
	eve.from = netip.MustParseAddr("2001:db8:1:2::1")
	eve.refused(&pb.SendCodeRequest{To: annMail}, entity.Exhausted)
	eve.from = netip.MustParseAddr("2001:db8:2:2::1")
	eve.code(annMail)
}

func TestAbuse_UsedCodesDoNotExhaustPrefix(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "codes_per_prefix", 1)
	for i := range 3 {
		fx.app().signIn(nearNumber(i))
	}
}

func TestAbuse_NoAccountEnumeration(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.app().signIn(annMail).do(&pb.SetPasswordRequest{Password: password})
	fx.advance(day)
	ask := func(eve *app, to string) (found []any) {
		fx.calls = nil
		sent := eve.do(&pb.SendCodeRequest{To: to}).(*pb.SendCodeResponse)
		found = append(found, len(sent.Challenge), sent.RetryIn, eve.refused(with(&pb.Proof{Challenge: sent.Challenge}), entity.Denied))
		for range 10 {
			found = append(found, eve.refused(with(&pb.Proof{Name: to, Answer: "guess"}), entity.Denied))
		}
		return append(found, eve.refused(with(&pb.Proof{Name: to, Answer: password}), entity.Exhausted), fx.calls)
	}
	if got, want := ask(fx.stranger(1), annMail), ask(fx.stranger(2), "amy@example.org"); !reflect.DeepEqual(got, want) {
		t.Errorf("with an account: %v\nwithout: %v", got, want)
	}
}

func TestAbuse_NoAddressSquatting(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "password_sign_up", true)
	eve := fx.stranger(1).signIn("eve@example.org")
	eve.refused(&pb.AddCredentialRequest{Proof: wrong(eve.code(annMail))}, entity.Denied)
	eve.refused(&pb.AddCredentialRequest{Verified: annMail}, entity.Denied)
	eve.refused(&pb.FinishSignInRequest{Proof: &pb.Proof{Name: annMail, Answer: password}, SignUp: true, RequestId: "1"}, entity.Conflict)
	fx.app().signIn(annMail).inside(eve, false)
}

func TestRecycledNumber_CannotOpenIdleAccount(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annNumber)
	ann.do(&pb.AddCredentialRequest{Proof: ann.code(annMail)})
	fx.advance(30 * day)
	eve := fx.stranger(1)
	req := with(eve.code(annNumber))
	if resp := eve.finish(req); !proto.Equal(resp, &pb.FinishSignInResponse{Dormant: true}) {
		t.Fatalf("the new owner gets %v", resp)
	}
	req.SignUp = true
	eve.finish(req)
	eve.inside(ann, false)
	fx.app().signIn(annNumber).inside(eve, true)
	if left := fx.app().signIn(annMail).list().Credentials; len(left) != 1 {
		t.Errorf("the old account has %v, want only its address", left)
	}
}

func TestRecycledNumber_KnownDeviceOpensIdleAccount(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annNumber)
	before := *ann
	fx.advance(60 * day)
	ann.signIn(annNumber).inside(&before, true)
}

func TestRecycledNumber_CannotBypassSecondFactor(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annNumber)
	eve := fx.stranger(1).signIn("eve@example.org")
	ann.do(&pb.SetPasswordRequest{Password: password, Second: true})
	p := eve.code(annNumber)
	eve.refused(&pb.AddCredentialRequest{Proof: p}, entity.Conflict)
	req := eve.second(p, p)
	eve.refused(req, entity.Denied)
	eve.do(&pb.ResetSignInRequest{Ticket: req.Ticket})
	fx.advance(7 * day)
	eve.signIn(annNumber).inside(ann, false)
	eve.list() // Eve is signed in to a separate account.
}

func TestRefresh_ReuseSignsOutDevice(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	refresh := func(id, token string) *pb.RefreshRequest {
		return &pb.RefreshRequest{RequestId: id, RefreshToken: token}
	}
	for _, wholeDevice := range []bool{true, false} {
		ann := fx.app().signIn(annMail)
		eve := fx.stranger(1)
		stolen := ann.tokens.RefreshToken
		ann.tokens = ann.do(refresh("1", stolen)).(*pb.RefreshResponse).Tokens
		if again := ann.do(refresh("1", stolen)).(*pb.RefreshResponse).Tokens; again.RefreshToken != ann.tokens.RefreshToken || again.RefreshToken == stolen {
			t.Error("a repeated request does not get the same successor")
		}
		if wholeDevice {
			eve.is = ann.is
		} else {
			stolen = ann.tokens.RefreshToken
		}
		eve.refused(refresh("2", stolen), entity.Unauthorized)
		fx.advance(time.Minute)
		ann.refused(refresh("3", ann.tokens.RefreshToken), entity.Unauthorized)
		ann.refused(&pb.ListDevicesRequest{}, entity.Unauthorized)
		ann.signIn(annMail)
		eve.refused(refresh("4", stolen), entity.Unauthorized)
		ann.list() // Reusing the old token does not revoke the new sign-in.
	}
}

func TestAbuse_CannotExhaustOwnersCodes(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "codes_per_prefix", 1)
	ann := fx.app().signIn(annNumber)
	laptop := fx.app()
	ann.do(&pb.SetPasswordRequest{Password: password, Second: true})
	ann.do(&pb.AddCredentialRequest{Proof: ann.code(annMail), Recovery: true})
	fx.advance(8 * day)
	ticket := laptop.second(laptop.code(annNumber), nil).Ticket
	for i := range 5 {
		fx.stranger(i).code(annMail)
	}
	fx.stranger(1).code(nearNumber(1))
	laptop.getsNoCode(nearNumber(2))
	ann.signIn(annNumber)
	for _, ticket := range []string{"", ticket} {
		if got := laptop.do(&pb.SendCodeRequest{To: annMail, Ticket: ticket}).(*pb.SendCodeResponse).LongCode; got != (ticket == "") {
			t.Errorf("with the ticket %q the code is long: %v", ticket, got)
		}
	}
}

func TestAbuse_LongCodeWorksAfterExhaustion(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annNumber)
	laptop := fx.app()
	fx.advance(day)
	ask := func(a *app) *pb.Proof {
		return &pb.Proof{Challenge: a.do(&pb.SendCodeRequest{To: annNumber}).(*pb.SendCodeResponse).Challenge}
	}
	for i := range 20 {
		eve := fx.stranger(i)
		eve.refused(with(wrong(ask(eve))), entity.Denied)
	}
	fx.advance(5 * time.Hour)
	p := ask(laptop)
	sent := fx.Mailbox.Codes()
	p.Answer = sent[0].Code
	if len(sent) != 1+5+1 || len(phonenumber.Compact(p.Answer)) != 16 {
		t.Fatalf("the number has got %v, want five more short codes and a long one", sent)
	}
	eve := fx.stranger(1)
	hers := ask(eve)
	laptop.finish(with(p))
	laptop.inside(ann, true)
	// This sign-in did not check with the carrier for a SIM swap.
	laptop.refused(&pb.SetPasswordRequest{Password: password}, entity.Denied)
	hers.Answer = p.Answer
	eve.refused(with(hers), entity.Expired)
	hers.Challenge = ask(eve).Challenge
	eve.refused(with(hers), entity.Denied)
	p.Answer = fx.Mailbox.Codes()[0].Code
	fx.advance(6 * time.Hour)
	p.Challenge = ask(laptop).Challenge
	laptop.refused(with(p), entity.Denied)
}

func TestAbuse_LongCodesAreLimited(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "codes_per_day", 1)
	fx.stranger(0).code(annNumber)
	for i := range 6 {
		eve := fx.stranger(i)
		sent := eve.do(&pb.SendCodeRequest{To: annNumber}).(*pb.SendCodeResponse)
		eve.finish(with(&pb.Proof{Challenge: sent.Challenge, Answer: fx.Mailbox.Codes()[0].Code}))
	}
	fx.stranger(7).refused(&pb.SendCodeRequest{To: annNumber}, entity.Exhausted)
}

func TestAbuse_LockoutEndsWithinHour(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "code_resend_delay", time.Duration(0))
	for i := range 11 {
		fx.stranger(i).signIn(annMail)
	}
	for i := range 2 {
		fx.app().refused(&pb.SendCodeRequest{To: annMail}, entity.Exhausted)
		fx.advance(time.Hour)
		fx.stranger(20 + i).signIn(annMail)
	}
}

func TestAbuse_KnownDevicesLeaveCapacity(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "code_resend_delay", time.Duration(0))
	begin := func(device int, known bool) error {
		who := entity.Caller{Tenant: 1, Device: fmt.Sprint("d", device)}
		_, err := call[proto.Message](&request{Service: fx.Service, ctx: t.Context()}, who, &pb.BeginAttemptRequest{
			Name:   "ann",
			Id:     uint64(device + 1),
			Method: pb.Credential_MAIL,
			Known:  known,
		})
		return err
	}
	for i := range 500 {
		must(t, begin(i, true))
	}
	for i := range 20 {
		must(t, begin(500+i, i%2 == 0))
	}
}
