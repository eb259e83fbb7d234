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

	"kith/actors/entity"
	"kith/actors/pb"
)

var games = flag.Int("games", 60, "how many random thieves try to keep an account")

// A game has a thief who makes random moves: first with the owner's phone and all its codes, then for some days
// with the phone and what they have gained, perhaps after weeks in which the anchor works. Then the owner takes the
// account back, once. The thief goes on while that waits, and must never get in again.
type game struct {
	*world
	*rand.Rand
	user     string
	owners   []string // names, the oldest first
	thiefs   []string
	provable []string // what the thief can prove now
	devices  []*app   // the thief's; the first is the phone
	story    []string
}

func TestNoThiefWithAnHourOnThePhoneKeepsTheAccount(t *testing.T) {
	const worlds = 4
	for first := range worlds {
		t.Run(fmt.Sprint(first), func(t *testing.T) {
			w := newWorld(t, "codes_per_day", 100, "code_pause", time.Duration(0), "codes_per_address", 1000, "sign_in_requests_per_minute", 1000)
			w.configure(Config{Providers: map[string]Provider{"good": liar(t)}})
			for seed := first; seed < *games; seed += worlds {
				(&game{world: w, Rand: rand.New(rand.NewPCG(uint64(seed), 0))}).play(seed)
			}
		})
	}
}

func (g *game) play(seed int) {
	defer func() {
		if g.t.Failed() {
			g.t.Logf("game %d, whose owner has %v:\n%s", seed, g.owners, strings.Join(g.story, "\n"))
		}
	}()
	names := func(who int) []string {
		return []string{fmt.Sprintf("%d.%d@example.org", who, seed), fmt.Sprintf("+447%d%08d", who, seed), fmt.Sprint("subject ", who, seed)}
	}
	g.heard, g.calls = nil, nil
	g.owners, g.thiefs = names(1), append(names(2), names(3)[0])
	g.Shuffle(len(g.owners), func(i, j int) { g.owners[i], g.owners[j] = g.owners[j], g.owners[i] })
	g.owners = g.owners[:1+g.IntN(3)/2]
	phone := g.app()
	phone.finish(with(phone.proves(g.owners[0])))
	for _, name := range g.owners[1:] {
		phone.do(&pb.AddCredentialRequest{Proof: phone.proves(name)})
	}
	if g.IntN(3) == 0 {
		must(g.t, phone.directly(&pb.KeepCredentialRequest{Proved: challenge(&pb.Credential{Way: pb.Credential_PASSWORD, Name: "the owner's"})}))
	}
	g.user, g.devices = phone.tokens.UserId, []*app{phone, phone.links()}
	g.pass(8 * day)
	oldest := g.look(g.user).Credentials[0]

	g.provable = slices.Concat(g.owners, g.owners, g.thiefs)
	for range 1 + g.IntN(12) {
		g.move()
		g.pass(time.Duration(g.IntN(5)) * time.Minute)
	}
	if oldest.Way != pb.Credential_PROVIDER && g.IntN(4) == 0 {
		g.usesUpCodes(oldest)
	}
	g.provable, g.story = g.thiefs, append(g.story, "no more codes")
	g.pass(time.Hour)
	if quiet(g.look(g.user)) && g.IntN(4) > 0 {
		if !g.enters(g.app(), g.owners[0], &pb.FinishSignInRequest{IgnoreFormer: true}) {
			g.t.Fatal("the oldest name neither works nor has a way back")
		}
		g.pass(time.Duration(7+g.IntN(10)) * day)
		g.story = append(g.story, "the owner has noticed nothing")
		if g.IntN(2) == 0 {
			g.strikes(oldest)
		}
	}
	for range g.IntN(4) {
		g.pass(time.Duration(g.IntN(36)) * time.Hour)
		g.move()
	}

	g.checkOwner(g.recover())
}

// quiet reports whether there is nothing of which devices warn.
func quiet(account *pb.LookAtLoginResponse) bool {
	return account.Former == nil && pb.FindCredential(account.Credentials, pb.Credential_SECOND_PASSWORD, "") == nil
}

