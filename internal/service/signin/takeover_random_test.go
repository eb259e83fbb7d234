package signin

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

var games = flag.Int("games", 60, "how many random thieves try to keep an account")

// takeover is a randomized account takeover. At first, the attacker has the owner's phone and receives its codes.
// Later, the attacker has only the phone and the credentials gained so far. The owner reclaims the account once,
// possibly weeks later. The attacker keeps trying during the waiting period, and must have no access afterward.
type takeover struct {
	*fixture
	*rand.Rand
	user     string
	owners   []string // the owner's credentials, oldest first
	thiefs   []string
	provable []string // the credentials that the thief can currently prove
	devices  []*app   // the thief's devices, starting with the stolen phone
	trace    []string
}

func TestTakeover_RandomAttacksFail(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	const shards = 4
	for first := range shards {
		t.Run(fmt.Sprint(first), func(t *testing.T) {
			t.Parallel()
			fx := newFixture(t, "codes_per_day", 100, "code_resend_delay", time.Duration(0), "codes_per_address", 1000, "sign_in_requests_per_minute", 1000)
			fx.configure(Config{Providers: map[string]Provider{"good": fakeProvider(t)}})
			for seed := first; seed < *games; seed += shards {
				(&takeover{fixture: fx, Rand: rand.New(rand.NewPCG(uint64(seed), 0))}).play(seed)
			}
		})
	}
}

func (tk *takeover) play(seed int) {
	defer func() {
		if tk.t.Failed() {
			tk.t.Logf("game %d, whose owner has %v:\n%s", seed, tk.owners, strings.Join(tk.trace, "\n"))
		}
	}()
	names := func(who int) []string {
		return []string{fmt.Sprintf("%d.%d@example.org", who, seed), fmt.Sprintf("+447%d%08d", who, seed), fmt.Sprint("subject ", who, seed)}
	}
	tk.heard = nil
	tk.calls = nil
	tk.owners = names(1)
	tk.thiefs = append(names(2), names(3)[0])
	tk.Shuffle(len(tk.owners), func(i, j int) { tk.owners[i], tk.owners[j] = tk.owners[j], tk.owners[i] })
	tk.owners = tk.owners[:1+tk.IntN(3)/2]
	phone := tk.app()
	phone.finish(with(phone.proves(tk.owners[0])))
	for _, name := range tk.owners[1:] {
		phone.do(&pb.AddCredentialRequest{Proof: phone.proves(name)})
	}
	if tk.IntN(3) == 0 {
		must(tk.t, phone.directly(&pb.StoreCredentialRequest{Proved: challenge(&pb.Credential{Method: pb.Credential_PASSWORD, Name: "the owner's"})}))
	}
	tk.user = phone.tokens.UserId
	tk.devices = []*app{phone, phone.links()}
	tk.advance(8 * day)
	oldest := tk.look(tk.user).Credentials[0]

	tk.provable = slices.Concat(tk.owners, tk.owners, tk.thiefs)
	for range 1 + tk.IntN(12) {
		tk.move()
		tk.advance(time.Duration(tk.IntN(5)) * time.Minute)
	}
	if oldest.Method != pb.Credential_PROVIDER && tk.IntN(4) == 0 {
		tk.usesUpCodes(oldest)
	}
	tk.provable = tk.thiefs
	tk.trace = append(tk.trace, "no more codes")
	tk.advance(time.Hour)
	if quiet(tk.look(tk.user)) && tk.IntN(4) > 0 {
		if !tk.enters(tk.app(), tk.owners[0], &pb.FinishSignInRequest{IgnoreFormer: true}) {
			tk.t.Fatal("the oldest name neither works nor has a way back")
		}
		tk.advance(time.Duration(7+tk.IntN(10)) * day)
		tk.trace = append(tk.trace, "the owner has noticed nothing")
		if tk.IntN(2) == 0 {
			tk.strikes(oldest)
		}
	}
	for range tk.IntN(4) {
		tk.advance(time.Duration(tk.IntN(36)) * time.Hour)
		tk.move()
	}

	tk.checkOwner(tk.recover())
}

// quiet reports whether the account has neither a former credential nor a second password, so devices show no warning.
func quiet(account *pb.GetLoginStateResponse) bool {
	return account.Former == nil && pb.FindCredential(account.Credentials, pb.Credential_SECOND_PASSWORD, "") == nil
}

