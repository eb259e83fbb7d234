package httpapi

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/valyala/fasthttp"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/limiter"
	"kith.example/actors/policy"
	"kith.example/gateway/activity"
	"kith.example/gateway/ratelimit"
)

// Deps contains the dependencies of a Server. Only Page and Activity are optional.
type Deps struct {
	Registry  *entity.Registry
	Submitter invoke.Submitter
	Tenant    func(name string) (entity.Tenant, bool) // resolves the tenant name in a server key
	Tokens    Verifier                                // called on every request, so it should cache
	Policy    func(entity.Tenant) *policy.Policy      // returns nil for an unknown tenant
	Requests  *ratelimit.Requests                     // shared with WebSocket sessions
	SignOuts  func(entity.Caller) uint32              // returns a counter that changes whenever one of the user's devices is signed out
	Now       func() time.Time                        // clock for rate limits
	Activity  *activity.Recorder
	Metrics   prometheus.Registerer
	Log       *slog.Logger
	Page      fs.FS // web client files; nil disables the web client
	Map       MapConfig
	Connect   []string    // other origins that the web client may connect to
	KeyUsed   KeyObserver // may be nil
}

// Server serves the public HTTP API.
type Server struct {
	cfg          Config
	registry     *entity.Registry
	submitter    invoke.Submitter
	handlers     map[string]Handler
	methodRoutes map[string]*route // the public methods, by the full name of their request
	tenant       func(name string) (entity.Tenant, bool)
	tokens       Verifier
	policy       func(entity.Tenant) *policy.Policy
	requests     *ratelimit.Requests
	clients      *ratelimit.Addresses // counts the requests in progress
	busy         *limiter.Pool        // see ChargeConnection
	now          func() time.Time
	log          *slog.Logger

	connect       *entity.Method // Devices.Connect
	registrations *ratelimit.Cache[device, registration]
	signOuts      func(entity.Caller) uint32
	activity      *activity.Recorder
	keyUsed       KeyObserver
	metrics       *metrics
	mounting      sync.Mutex // held while routes is replaced
	routes        atomic.Pointer[routeTable]
	notFound      *route // for requests that match no route
	ctx           context.Context
	cancel        context.CancelCauseFunc
	chain         HandlerFunc
	base          *BaseServer
}

// New validates cfg and returns a Server. Call Serve to start it.
func New(cfg Config, deps Deps) (*Server, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	s := &Server{
		cfg: cfg, registry: deps.Registry, submitter: deps.Submitter, tokens: deps.Tokens, policy: deps.Policy,
		handlers: map[string]Handler{}, tenant: deps.Tenant, now: deps.Now, log: deps.Log, connect: deps.Registry.ByName(connectName),
		requests: deps.Requests, registrations: ratelimit.NewCache[device, registration](maxRegistrations), signOuts: deps.SignOuts,
		activity: deps.Activity, keyUsed: deps.KeyUsed,
	}
	if s.connect == nil {
		return nil, fmt.Errorf("no feature provides the method %s, which registers users", connectName)
	}
	m, err := newMetrics(deps.Metrics)
	if err != nil {
		return nil, err
	}
	s.metrics = m
	s.notFound = s.newRoute(Route{Name: "none"}, nil)
	s.routes.Store(&routeTable{literal: map[string]*route{}})
	if err := errors.Join(s.addMethods(), s.addHome(deps.Page, deps.Map, deps.Connect)); err != nil {
		return nil, err
	}
	s.ctx, s.cancel = context.WithCancelCause(context.Background())
	s.chain = s.withMetrics(s.withProblems(s.WithRecovery(s.withHeaders(s.withFramingCheck(
		s.withUpgrade(s.withRoute(s.withClientLimit(s.withCORS(s.dispatch)))))))))
	s.clients = ratelimit.NewAddresses(s.cfg.MaxConnsPerIP)
	s.busy = s.requests.Tenants.Limiter().NewPool(busyConfig(s.cfg.MaxConns))
	s.base = newBaseServer(s.settings(), limits{s.cfg.MaxConns, s.cfg.Proxies}, m.connMetrics)
	return s, nil
}

// Config returns the server's limits and timeouts.
func (s *Server) Config() Config { return s.cfg }

// Now reads the clock for rate limits, Deps.Now.
func (s *Server) Now() time.Time { return s.now() }

// Context returns a context that is canceled with entity.ErrServerStopping when Shutdown begins. A
// long-running request must end then, or it delays the shutdown.
func (s *Server) Context() context.Context { return s.ctx }

// settings returns the fasthttp configuration. It leaves fasthttp's connection limit at the default,
// because listener enforces a much lower one.
func (s *Server) settings() *fasthttp.Server {
	srv := settings(s.cfg.HeaderTimeout, s.cfg.IdleTimeout, s.cfg.WriteTimeout)
	srv.Handler = s.serve
	srv.ErrorHandler = s.serveMalformed
	srv.ReadBufferSize = s.cfg.MaxHeaderBytes
	// Stream bodies so that withBody can read them. fasthttp always prefetches at least one byte.
	srv.StreamRequestBody = true
	srv.MaxRequestBodySize = 1
	return srv
}

func (s *Server) serve(ctx *fasthttp.RequestCtx) {
	defer s.recoverPanic(ctx)
	s.chain(&Exchange{Ctx: ctx, server: s, route: s.notFound})
}

// serveMalformed responds to a request that fasthttp could not parse. The connection is closed, because
// the start of the next request is unknown.
func (s *Server) serveMalformed(ctx *fasthttp.RequestCtx, err error) {
	defer s.recoverPanic(ctx)
	var small *fasthttp.ErrSmallBuffer
	var p *Problem
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		p = requestTimeout()
	case errors.As(err, &small):
		p = NewProblem(fasthttp.StatusRequestHeaderFieldsTooLarge, errHeadersTooLarge.With(s.cfg.MaxHeaderBytes))
		p.Limit = s.cfg.MaxHeaderBytes
	default:
		p = ProblemOf(errMalformedHTTP)
	}
	p.hangUp = p.Status != fasthttp.StatusRequestTimeout // After a timeout there is nothing to drain.
	x := &Exchange{Ctx: ctx, server: s, route: s.notFound}
	s.withMetrics(s.withProblems(s.withHeaders(func(*Exchange) *Problem { return p })))(x)
}

// recoverPanic handles panics that occur outside WithRecovery, and closes the connection. It must be
// deferred.
func (s *Server) recoverPanic(ctx *fasthttp.RequestCtx) {
	if r := recover(); r != nil {
		s.logPanic("none", r)
		ctx.Response.Reset()
		ctx.SetStatusCode(fasthttp.StatusInternalServerError)
		ctx.SetConnectionClose()
	}
}

// logPanic logs and counts a panic. It logs only the type of the panic's value, because
// the value may contain a part of the request.
func (s *Server) logPanic(method string, r any) {
	s.log.Error("http handler panicked", "method", method, "panic", fmt.Sprintf("%T", r), "stack", string(debug.Stack()))
	s.metrics.panics.Inc()
}

// Serve accepts connections on ln until Shutdown is called. It returns an error if ln fails permanently.
func (s *Server) Serve(ln net.Listener) error { return s.base.Serve(ln) }

// Shutdown stops accepting connections and waits for in-flight requests. If ctx is done first, it closes
// the remaining connections and returns an error.
func (s *Server) Shutdown(ctx context.Context) error {
	s.cancel(entity.ErrServerStopping)
	return s.base.Shutdown(ctx)
}
