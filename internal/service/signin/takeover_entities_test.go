package signin

import (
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

// entityTakeover is a takeover that calls the entities directly, which is fast enough to cover
// every kind of owner and every method that changes access. The attacker has the owner's phone, its
// codes for an hour, and none of the owner's passwords. The owner takes the account back within a
// week. Only an owner who has just given up their recovery credential may need staff for that.
type entityTakeover struct {
	*fixture
	*rand.Rand
	user           string
	owners, thiefs []*pb.Credential
	codes          []*pb.Credential // the owner's credentials that the thief can currently prove
	second         *pb.Credential   // the owner's second password, if any
	devices        []string         // the thief's devices
	trace          []string
}

func TestTakeover_NoMethodBypassesAnchor(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	const shards = 4
	for first := range shards {
		t.Run(fmt.Sprint(first), func(t *testing.T) {
			t.Parallel()
			fx := newFixture(t)
			for seed := first; seed < 5**games; seed += shards {
				fx.heard = nil
				fx.calls = nil
				(&entityTakeover{fixture: fx, Rand: rand.New(rand.NewPCG(uint64(seed), 1)), user: fmt.Sprint("owner", seed)}).play()
			}
		})
	}
}

func (s *entityTakeover) play() {
	defer func() {
		if s.t.Failed() {
			s.t.Logf("%s:\n%s", s.user, strings.Join(s.trace, "\n"))
		}
	}()
	changed := s.settle()
	s.thiefs = s.credentials(
		"thief", pb.Credential_MAIL, pb.Credential_PHONE, pb.Credential_PASSWORD, pb.Credential_PASSKEY,
		pb.Credential_SECOND_PASSWORD, pb.Credential_RECOVERY_MAIL,
	)
	began := s.Now()
	for range 1 + s.IntN(40) {
		s.move()
	}
	s.codes = nil
	s.trace = append(s.trace, "no more codes")
	s.attackUntil(began.Add([]time.Duration{time.Hour, 3 * day, 7*day - time.Hour}[s.IntN(3)]))
	// Until due, the recovery credential is still the address that the owner gave up.
	if due := changed.Add(7*day + time.Minute); due.After(s.Now()) {
		s.attackUntil(due)
	}
	s.advance(10 * time.Minute)
	if !slices.ContainsFunc(s.owners, s.takesBack) {
		if changed.IsZero() {
			s.t.Fatal("nothing of the owner's takes the account back")
		}
		_, err := s.asks("staff", &pb.RestoreAccessRequest{Credential: s.credentials("restored owner", pb.Credential_MAIL)[0]})
		must(s.t, err)
	}
	s.attackUntil(s.Now().Add(day))
	s.attackUntil(s.Now().Add(8 * day))
	all := s.look(s.user).Credentials
	theirs := func(c *pb.Credential) bool { return strings.Contains(c.Name, "thief") }
	if len(all) == 0 || slices.ContainsFunc(all, theirs) {
		s.t.Fatalf("the account has %v", all)
	}
	for _, device := range s.devices {
		if _, err := s.asks(device, &pb.SetResetRequest{}); err == nil {
			s.t.Fatalf("%s is still in", device)
		}
	}
}

// settle creates the owner's account. It returns the time at which the owner replaced their recovery credential, or the
// zero time.
func (s *entityTakeover) settle() (changed time.Time) {
	s.owners = s.credentials("owner", pb.Credential_MAIL, pb.Credential_PHONE, pb.Credential_PASSWORD)
	s.Shuffle(3, func(i, j int) { s.owners[i], s.owners[j] = s.owners[j], s.owners[i] })
	s.owners = s.owners[:1+s.IntN(3)]
	s.devices = []string{"phone"}
	does := func(req proto.Message) {
		_, err := s.asks("phone", req)
		must(s.t, err)
	}
	does(&pb.SignInDeviceRequest{First: s.proof(s.owners[0]), Create: true, Network: "home"})
	confirms := s.owners[0]
	young := s.IntN(3) == 0
	if s.IntN(2) == 0 {
		more := s.credentials("owner", pb.Credential_SECOND_PASSWORD, pb.Credential_RECOVERY_MAIL)
		for _, c := range more[:1+s.IntN(2)] {
			does(&pb.StoreCredentialRequest{Proved: &pb.VerifiedProof{Id: s.Uint64(), Credential: c}})
			s.codes = append(s.codes, c)
		}
		s.second = more[0]
		confirms = more[0]
		s.codes = s.codes[1:]
	}
	s.advance(8 * day)
	does(&pb.ConfirmLoginRequest{Proved: s.proof(confirms)})
	for _, c := range s.owners[1:] {
		does(&pb.StoreCredentialRequest{Proved: s.proof(c)})
	}
	if !young {
		s.advance(8 * day)
	}
	if s.owners[0].Method == pb.Credential_MAIL && s.IntN(3) == 0 {
		s.owners[0] = s.credentials("owner's new", pb.Credential_MAIL)[0]
		changed = s.Now()
		does(&pb.ConfirmLoginRequest{Proved: s.proof(confirms)})
		does(&pb.StoreCredentialRequest{Proved: s.proof(s.owners[0])})
	}
	s.advance([]time.Duration{time.Hour, 3 * day, 7*day - 2*time.Hour}[s.IntN(3)])
	does(&pb.ConnectDeviceRequest{IssuedAt: s.Now().Unix()}) // Connect, so that the account is not dormant.
	for _, c := range s.owners {
		if c.Method.Leads() {
			s.codes = append(s.codes, c)
		}
	}
	return changed
}

func (s *entityTakeover) credentials(whose string, ways ...pb.Credential_Method) (all []*pb.Credential) {
	for _, way := range ways {
		all = append(all, &pb.Credential{Method: way, Name: fmt.Sprint("+", way, " of the ", whose, " in ", s.user)})
	}
	return all
}

// proof returns the proof that the sign-in service creates from a code or a password. The service cannot distinguish a
// recovery address from other email addresses.
func (s *entityTakeover) proof(c *pb.Credential) *pb.VerifiedProof {
	c = proto.CloneOf(c)
	if c.Method == pb.Credential_RECOVERY_MAIL {
		c.Method = pb.Credential_MAIL
	}
	return &pb.VerifiedProof{Id: s.Uint64(), Credential: c}
}

func (s *entityTakeover) asks(device string, req proto.Message) (proto.Message, error) {
	who := entity.UserCaller(1, s.user, device)
	reply, err := call[proto.Message](&request{Service: s.Service, ctx: s.t.Context()}, who, req)
	if err == nil {
		s.trace = append(s.trace, fmt.Sprintf("%s %s %T %v: %v", s.Now().Format("02 15:04"), device, req, req, reply))
	}
	return reply, err
}

func (s *entityTakeover) takesBack(c *pb.Credential) bool {
	req := &pb.SignInDeviceRequest{First: s.proof(c), Reclaim: true, Network: "abroad"}
	reply, _ := s.asks("the owner's", req)
	if resp, _ := reply.(*pb.SignInDeviceResponse); resp.GetSecondFactor() != nil && s.second != nil {
		req.Second = s.proof(s.second)
		reply, _ = s.asks("the owner's", req)
	}
	resp, _ := reply.(*pb.SignInDeviceResponse)
	return resp.GetIssuedAt() != 0
}

// attackUntil performs random attacker actions while advancing the clock to until.
func (s *entityTakeover) attackUntil(until time.Time) {
	for range 3 {
		for range s.IntN(8) {
			s.move()
		}
		s.advance(max(0, until.Sub(s.Now())) / 2)
	}
	s.advance(max(0, until.Sub(s.Now())))
}

func (s *entityTakeover) move() {
	provable := slices.Concat(s.codes, s.codes, s.thiefs)
	device := s.devices[s.IntN(len(s.devices))]
	any := func() *pb.Credential { return provable[s.IntN(len(provable))] }
	first := any()
	// The sign-in service accepts a second password only after another proof.
	for first.Method == pb.Credential_SECOND_PASSWORD {
		first = any()
	}
	for _, c := range provable {
		if s.IntN(3) == 0 {
			// Most of the attacker's calls are rejected.
			_, _ = s.asks(device, &pb.ConfirmLoginRequest{Proved: s.proof(c), Number: s.IntN(4) == 0})
		}
	}
	var req proto.Message
	switch fresh := fmt.Sprint("device", len(s.devices)); s.IntN(12) {
	case 0, 1, 2, 3:
		req = &pb.StoreCredentialRequest{Proved: &pb.VerifiedProof{Id: s.Uint64(), Credential: any()}, Present: true, NumberLost: s.IntN(2) == 0}
	case 4:
		req = &pb.RemoveCredentialRequest{Id: 1 + s.Uint32N(6)}
	case 5, 6:
		enter := &pb.SignInDeviceRequest{First: s.proof(first), Reclaim: s.IntN(3) == 0, Network: []string{"home", "far"}[s.IntN(2)]}
		if s.IntN(2) == 0 {
			enter.Second = s.proof(any())
		}
		req = enter
		device = fresh
		s.devices = append(s.devices, fresh)
	case 7:
		req = &pb.AskResetRequest{First: s.proof(first)}
		device = "a new one"
	case 8:
		req = &pb.SetResetRequest{Wanted: true}
	case 9:
		req = &pb.RecognizeDeviceRequest{DeviceId: append(s.devices, "the owner's")[s.IntN(len(s.devices)+1)], Stranger: s.IntN(2) == 0}
	case 10:
		req = &pb.RejectReclaimRequest{Proved: s.proof(any())}
	default:
		req = allOthers()
	}
	_, _ = s.asks(device, req) // Most of the attacker's calls are rejected.
}
