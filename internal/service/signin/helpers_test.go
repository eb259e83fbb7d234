package signin

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/gateway/auth"
	"kith.example/gateway/httpapi"
	"kith.example/internal/outbound"
	"kith.example/internal/service/webhooks"
	"kith.example/test/sim"
)

// TestMain makes password hashes and proofs of work cheap. Tests of a whole server use the real parameters.
func TestMain(m *testing.M) {
	hashParams.Memory, hashParams.Iterations = 64, 1
	workIterations = 1
	m.Run()
}

const (
	page = "https://chat.example"
	day  = 24 * time.Hour

	annMail   = "ann@example.org"
	annNumber = "+447700900123"
	password  = "correct horse"
)

// nearNumber returns another number in the range of annNumber.
func nearNumber(i int) string { return fmt.Sprintf("+4477009002%02d", i) }

// fixture is a Service with the real entities behind it, and a clock that a test can advance. Each call of
// an entity takes a second.
type fixture struct {
	*Service
	t      *testing.T
	tenant Tenant
	logged bytes.Buffer

	mu     sync.Mutex // guards the fields below
	server *sim.Server
	calls  []string // the methods of entities that were called
	shards []uint16 // the shards of these calls
	heard  []byte   // the encoded requests of these calls, from which tells and timers derive
	stops  string   // simulates one server stop, before the next call of this method
}

// newFixture returns a fixture with the "chatters" profile. keys holds alternating policy keys and values to override.
func newFixture(t *testing.T, keys ...any) *fixture {
	pol, _ := policy.Profile("chatters")
	policy.KeyOf("proof_of_work_difficulty").Set(&pol, 2)
	for pair := range slices.Chunk(keys, 2) {
		policy.KeyOf(pair[0].(string)).Set(&pol, pair[1])
	}
	reg, err := entity.New(feature.All...)
	must(t, err)
	hooks, err := webhooks.New(webhooks.Config{Registry: reg, Metrics: prometheus.NewRegistry()})
	must(t, err)
	_, key, err := ed25519.GenerateKey(nil)
	must(t, err)
	fx := &fixture{t: t, server: sim.NewServer(reg), tenant: Tenant{Config: Config{URL: page}, Name: "acme", Number: 1, Policy: &pol, Key: key}}
	fx.server.SetPolicy(pol)
	fx.Service = New(Deps{
		Tenants:   new(tenancy.Registry),
		Settings:  func(t *tenancy.Tenant) *Tenant { return t.Settings.(*Tenant) },
		Page:      func() string { return page },
		Pool:      outbound.NewPool(nil, ""),
		Registry:  reg,
		Node:      fx,
		Monotonic: fx.Now,
		Post:      hooks.Post,
		Mailbox:   &Mailbox{},
		Log:       slog.New(slog.NewTextHandler(&fx.logged, nil)),
	})
	fx.timeout = time.Minute // Hashing can be slow on a busy machine.
	fx.after = func(time.Duration) <-chan time.Time { return time.After(0) }
	fx.Set(fx.tenant)
	return fx
}

// Set adds a tenant, or changes its settings.
func (fx *fixture) Set(t Tenant) {
	fx.Tenants.Update([]*tenancy.Tenant{{Name: t.Name, Number: t.Number, Host: hostOf(t.URL), Settings: &t}}, nil)
}

func (fx *fixture) configure(c Config) {
	c.URL = page
	must(fx.t, c.Validate())
	fx.tenant.Config = c
	fx.Set(fx.tenant)
}

func (fx *fixture) Submit(c *entity.Call, done func(entity.Result)) {
	fx.mu.Lock()
	defer fx.mu.Unlock()
	fx.calls = append(fx.calls, c.Method.Name)
	fx.shards = append(fx.shards, c.To.Shard())
	fx.heard = fmt.Appendln(fx.heard, c.Req)
	if c.Method.Name == fx.stops {
		fx.stops = ""
		done(entity.Result{Err: &entity.Error{Code: entity.Unknown, Msg: "the server has stopped"}})
		return
	}
	out, err := fx.server.Call(c)
	if err != nil || out.Panic != "" {
		fx.t.Errorf("%s: %v %s", c.Method.Name, err, out.Panic)
	}
	done(entity.Result{Reply: out.Reply, Err: out.Err})
}

func (fx *fixture) Now() time.Time {
	fx.mu.Lock()
	defer fx.mu.Unlock()
	return fx.server.Now()
}

func (fx *fixture) advance(d time.Duration) { must(fx.t, fx.server.Advance(d)) }

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// app is one installation of a client app.
type app struct {
	*fixture
	is     *pb.Installation
	from   netip.Addr
	tokens *pb.Tokens // nil until the app signs in
}