// checkOwner checks that only the owner can access the account, both now and a week later.
func (tk *takeover) checkOwner(ann *app) {
	for _, wait := range []time.Duration{time.Minute, 7 * day} {
		tk.advance(wait)
		for _, eve := range tk.devices {
			if _, err := eve.try(&pb.ListDevicesRequest{}); err == nil && eve.tokens.UserId == tk.user {
				tk.t.Fatal("a device of the thief is still in")
			}
		}
		for _, name := range tk.thiefs {
			if eve := tk.app(); tk.enters(eve, name, &pb.FinishSignInRequest{Reclaim: true, UserId: tk.user}) {
				tk.t.Fatalf("the thief is back with %s", name)
			}
		}
	}
	if all := tk.look(tk.user).Credentials; len(all) != 1 {
		tk.t.Fatalf("the account has %v", all)
	}
	if !tk.enters(ann, tk.owners[0], &pb.FinishSignInRequest{IgnoreFormer: true}) {
		tk.t.Fatal("the owner has lost their name")
	}
}

// recover reclaims the account as docs/accounts.md describes. The attacker keeps acting during the waiting period.
func (tk *takeover) recover() *app {
	ann := tk.app()
	tk.advance(10 * time.Minute) // A reclaim by the attacker may have just ended.
	if tk.IntN(4) > 0 {
		ann = tk.stranger(1)
	}
	if !tk.enters(ann, tk.owners[0], &pb.FinishSignInRequest{Reclaim: true}) {
		tk.t.Fatal("the owner does not get back in")
	}
	tk.trace = append(tk.trace, "the owner takes the account back")
	end := tk.Now().Add(day)
	for range tk.IntN(8) {
		tk.move()
		if tk.IntN(4) == 0 {
			eve := tk.devices[tk.IntN(len(tk.devices))]
			tk.confirm(eve)
			eve.try(&pb.RecognizeDeviceRequest{DeviceId: ann.claims().Device, Stranger: tk.IntN(2) == 0})
			eve.try(&pb.StopReclaimRequest{Proof: eve.proves(tk.thiefs[tk.IntN(len(tk.thiefs))])})
			eve.try(&pb.DeleteAccountRequest{UserId: tk.user})
		}
		tk.advance(time.Duration(tk.IntN(180)) * time.Minute)
	}
	tk.advance(max(0, end.Sub(tk.Now())))
	return ann
}

// move performs one random attacker action, which the server may reject.
func (tk *takeover) move() {
	i := tk.IntN(len(tk.devices))
	name := tk.provable[tk.IntN(len(tk.provable))]
	eve := tk.devices[i]
	what := ""
	err := error(nil)
	try := func(req proto.Message) { _, err = eve.try(req) }
	switch n := tk.IntN(20); {
	case n == 16:
		what = "sets a password"
		tk.confirm(eve)
		err = eve.directly(&pb.StoreCredentialRequest{Proved: tk.password(pb.Credential_PASSWORD)})
	case n > 16:
		own := tk.thiefs[tk.IntN(len(tk.thiefs))]
		what = "removes the first credential, takes back with " + name + " and adds " + own
		tk.confirm(eve)
		try(&pb.AddCredentialRequest{Proof: eve.proves(own)})
		try(&pb.RemoveCredentialRequest{Id: 1})
		tk.enters(eve, name, &pb.FinishSignInRequest{Reclaim: true, UserId: tk.user})
		try(&pb.AddCredentialRequest{Proof: eve.proves(own)})
	case n < 6:
		what = "adds " + name
		tk.confirm(eve)
		try(&pb.AddCredentialRequest{Proof: eve.proves(name), Recovery: n == 0 && tk.IntN(2) == 0, NumberLost: true})
	case n < 9:
		all := tk.confirm(eve)
		if len(all) > 0 {
			c := all[tk.IntN(len(all))]
			what = fmt.Sprint("removes ", c.Method, " ", c.Id)
			try(&pb.RemoveCredentialRequest{Id: c.Id})
		}
	case n < 10:
		what = "sets a second password"
		tk.confirm(eve)
		err = eve.directly(&pb.StoreCredentialRequest{Proved: tk.password(pb.Credential_SECOND_PASSWORD)})
	case n < 11:
		what = "signs all others out"
		try(allOthers())
	case n < 13:
		what = "takes back with " + name
		tk.enters(eve, name, &pb.FinishSignInRequest{Reclaim: true, UserId: []string{"", tk.user}[tk.IntN(2)]})
	default:
		what = "signs a new device in with " + name
		eve = tk.app()
		if n == 13 && tk.IntN(2) == 0 {
			what = "takes the account back from afar with " + name
			eve = tk.stranger(2 + tk.IntN(9))
			tk.enters(eve, name, &pb.FinishSignInRequest{Reclaim: true})
		}
		tk.enters(eve, name, &pb.FinishSignInRequest{IgnoreFormer: true})
		if eve.tokens.GetUserId() == tk.user {
			tk.devices = append(tk.devices, eve)
		} else if eve.tokens != nil && n > 13 {
			what += ", and passes it through that decoy"
			try(&pb.AddCredentialRequest{Proof: eve.code(fmt.Sprint(tk.Uint32(), eveMail))})
			try(&pb.RemoveCredentialRequest{Id: 1})
		}
	}
	tk.trace = append(tk.trace, fmt.Sprintf("%s device %d %s: %v", tk.Now().Format("02 15:04"), i, what, err))
}

