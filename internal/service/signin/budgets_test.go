package signin

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	altcha "github.com/altcha-org/altcha-lib-go/v2"
	dto "github.com/prometheus/client_model/go"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/outbound"
)

// otherNumber returns a number without an account, in one of 100 ranges.
func otherNumber(i int) string { return fmt.Sprintf("+4471%02d%06d", i%100, i) }

func (a *app) askCode(to, solution string) *pb.SendCodeResponse {
	a.t.Helper()
	return a.do(&pb.SendCodeRequest{To: to, ProofOfWork: solution}).(*pb.SendCodeResponse)
}

// solve returns the payload for a proof of work, after applying changes to it.
func (a *app) solve(work string, changes ...func(*altcha.Payload)) string {
	a.t.Helper()
	var payload altcha.Payload
	must(a.t, json.Unmarshal([]byte(work), &payload.Challenge))
	solution, err := altcha.SolveChallenge(altcha.SolveChallengeOptions{Challenge: payload.Challenge, DeriveKey: altcha.DeriveKeyPBKDF2()})
	must(a.t, err)
	payload.Solution = *solution
	for _, change := range changes {
		change(&payload)
	}
	text, err := json.Marshal(payload)
	must(a.t, err)
	return base64.StdEncoding.EncodeToString(text)
}

// getsNoCode checks that a request succeeds, but that nothing is sent.
func (a *app) getsNoCode(to string) {
	a.t.Helper()
	before := a.Mailbox.Text()
	if reply := a.askCode(to, ""); !reply.ExistingAccountsOnly || a.Mailbox.Text() != before {
		a.t.Fatalf("SendCode = %v, and the mailbox has %v; want no new code", reply, a.Mailbox.Codes())
	}
}

// stopRefills freezes the monotonic clock, so that the budgets for sending codes do not refill.
func (fx *fixture) stopRefills() {
	now := fx.Now()
	fx.Monotonic = func() time.Time { return now }
}

func (fx *fixture) wantPhoneCodes(outcome string, want int) {
	fx.t.Helper()
	var m dto.Metric
	must(fx.t, fx.codes.WithLabelValues("acme", "phone", outcome).Write(&m))
	if got := int(m.Counter.GetValue()); got != want {
		fx.t.Errorf("%d codes were %s, want %d", got, outcome, want)
	}
}

// An attacker requests 20 codes from each of 51 IP addresses, under the default budgets.
func TestPumping_CostIsBoundedAndUsersSignIn(t *testing.T) {
	t.Parallel()
	for solves, sent := range map[bool]int{false: 50, true: 999} {
		fx := newFixture(t)
		fx.stopRefills()
		ann := fx.app().signIn(annNumber)
		for i := range 51 * 20 {
			if eve := fx.stranger(i / 20); solves {
				eve.code(otherNumber(i))
			} else {
				eve.askCode(otherNumber(i), "")
			}
		}
		fx.wantPhoneCodes(codeSent, 1+sent)
		fx.wantPhoneCodes(codeChallenged, 970)
		fx.stranger(100).signIn(annNumber).inside(ann, true)
		fx.wantPhoneCodes(codeRedeemed, 2)
		if solves {
			fx.wantPhoneCodes(codeWithheld, 21)
		} else {
			fx.stranger(101).signIn(newNumber).list()
		}
	}
}

func TestPumping_OwnAccountsCannotExceedReserves(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "phone_codes_per_day", 20)
	fx.stopRefills()
	var devices []*app
	for i := range 20 {
		devices = append(devices, fx.stranger(i).signIn(otherNumber(i)).locks())
	}
	for i, eve := range devices {
		eve.code(otherNumber(i))
	}
	fx.wantPhoneCodes(codeSent, 34)
}