func (fx *fixture) app() *app {
	return &app{fixture: fx, is: &pb.Installation{Secret: rand.Text(), Model: "Pixel"}, from: netip.MustParseAddr("192.0.2.1")}
}

// stranger returns an app in another network.
func (fx *fixture) stranger(n int) *app {
	a := fx.app()
	a.from = netip.AddrFrom4([4]byte{10, byte(n >> 8), byte(n), 1})
	return a
}

// try calls a method as the HTTP server does.
func (a *app) try(req proto.Message) (proto.Message, error) {
	r := req.ProtoReflect()
	if f := r.Descriptor().Fields().ByName("installation"); f != nil {
		r.Set(f, protoreflect.ValueOfMessage(a.is.ProtoReflect()))
	}
	all := a.Registry.PublicMethods()
	m := all[slices.IndexFunc(all, func(m *entity.Method) bool { return m.New().ProtoReflect().Descriptor() == r.Descriptor() })]
	rq := &request{Service: a.Service, ctx: a.t.Context(), RequestInfo: &httpapi.RequestInfo{From: a.from, Cookie: func(string) string { return "" }}}
	if !m.Open {
		claims := a.claims()
		rq.Caller = entity.UserCaller(1, claims.User, claims.Device)
		if _, err := call[proto.Message](rq, rq.Caller, &pb.ConnectDeviceRequest{IssuedAt: claims.IssuedAt}); err != nil {
			return nil, err
		}
	}
	if m.Gateway {
		return a.Answer(rq.RequestInfo, req)
	}
	return call[proto.Message](rq, rq.Caller, req)
}

func (a *app) claims() (c auth.Claims) {
	text, err := encoding.DecodeString(strings.Split(a.tokens.AccessToken, ".")[1])
	must(a.t, errors.Join(err, json.Unmarshal(text, &c)))
	return c
}

func (a *app) do(req proto.Message) proto.Message {
	a.t.Helper()
	reply, err := a.try(req)
	must(a.t, err)
	return reply
}

func (a *app) refused(req proto.Message, want entity.Code) string {
	a.t.Helper()
	reply, err := a.try(req)
	if err == nil || entity.Public(err).Code != want {
		a.t.Fatalf("%T = %v, %v; want %s", req, reply, err, want)
	}
	return err.Error()
}

// code requests a sign-in code, reads it from the mailbox, and returns it as a proof.
func (a *app) code(to string) *pb.Proof {
	a.t.Helper()
	sent := a.askCode(to, "")
	if sent.ProofOfWork != "" {
		sent = a.askCode(to, a.solve(sent.ProofOfWork))
	}
	if sent.LongCode {
		return &pb.Proof{Challenge: sent.Challenge, Answer: sixteenDigits.FindString(a.Mailbox.Text())}
	}
	return &pb.Proof{Challenge: sent.Challenge, Answer: sixDigits.FindString(a.Mailbox.Text())}
}

var (
	sixDigits     = regexp.MustCompile(`\b\d{6}\b`)
	sixteenDigits = regexp.MustCompile(`\b\d{4}( ?\d{4}){3}\b`)
)

func with(p *pb.Proof) *pb.FinishSignInRequest { return &pb.FinishSignInRequest{Proof: p} }

func wrong(p *pb.Proof) *pb.Proof {
	return &pb.Proof{Challenge: p.Challenge, Name: p.Name, Answer: "wrong"}
}

func (a *app) finish(req *pb.FinishSignInRequest) *pb.FinishSignInResponse {
	a.t.Helper()
	resp := a.do(req).(*pb.FinishSignInResponse)
	a.tokens = resp.GetTokens()
	return resp
}

// signIn signs in with a code. The app stays signed out if the account requires a second factor.
func (a *app) signIn(to string) *app {
	a.t.Helper()
	a.finish(with(a.code(to)))
	return a
}

// second submits the first proof, and returns the request that completes the sign-in with the second proof.
func (a *app) second(first, second *pb.Proof) *pb.FinishSignInRequest {
	a.t.Helper()
	more := a.finish(with(first)).GetSecondFactor()
	if more == nil {
		a.t.Fatal("one factor was enough")
	}
	return &pb.FinishSignInRequest{Ticket: more.Ticket, Proof: second}
}

// inside checks that the app is signed in to owner's account if and only if want is true.
func (a *app) inside(owner *app, want bool) {
	a.t.Helper()
	if got := a.tokens.GetUserId() == owner.tokens.UserId; got != want {
		a.t.Fatalf("it is in the account: %v, want %v", got, want)
	}
}

func (a *app) list() *pb.ListCredentialsResponse {
	a.t.Helper()
	return a.do(&pb.ListCredentialsRequest{}).(*pb.ListCredentialsResponse)
}

func (a *app) signOut(other *app) {
	a.t.Helper()
	a.do(&pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_DeviceId{DeviceId: other.claims().Device}})
}