// checkOwner checks that the owner is alone in the account, and stays so.
func (g *game) checkOwner(ann *app) {
	for _, wait := range []time.Duration{time.Minute, 7 * day} {
		g.pass(wait)
		for _, eve := range g.devices {
			if _, err := eve.try(&pb.ListDevicesRequest{}); err == nil && eve.tokens.UserId == g.user {
				g.t.Fatal("a device of the thief is still in")
			}
		}
		for _, name := range g.thiefs {
			if eve := g.app(); g.enters(eve, name, &pb.FinishSignInRequest{TakeBack: true, UserId: g.user}) {
				g.t.Fatalf("the thief is back with %s", name)
			}
		}
	}
	if all := g.look(g.user).Credentials; len(all) != 1 {
		g.t.Fatalf("the account has %v", all)
	}
	if !g.enters(ann, g.owners[0], &pb.FinishSignInRequest{IgnoreFormer: true}) {
		g.t.Fatal("the owner has lost their name")
	}
}

// recover is what docs/accounts.md tells people. The thief moves for as long as it waits.
func (g *game) recover() *app {
	ann := g.app()
	g.pass(10 * time.Minute) // One of the thief may just have ended.
	if g.IntN(4) > 0 {
		ann = g.stranger(1)
	}
	if !g.enters(ann, g.owners[0], &pb.FinishSignInRequest{TakeBack: true}) {
		g.t.Fatal("the owner does not get back in")
	}
	g.story = append(g.story, "the owner takes the account back")
	end := g.Now().Add(day)
	for range g.IntN(8) {
		if g.move(); g.IntN(4) == 0 {
			eve := g.devices[g.IntN(len(g.devices))]
			g.confirm(eve)
			eve.try(&pb.RecognizeDeviceRequest{DeviceId: ann.claims().Device, Stranger: g.IntN(2) == 0})
			eve.try(&pb.StopTakeBackRequest{Proof: eve.proves(g.thiefs[g.IntN(len(g.thiefs))])})
			eve.try(&pb.DeleteAccountRequest{UserId: g.user})
		}
		g.pass(time.Duration(g.IntN(180)) * time.Minute)
	}
	g.pass(max(0, end.Sub(g.Now())))
	return ann
}

// move does one thing, which the server may refuse.
func (g *game) move() {
	i, name := g.IntN(len(g.devices)), g.provable[g.IntN(len(g.provable))]
	eve, what, err := g.devices[i], "", error(nil)
	try := func(req proto.Message) { _, err = eve.try(req) }
	switch n := g.IntN(20); {
	case n == 16:
		what = "sets a password"
		g.confirm(eve)
		err = eve.directly(&pb.KeepCredentialRequest{Proved: g.password(pb.Credential_PASSWORD)})
	case n > 16:
		own := g.thiefs[g.IntN(len(g.thiefs))]
		what = "removes the first credential, takes back with " + name + " and adds " + own
		g.confirm(eve)
		try(&pb.AddCredentialRequest{Proof: eve.proves(own)})
		try(&pb.RemoveCredentialRequest{Id: 1})
		g.enters(eve, name, &pb.FinishSignInRequest{TakeBack: true, UserId: g.user})
		try(&pb.AddCredentialRequest{Proof: eve.proves(own)})
	case n < 6:
		what = "adds " + name
		g.confirm(eve)
		try(&pb.AddCredentialRequest{Proof: eve.proves(name), Recovery: n == 0 && g.IntN(2) == 0, NumberLost: true})
	case n < 9:
		all := g.confirm(eve)
		if len(all) > 0 {
			c := all[g.IntN(len(all))]
			what = fmt.Sprint("removes ", c.Way, " ", c.Id)
			try(&pb.RemoveCredentialRequest{Id: c.Id})
		}
	case n < 10:
		what = "sets a second password"
		g.confirm(eve)
		err = eve.directly(&pb.KeepCredentialRequest{Proved: g.password(pb.Credential_SECOND_PASSWORD)})
	case n < 11:
		what = "signs all others out"
		try(allOthers())
	case n < 13:
		what = "takes back with " + name
		g.enters(eve, name, &pb.FinishSignInRequest{TakeBack: true, UserId: []string{"", g.user}[g.IntN(2)]})
	default:
		if what, eve = "signs a new device in with "+name, g.app(); n == 13 && g.IntN(2) == 0 {
			what, eve = "takes the account back from afar with "+name, g.stranger(2+g.IntN(9))
			g.enters(eve, name, &pb.FinishSignInRequest{TakeBack: true})
		}
		if g.enters(eve, name, &pb.FinishSignInRequest{IgnoreFormer: true}); eve.tokens.GetUserId() == g.user {
			g.devices = append(g.devices, eve)
		} else if eve.tokens != nil && n > 13 {
			what += ", and passes it through that decoy"
			try(&pb.AddCredentialRequest{Proof: eve.code(fmt.Sprint(g.Uint32(), eveMail))})
			try(&pb.RemoveCredentialRequest{Id: 1})
		}
	}
	g.story = append(g.story, fmt.Sprintf("%s device %d %s: %v", g.Now().Format("02 15:04"), i, what, err))
}