func TestPumping_RepliesHideAccounts(t *testing.T) {
	t.Parallel()
	for name, gatewayErr := range map[string]error{"delivered": nil, "failed": errors.New("no route")} {
		fx := newFixture(t, "phone_codes_per_day", 4) // The reserve runs out, too.
		fx.app().signIn(annNumber)
		fx.advance(day)
		for i := range 4 {
			fx.app().code(otherNumber(i))
		}
		fx.Post = func(_ context.Context, _ outbound.Webhook, _ string, body []byte) ([]byte, error) {
			if !strings.Contains(string(body), annNumber) {
				t.Errorf("the gateway got %s", body)
			}
			return []byte(`{"new_sim_card": true}`), gatewayErr
		}
		fx.tenant.Phone.URL = "https://carrier.example"
		fx.Set(fx.tenant)
		observe := func(to string) (seen []any) {
			fx.after = func(d time.Duration) <-chan time.Time {
				seen = append(seen, d)
				return time.After(0)
			}
			for i := range 7 { // The last two codes are long.
				eve := fx.stranger(i)
				reply := eve.askCode(to, "")
				seen = append(seen, len(reply.Challenge), eve.refused(with(&pb.Proof{Challenge: reply.Challenge}), entity.Denied))
				_, err := eve.try(&pb.SendCodeRequest{To: to})
				reply.Challenge = ""
				seen = append(seen, fmt.Sprint(reply, err))
			}
			return seen
		}
		if got, want := observe(annNumber), observe(newNumber); !reflect.DeepEqual(got, want) {
			t.Errorf("%s, with an account: %v\nwithout: %v", name, got, want)
		}
	}
}

func TestPumping_WithheldLongCodeIsNotReused(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "codes_per_prefix", 1)
	fx.app().code(newNumber)
	for i := range 6 {
		fx.stranger(i).getsNoCode(annNumber)
	}
	fx.advance(time.Hour)
	fx.app().signIn(annNumber).list()
}

func TestPumping_MailHasReserve(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "mail_codes_per_day", 1)
	ann := fx.app().signIn(annMail)
	fx.stranger(1).getsNoCode(eveMail)
	fx.stranger(2).signIn(annMail).inside(ann, true)
}

func TestProofOfWork_OnlyWhileCodesAreUnredeemed(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "unredeemed_codes_per_day", 1)
	for i := range 3 {
		fx.app().signIn(otherNumber(i))
	}
	fx.app().code(annNumber)
	fx.wantPhoneCodes(codeChallenged, 0)
	// Redeeming a code that required a proof of work does not earn the attacker a code without one.
	fx.app().signIn(annNumber)
	fx.app().code(newNumber)
	fx.advance(day)
	fx.app().code(newNumber)
	fx.wantPhoneCodes(codeChallenged, 2)
}

func TestProofOfWork_BoundAndSingleUse(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "unredeemed_codes_per_day", 1)
	eve := fx.app()
	eve.code(newNumber)
	fx.calls = nil
	work := eve.askCode(annNumber, "").ProofOfWork
	for _, bad := range []string{
		"?", "e30=", "bnVsbA==",
		eve.solve(work, func(p *altcha.Payload) { p.Solution.Counter++ }),
		eve.solve(work, func(p *altcha.Payload) { p.Challenge.Parameters.Cost = 1 << 30 }),
		eve.solve(work, func(p *altcha.Payload) { p.Challenge.Parameters.ExpiresAt = 0 }),
		eve.solve(eve.askCode(newNumber, "").ProofOfWork),
		eve.solve(fx.app().askCode(annNumber, "").ProofOfWork),
	} {
		eve.refused(&pb.SendCodeRequest{To: annNumber, ProofOfWork: bad}, entity.Invalid)
	}
	if fx.calls != nil {
		t.Errorf("requests without a solution called %v", fx.calls)
	}
	eve.askCode(annNumber, eve.solve(work))
	eve.refused(&pb.SendCodeRequest{To: annNumber, ProofOfWork: eve.solve(work)}, entity.Expired)
	fx.wantPhoneCodes(codeSent, 2)
}
