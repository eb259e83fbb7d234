package httpapi

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/gateway/auth"
	"kith.example/gateway/ratelimit"
)

// sharedRegistry is built once, because that takes longer than most tests.
var sharedRegistry = sync.OnceValues(func() (*entity.Registry, error) { return entity.New(feature.All...) })

// registry is the registry of the real server.
func registry(tb testing.TB) *entity.Registry {
	tb.Helper()
	r, err := sharedRegistry()
	if err != nil {
		tb.Fatal(err)
	}
	return r
}

// fakeNode is an in-memory Submitter that records its calls. Tests can configure its replies.
type fakeNode struct {
	mu     sync.Mutex // guards the fields below
	calls  []*entity.Call
	answer func(c *entity.Call, done func(entity.Result)) // if nil, the function ordinary replies
}

func (n *fakeNode) Submit(c *entity.Call, done func(entity.Result)) {
	n.mu.Lock()
	n.calls = append(n.calls, c)
	answer := n.answer
	n.mu.Unlock()
	if answer == nil || c.Method.Name == connectName {
		answer = ordinary
	}
	answer(c, done)
}

// ordinary is fakeNode's default handler. Like a real host, it replies from another goroutine.
func ordinary(c *entity.Call, done func(entity.Result)) {
	go func() {
		switch req := c.Req.(type) {
		case *pb.SendRequest:
			done(entity.Result{Reply: &pb.SendResponse{Seq: 7, At: 1_700_000_000_000}})
		case *pb.HistoryRequest:
			done(entity.Result{Reply: &pb.HistoryResponse{MoreBefore: req.GetBefore() > 0}})
		default:
			done(entity.Result{Reply: &pb.ConnectDeviceResponse{}})
		}
	}()
}

// refusing answers all calls with the same error.
func refusing(e *entity.Error) func(*entity.Call, func(entity.Result)) {
	return func(_ *entity.Call, done func(entity.Result)) { go done(entity.Result{Err: e}) }
}

func (n *fakeNode) answers(f func(*entity.Call, func(entity.Result))) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.answer = f
}

// asked returns the calls of a method so far.
func (n *fakeNode) asked(method string) (calls []*entity.Call) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, c := range n.calls {
		if c.Method.Name == method {
			calls = append(calls, c)
		}
	}
	return calls
}

// fixture is a Server on loopback with its dependencies.
type fixture struct {
	server   *Server
	ln       net.Listener
	addr     string
	node     *fakeNode
	metrics  *prometheus.Registry
	requests *ratelimit.Requests // the rate limiter that all transports share
	log      *syncBuffer
	key      ed25519.PrivateKey
	served   chan error // receives Serve's result
	signOuts atomic.Uint32

	mu     sync.Mutex // guards the fields below
	policy policy.Policy
	clock  time.Time
}

// syncBuffer is a log that can be read while it is written.
type syncBuffer struct {
	mu sync.Mutex // guards the fields below
	b  bytes.Buffer
}

func (s *syncBuffer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.Write(p)
}

func (s *syncBuffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.String()
}

// start serves the HTTP API until the test ends.
func start(tb testing.TB, change func(*Config)) *fixture {
	tb.Helper()
	fx := prepare(tb, change)
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}
	fx.listen(tb, ln)
	return fx
}

// listen serves fx.server until the test ends.
func (fx *fixture) listen(tb testing.TB, ln net.Listener) {
	tb.Helper()
	fx.ln = ln
	fx.addr = ln.Addr().String()
	go func() { fx.served <- fx.server.Serve(ln) }()
	tb.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
		defer cancel()
		_ = fx.server.Shutdown(ctx) // Shutdown times out if the test left connections open.
		if err := <-fx.served; err != nil {
			tb.Errorf("Serve = %v, want nil", err)
		}
	})
}

