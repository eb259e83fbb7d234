// Package httpapitest runs an httpapi.Server without entities, for tests of a service's routes.
package httpapitest

import (
	"hash/crc32"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"slices"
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
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
)

// Burst is the number of requests that each user may make. The server's clock does not advance.
const Burst = 20

// A Server is a running httpapi.Server. It accepts any user ID as that user's bearer token, and trusts
// X-Forwarded-For.
type Server struct {
	*httpapi.Server
	url      string
	answer   atomic.Pointer[func(*entity.Call) entity.Result]
	signOuts atomic.Uint32
}

var registry = sync.OnceValues(func() (*entity.Registry, error) { return entity.New(feature.All...) })

// Start serves the routes that mount adds, until the test ends.
func Start(t *testing.T, mount func(*httpapi.Server) error) *Server {
	t.Helper()
	r, err := registry()
	must(t, err)
	p, _ := policy.Profile("dev")
	ratelimit.RequestsPerMinute.Set(&p, 60)
	ratelimit.RequestBurst.Set(&p, Burst)
	s := &Server{}
	cfg := httpapi.DefaultConfig()
	now := time.Now()
	s.Answer(func(*entity.Call) entity.Result { return entity.Result{Err: entity.ErrInternal} })
	cfg.Proxies = ratelimit.Proxies{netip.MustParsePrefix("127.0.0.1/32")}
	s.Server, err = httpapi.New(cfg, httpapi.Deps{
		Registry:  r,
		Submitter: s,
		Tokens:    s,
		Requests:  ratelimit.NewRequests(new(tenancy.Registry)),
		Metrics:   prometheus.NewRegistry(),
		Log:       slog.New(slog.DiscardHandler),
		Policy:    func(entity.Tenant) *policy.Policy { return &p },
		SignOuts:  func(entity.Caller) uint32 { return s.signOuts.Load() },
		Now:       func() time.Time { return now },
	})
	must(t, err)
	must(t, mount(s.Server))
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	s.url = "http://" + ln.Addr().String()
	served := make(chan error, 1)
	go func() { served <- s.Serve(ln) }()
	t.Cleanup(func() {
		_ = s.Shutdown(t.Context()) // The context is already canceled, so open connections are closed.
		must(t, <-served)
	})
	return s
}

// Caller returns the caller that a user's token authenticates.
func Caller(user string) entity.Caller {
	return entity.Caller{Tenant: 1, User: user, Number: uint64(crc32.ChecksumIEEE([]byte(user))), Device: "phone"}
}

// Answer sets the function that answers all calls to entities, except for Devices.Connect.
func (s *Server) Answer(f func(*entity.Call) entity.Result) { s.answer.Store(&f) }

// SignOut signs out all devices.
func (s *Server) SignOut() { s.signOuts.Add(1) }

// Do sends a request over a new connection. header lists names and values in turn. The response's body is
// closed when the test ends.
func (s *Server) Do(t *testing.T, method, path, body string, header ...string) *http.Response {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, s.url+path, strings.NewReader(body))
	must(t, err)
	for field := range slices.Chunk(header, 2) {
		req.Header.Set(field[0], field[1])
	}
	resp, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(req)
	must(t, err)
	t.Cleanup(func() { _ = resp.Body.Close() }) // The server may have aborted the response.
	return resp
}

// Verify implements httpapi.Verifier.
func (s *Server) Verify(token string, _ netip.Addr) (entity.Caller, auth.Lease, *entity.Error) {
	return Caller(token), auth.Lease{}, nil
}

// Submit implements invoke.Submitter.
func (s *Server) Submit(c *entity.Call, done func(entity.Result)) {
	switch _, connects := c.Req.(*pb.ConnectDeviceRequest); {
	case !connects:
		done((*s.answer.Load())(c))
	case s.signOuts.Load() > 0:
		done(entity.Result{Err: auth.ErrTokenRequired})
	default:
		done(entity.Result{Reply: &pb.ConnectDeviceResponse{}})
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
