package httpapi

import (
	"context"
	"crypto/cipher"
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

	"kith/actors/entity"
	"kith/actors/invoke"
	"kith/actors/policy"
	"kith/gateway/ratelimit"
	"kith/internal/legal/processors"
	"kith/internal/service/files"
)

// Deps are the dependencies of a Server. All of them but those from Page on are required.
type Deps struct {
	Registry  *entity.Registry
	Submitter invoke.Submitter
	Handler   Handler                                 // for the services that are not in Handlers
	Tenant    func(name string) (entity.Tenant, bool) // for server keys
	Tokens    Verifier                                // cached: it is called for every request
	Policy    func(entity.Tenant) *policy.Policy      // nil for a tenant that is not served
	Requests  *ratelimit.Requests                     // shared with WebSocket sessions
	SignOuts  func(entity.Caller) uint32              // changes each time that a device of the caller's user is signed out
	Now       func() time.Time                        // for the request limits
	Metrics   prometheus.Registerer
	Log       *slog.Logger
	Page      fs.FS          // the files of the web client, by path; nil: there is none
	Exporter  Exporter       // nil: people cannot download their data
	Docs      Docs           // nil: there is no documentation
	Files     *files.Service // nil: there are no files
	Sites     func() []Site  // nil: public tribes have no pages
	AI        AI             // nil: there is no AI API

	Handlers   map[string]Handler                      // by the name of the service that each answers
	Processors func(entity.Tenant) processors.Register // for its page, which needs Sites; nil: there is none
}

// Server serves the public HTTP API.
type Server struct {
	cfg       Config
	registry  *entity.Registry
	submitter invoke.Submitter
	handler   Handler
	handlers  map[string]Handler
	tenant    func(name string) (entity.Tenant, bool)
	tokens    Verifier
	policy    func(entity.Tenant) *policy.Policy
	requests  *ratelimit.Requests
	now       func() time.Time
	log       *slog.Logger

	connect       *entity.Method                         // Devices.Connect
	registrations *ratelimit.Cache[device, registration] // the registered devices
	signOuts      func(entity.Caller) uint32
	metrics       *metrics
	routes        map[string]*route // by path
	exports       exports
	files         *files.Service
	links         cipher.AEAD
	sharedLinks   atomic.Pointer[cipher.AEAD]
	redirects     sync.Map // *route by path; see Redirect
	docs          Docs
	documents     sync.Map // *route by path; see docsRoute
	publicPages   *route   // for all paths below its own; nil: there is none
	notFound      *route   // for requests that match no route
	aiRequests    aiRequests
	chain         handlerFunc
	base          *baseServer
}

// New returns a Server with the limits of cfg. It listens when Serve is called.
func New(cfg Config, deps Deps) (*Server, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	s := &Server{
		cfg: cfg, registry: deps.Registry, submitter: deps.Submitter, tokens: deps.Tokens, policy: deps.Policy,
		docs: deps.Docs, handler: deps.Handler, handlers: deps.Handlers, tenant: deps.Tenant, now: deps.Now, log: deps.Log, connect: deps.Registry.ByName(connectName),
		requests: deps.Requests, registrations: ratelimit.NewCache[device, registration](maxRegistrations), signOuts: deps.SignOuts,
	}
	if s.connect == nil {
		return nil, fmt.Errorf("no feature has the method %s, which registers users", connectName)
	}
	m, err := newMetrics(deps.Metrics)
	if err != nil {
		return nil, err
	}
	s.metrics = m
	s.addRoutes()
	if deps.Page != nil {
		s.addCalendars(deps.Sites)
	} else {
		s.addCalendars(nil)
	}
	if deps.Exporter != nil {
		s.addExport(deps.Exporter)
	}
	if s.files = deps.Files; s.files != nil {
		if s.links, err = newLinkCipher(randomLinkKey()); err != nil {
			return nil, err
		}
		s.addUploads()
		s.addDownloads()
	}
	s.addAI(deps.AI)
	if deps.Sites != nil {
		s.addPublicPages(deps.Sites, deps.Page != nil)
	}
	if deps.Processors != nil {
		s.addProcessors(deps.Sites, deps.Processors)
	}
	if deps.Page != nil {
		if err := s.addStaticFiles(deps.Page); err != nil {
			return nil, fmt.Errorf("load the files of the web client: %w", err)
		}
	}
	s.chain = s.withMetrics(s.withProblems(s.withRecovery(s.withHeaders(s.withFramingCheck(s.withUpgrade(s.withClientLimit(s.withCORS(s.dispatch))))))))
	s.base = newBaseServer(s.settings(), limits{s.cfg.MaxConns, s.cfg.MaxConnsPerIP, s.cfg.Proxies}, m.connMetrics)
	return s, nil
}

// settings returns the settings of fasthttp. Its own limit of connections is far above
// that of our listener, so it has no effect.
func (s *Server) settings() *fasthttp.Server {
	srv := settings(s.cfg.HeaderTimeout, s.cfg.IdleTimeout, s.cfg.WriteTimeout)
	srv.Handler = s.serve
	srv.ErrorHandler = s.serveMalformed
	srv.ReadBufferSize = s.cfg.MaxHeaderBytes
	// Bodies are read by withBody. fasthttp insists on reading at least one byte of a
	// body before that.
	srv.StreamRequestBody, srv.MaxRequestBodySize = true, 1
	return srv
}

// serve answers a request that fasthttp could parse.
func (s *Server) serve(ctx *fasthttp.RequestCtx) {
	defer s.recoverPanic(ctx)
	s.chain(&exchange{ctx: ctx, route: s.notFound})
}

// serveMalformed answers a request that fasthttp could not parse. It closes the connection, because
// nobody can tell where the next request begins.
func (s *Server) serveMalformed(ctx *fasthttp.RequestCtx, err error) {
	defer s.recoverPanic(ctx)
	var small *fasthttp.ErrSmallBuffer
	var p *problem
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		p = requestTimeout()
	case errors.As(err, &small):
		p = newProblem(fasthttp.StatusRequestHeaderFieldsTooLarge, entity.TooLarge.String(),
			fmt.Sprintf("the header may have at most %d bytes", s.cfg.MaxHeaderBytes))
		p.Limit = s.cfg.MaxHeaderBytes
	default:
		p = refuse(entity.Invalid, "this is not a valid HTTP request")
	}
	p.hangUp = p.Status != fasthttp.StatusRequestTimeout // After a timeout there is nothing to drain.
	x := &exchange{ctx: ctx, route: s.notFound}
	s.withMetrics(s.withProblems(s.withHeaders(func(*exchange) *problem { return p })))(x)
}

// recoverPanic is deferred. It recovers from panics outside of the handlers, and closes the
// connection. Panics in handlers are handled by withRecovery.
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

// Serve serves the connections of ln until Shutdown. It returns an error if ln fails
// permanently.
func (s *Server) Serve(ln net.Listener) error { return s.base.serve(ln) }

// Shutdown accepts no more connections and waits for the requests in progress. When ctx
// ends, it closes the connections that are still open and returns an error.
// Answers of models are ended at once, because they may take half an hour.
func (s *Server) Shutdown(ctx context.Context) error {
	s.aiRequests.end(entity.Errorf(entity.Overloaded, "the server is stopping; try again"))
	return s.base.shutdown(ctx)
}