// strikes uses each name of the thief to remove the owner's oldest.
func (g *game) strikes(oldest *pb.Credential) {
	for _, name := range g.thiefs {
		if eve := g.app(); g.enters(eve, name, &pb.FinishSignInRequest{IgnoreFormer: true}) {
			_, err := eve.try(&pb.RemoveCredentialRequest{Id: oldest.Id})
			g.devices, g.story = append(g.devices, eve), append(g.story, fmt.Sprintf("signs in with %s, and removes the oldest name: %v", name, err))
		}
	}
}

// usesUpCodes answers all codes that unknown devices get for a name, the long ones too.
func (g *game) usesUpCodes(c *pb.Credential) {
	g.story = append(g.story, "uses up the codes")
	v, who := &visit{Desk: g.Desk, ctx: g.t.Context()}, entity.Caller{Tenant: 1, Device: "thief"}
	for range 200 {
		id := g.Uint64()
		begun, err := call[*pb.BeginAttemptResponse](v, who, &pb.BeginAttemptRequest{Name: c.Name, Id: id, Way: c.Way})
		if err != nil {
			return
		}
		_, err = call[proto.Message](v, who, &pb.TryCodeRequest{Name: c.Name, Id: cmp.Or(begun.LongId, id), Right: true})
		must(g.t, err)
	}
	g.t.Fatal("the codes do not end")
}

// look returns what the server knows of an account.
func (w *world) look(user string) *pb.LookAtLoginResponse {
	who := entity.UserCaller(1, user, "observer")
	resp, err := call[*pb.LookAtLoginResponse](&visit{Desk: w.Desk, ctx: w.t.Context()}, who, &pb.LookAtLoginRequest{})
	must(w.t, err)
	return resp
}

// confirm proves all that the thief can on a device, and returns the credentials of its account.
func (g *game) confirm(eve *app) []*pb.CredentialItem {
	if eve.directly(&pb.ConfirmLoginRequest{Proved: g.password(pb.Credential_SECOND_PASSWORD)}); eve.tokens.UserId != g.user {
		return nil
	}
	eve.directly(&pb.ConfirmLoginRequest{Proved: g.password(pb.Credential_PASSWORD)})
	for _, name := range slices.Compact(slices.Sorted(slices.Values(g.provable))) {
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

// password is the thief's, as the gateway passes it on. Hashing it would take most of the time.
func (g *game) password(way pb.Credential_Way) *pb.Proved {
	return &pb.Proved{Id: g.Uint64(), Credential: &pb.Credential{Way: way, Name: fmt.Sprint("the thief's ", way)}}
}

// enters reports whether a name gets a device into the owner's account. If it gets in nowhere, it stays where it is.
func (g *game) enters(a *app, name string, req *pb.FinishSignInRequest) bool {
	req.Proof = a.proves(name)
	reply, _ := a.try(req)
	resp, _ := reply.(*pb.FinishSignInResponse)
	if resp.GetTokens() != nil {
		a.tokens = resp.GetTokens()
	}
	return resp.GetTokens().GetUserId() == g.user
}

// proves proves an address, a number, or a subject of the provider "good".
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
	_, err := call[proto.Message](&visit{Desk: a.Desk, ctx: a.t.Context()}, who, req)
	return err
}

func allOthers() *pb.SignOutDeviceRequest {
	return &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_AllOthers{AllOthers: true}}
}