// prepare makes a Server that does not listen.
func prepare(tb testing.TB, change func(*Config)) *fixture {
	tb.Helper()
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		tb.Fatal(err)
	}
	dev, _ := policy.Profile("dev")
	fx := &fixture{
		node: &fakeNode{}, metrics: prometheus.NewRegistry(), requests: ratelimit.NewRequests(new(tenancy.Registry)), log: &syncBuffer{}, key: key,
		served: make(chan error, 1), policy: dev, clock: time.Now(),
	}
	tenants := map[string]*auth.Tenant{
		"one": {Name: "one", Number: 1, Keys: []auth.Key{auth.OwnKey(key)}, Policy: &dev},
		"two": {Name: "two", Number: 2, Keys: []auth.Key{auth.OwnKey(key)}, Policy: &dev},
	}
	verifier := auth.NewVerifier(func(name string) *auth.Tenant { return tenants[name] }, time.Now)
	cfg := DefaultConfig()
	if change != nil {
		change(&cfg)
	}
	fx.server, err = New(cfg, Deps{
		Registry:  registry(tb),
		Submitter: fx.node,
		Tokens:    auth.NewCache(verifier, auth.DefaultCacheSize),
		Policy:    fx.policyOf,
		Requests:  fx.requests,
		SignOuts:  func(entity.Caller) uint32 { return fx.signOuts.Load() },
		Now:       fx.now,
		Metrics:   fx.metrics,
		Log:       slog.New(slog.NewTextHandler(fx.log, &slog.HandlerOptions{Level: slog.LevelDebug})),
	})
	if err != nil {
		tb.Fatal(err)
	}
	return fx
}

func (fx *fixture) policyOf(entity.Tenant) *policy.Policy {
	fx.mu.Lock()
	defer fx.mu.Unlock()
	p := fx.policy
	return &p
}

func (fx *fixture) now() time.Time {
	fx.mu.Lock()
	defer fx.mu.Unlock()
	return fx.clock
}

// token returns a token for a user's device.
func (fx *fixture) token(tb testing.TB, tenant, user, device string) string {
	tb.Helper()
	now := time.Now().Unix()
	token, err := auth.Mint(fx.key, auth.Claims{User: user, Tenant: tenant, Device: device, IssuedAt: now, Expires: now + 3600})
	if err != nil {
		tb.Fatal(err)
	}
	return token
}

// request returns one of ann's POST requests, which the test may change.
func (fx *fixture) request(tb testing.TB, method, body string) *http.Request {
	tb.Helper()
	r, err := http.NewRequest(http.MethodPost, "http://"+fx.addr+"/v1/"+method, strings.NewReader(body))
	if err != nil {
		tb.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+fx.token(tb, "one", "ann", "phone"))
	r.Header.Set("Content-Type", "application/json")
	return r
}

// do sends a request over a new connection.
func do(tb testing.TB, r *http.Request) (*http.Response, []byte) {
	tb.Helper()
	return doBy(tb, &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}, r)
}

func doBy(tb testing.TB, client *http.Client, r *http.Request) (*http.Response, []byte) {
	tb.Helper()
	resp, err := client.Do(r)
	if err != nil {
		tb.Fatal(err)
	}
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		tb.Fatal(err)
	}
	if err := resp.Body.Close(); err != nil {
		tb.Fatal(err)
	}
	return resp, body
}

// wantProblem checks that a response is a problem with the given status and code, and
// returns it.
func wantProblem(tb testing.TB, resp *http.Response, body []byte, status int, code string) Problem {
	tb.Helper()
	var p Problem
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&p); err != nil {
		tb.Fatalf("status %d, body %q is not a problem response: %v", resp.StatusCode, body, err)
	}
	if got := resp.Header.Get("Content-Type"); got != "application/problem+json" {
		tb.Errorf("Content-Type = %q, want application/problem+json", got)
	}
	if resp.StatusCode != status || p.Status != status {
		tb.Errorf("status = %d, in the body %d, want %d: %s", resp.StatusCode, p.Status, status, p.Detail)
	}
	if p.Code != code || p.Type != "kith:"+code {
		tb.Errorf("code = %q, type %q, want %q: %s", p.Code, p.Type, code, p.Detail)
	}
	if p.Title == "" || p.Detail == "" || p.Instance == "" {
		tb.Errorf("problem = %+v, want a title, a detail and an instance", p)
	}
	if got := resp.Header.Get("X-Content-Type-Options"); got != "nosniff" {
		tb.Errorf("X-Content-Type-Options = %q, want nosniff", got)
	}
	return p
}

// counted returns the value of a counter or gauge, or the number of observations of a
// histogram, with labels as in "method=a,code=b".
func (fx *fixture) counted(tb testing.TB, name, labels string) float64 {
	tb.Helper()
	families, err := fx.metrics.Gather()
	if err != nil {
		tb.Fatal(err)
	}
	for _, f := range families {
		for _, m := range f.Metric {
			var has []string
			for _, l := range m.Label {
				has = append(has, l.GetName()+"="+l.GetValue())
			}
			if f.GetName() == name && strings.Join(has, ",") == labels {
				return m.GetCounter().GetValue() + m.GetGauge().GetValue() + float64(m.GetHistogram().GetSampleCount())
			}
		}
	}
	return 0
}