// strikes signs in with each of the attacker's credentials, and tries to remove the owner's oldest credential.
func (tk *takeover) strikes(oldest *pb.Credential) {
	for _, name := range tk.thiefs {
		if eve := tk.app(); tk.enters(eve, name, &pb.FinishSignInRequest{IgnoreFormer: true}) {
			_, err := eve.try(&pb.RemoveCredentialRequest{Id: oldest.Id})
			tk.devices = append(tk.devices, eve)
			tk.trace = append(tk.trace, fmt.Sprintf("signs in with %s, and removes the oldest name: %v", name, err))
		}
	}
}

// usesUpCodes exhausts the codes, including long codes, that unknown devices can request for a credential.
func (tk *takeover) usesUpCodes(c *pb.Credential) {
	tk.trace = append(tk.trace, "uses up the codes")
	rq := &request{Service: tk.Service, ctx: tk.t.Context()}
	who := entity.Caller{Tenant: 1, Device: "thief"}
	for range 200 {
		id := tk.Uint64()
		begun, err := call[*pb.BeginAttemptResponse](rq, who, &pb.BeginAttemptRequest{Name: c.Name, Id: id, Method: c.Method})
		if err != nil {
			return
		}
		_, err = call[proto.Message](rq, who, &pb.TryCodeRequest{Name: c.Name, Id: cmp.Or(begun.LongId, id), Right: true})
		must(tk.t, err)
	}
	tk.t.Fatal("the codes do not end")
}

// look returns an account's login state.
func (fx *fixture) look(user string) *pb.GetLoginStateResponse {
	who := entity.UserCaller(1, user, "observer")
	resp, err := call[*pb.GetLoginStateResponse](&request{Service: fx.Service, ctx: fx.t.Context()}, who, &pb.GetLoginStateRequest{})
	must(fx.t, err)
	return resp
}

// confirm confirms the attacker's identity on a device with every available proof, and returns the account's
// credentials.
func (tk *takeover) confirm(eve *app) []*pb.CredentialItem {
	eve.directly(&pb.ConfirmLoginRequest{Proved: tk.password(pb.Credential_SECOND_PASSWORD)})
	if eve.tokens.UserId != tk.user {
		return nil
	}
	eve.directly(&pb.ConfirmLoginRequest{Proved: tk.password(pb.Credential_PASSWORD)})
	for _, name := range slices.Compact(slices.Sorted(slices.Values(tk.provable))) {
		reply, err := eve.try(&pb.ListCredentialsRequest{})
		if err != nil {
			return nil
		}
		if !reply.(*pb.ListCredentialsResponse).Confirmed || name[0] == '+' {
			eve.try(&pb.ConfirmIdentityRequest{Proof: eve.proves(name), Number: true})
		}
	}
	return eve.list().Credentials
}

// password returns an already verified proof of the attacker's password. Real hashing would dominate the test's run
// time.
func (tk *takeover) password(way pb.Credential_Method) *pb.VerifiedProof {
	return &pb.VerifiedProof{Id: tk.Uint64(), Credential: &pb.Credential{Method: way, Name: fmt.Sprint("the thief's ", way)}}
}

// enters signs in with a credential, and reports whether the device reached the owner's account. If the sign-in fails,
// the device keeps its tokens.
func (tk *takeover) enters(a *app, name string, req *pb.FinishSignInRequest) bool {
	req.Proof = a.proves(name)
	reply, _ := a.try(req)
	resp, _ := reply.(*pb.FinishSignInResponse)
	if resp.GetTokens() != nil {
		a.tokens = resp.GetTokens()
	}
	return resp.GetTokens().GetUserId() == tk.user
}

// proves returns a proof for an email address, a phone number, or a subject of the provider "good".
func (a *app) proves(name string) *pb.Proof {
	a.t.Helper()
	if strings.HasPrefix(name, "subject") {
		return a.returns("good", map[string]any{"sub": name})
	}
	return a.code(name)
}

func (a *app) directly(req proto.Message) error {
	is := a.claims()
	who := entity.UserCaller(1, is.User, is.Device)
	_, err := call[proto.Message](&request{Service: a.Service, ctx: a.t.Context()}, who, req)
	return err
}

func allOthers() *pb.SignOutDeviceRequest {
	return &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_AllOthers{AllOthers: true}}
}
