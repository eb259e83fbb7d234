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
	"kith/gateway/ratelimit"
	"kith/internal/legal/processors"
	"kith/internal/service/files"
)

// Deps are the dependencies of a Door. All of them but those from Page on are required.
type Deps struct {
	Registry  *entity.Registry
	Submitter invoke.Submitter
	Desk      Desk                                    // for the services that are not in Desks
	Tenant    func(name string) (entity.Tenant, bool) // for server keys
	Tokens    Verifier                                // cached: it is called for every request
	Policy    func(entity.Tenant) *entity.Policy      // nil for a tenant that is not served
	Requests  *ratelimit.Requests                     // shared with WebSocket sessions
	SignOuts  func(entity.Caller) uint32              // changes each time that a device of the caller's user is signed out
	Now       func() time.Time                        // for the request limits
	Metrics   prometheus.Registerer
	Log       *slog.Logger
	Page      fs.FS         // the files of the web client, by path; nil: there is none
	Exporter  Exporter      // nil: people cannot download their data
	Docs      Docs          // nil: there is no documentation
	Depot     *files.Depot  // nil: there are no files
	Sites     func() []Site // nil: public tribes have no pages
	AI        AI            // nil: there is no AI API

	Desks    map[string]Desk                         // by the name of the service that each answers
	Register func(entity.Tenant) processors.Register // for its page, which needs Sites; nil: there is none
}

// A Door is the HTTP server of the API.
type Door struct {
	cfg       Config
	registry  *entity.Registry
	submitter invoke.Submitter
	desk      Desk
	desks     map[string]Desk
	tenant    func(name string) (entity.Tenant, bool)
	tokens    Verifier
	policy    func(entity.Tenant) *entity.Policy
	requests  *ratelimit.Requests
	now       func() time.Time
	log       *slog.Logger

	connect       *entity.Method                          // Devices.Connect
	registrations *ratelimit.Recent[device, registration] // the registered devices
	signOuts      func(entity.Caller) uint32
	metrics       *metrics
	routes        map[string]*route // by path
	exports       exports
	depot         *files.Depot
	links         cipher.AEAD
	sharedLinks   atomic.Pointer[cipher.AEAD]
	leads         sync.Map // *route by path; see Lead
	docs          Docs
	documents     sync.Map // *route by path; see documenting
	showcase      *route   // for all paths below its own; nil: there is none
	nowhere       *route   // for requests that match no route
	inquiries     inquiries
	chain         step
	server        *server
}

// New returns a Door with the limits of cfg. It listens when Serve is called.
func New(cfg Config, deps Deps) (*Door, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	d := &Door{
		cfg: cfg, registry: deps.Registry, submitter: deps.Submitter, tokens: deps.Tokens, policy: deps.Policy,
		docs: deps.Docs, desk: deps.Desk, desks: deps.Desks, tenant: deps.Tenant, now: deps.Now, log: deps.Log, connect: deps.Registry.ByName(connectName),
		requests: deps.Requests, registrations: ratelimit.NewRecent[device, registration](maxRegistrations), signOuts: deps.SignOuts,
	}
	if d.connect == nil {
		return nil, fmt.Errorf("no feature has the method %s, which registers users", connectName)
	}
	m, err := newMetrics(deps.Metrics)
	if err != nil {
		return nil, err
	}
	d.metrics = m
	d.addRoutes()
	if deps.Page != nil {
		d.addCalendars(deps.Sites)
	} else {
		d.addCalendars(nil)
	}
	if deps.Exporter != nil {
		d.addExport(deps.Exporter)
	}
	if d.depot = deps.Depot; d.depot != nil {
		if d.links, err = newLinkCipher(randomLinkKey()); err != nil {
			return nil, err
		}
		d.addUploads()
		d.addDownloads()
	}
	d.addAI(deps.AI)
	if deps.Sites != nil {
		d.addShowcase(deps.Sites, deps.Page != nil)
	}
	if deps.Register != nil {
		d.addRegister(deps.Sites, deps.Register)
	}
	if deps.Page != nil {
		if err := d.addFiles(deps.Page); err != nil {
			return nil, fmt.Errorf("load the files of the web client: %w", err)
		}
	}
	d.chain = d.measured(d.answered(d.recovered(d.headed(d.framed(d.upgraded(d.attributed(d.shared(d.routed))))))))
	d.server = newServer(d.settings(), limits{d.cfg.MaxConns, d.cfg.MaxConnsPerIP, d.cfg.Proxies}, m.crowd)
	return d, nil
}

// settings returns the settings of fasthttp. Its own limit of connections is far above
// that of our listener, so it has no effect.
func (d *Door) settings() *fasthttp.Server {
	s := settings(d.cfg.HeaderTimeout, d.cfg.IdleTimeout, d.cfg.WriteTimeout)
	s.Handler = d.serve
	s.ErrorHandler = d.malformed
	s.ReadBufferSize = d.cfg.MaxHeaderBytes
	// Bodies are read by received. fasthttp insists on reading at least one byte of a
	// body before that.
	s.StreamRequestBody, s.MaxRequestBodySize = true, 1
	return s
}

// serve answers a request that fasthttp could parse.
func (d *Door) serve(ctx *fasthttp.RequestCtx) {
	defer d.caught(ctx)
	d.chain(&exchange{ctx: ctx, route: d.nowhere})
}

// malformed answers a request that fasthttp could not parse. It closes the connection, because
// nobody can tell where the next request begins.
func (d *Door) malformed(ctx *fasthttp.RequestCtx, err error) {
	defer d.caught(ctx)
	var small *fasthttp.ErrSmallBuffer
	var p *problem
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		p = tardy()
	case errors.As(err, &small):
		p = newProblem(fasthttp.StatusRequestHeaderFieldsTooLarge, entity.TooLarge.String(),
			fmt.Sprintf("the header may have at most %d bytes", d.cfg.MaxHeaderBytes))
		p.Limit = d.cfg.MaxHeaderBytes
	default:
		p = refuse(entity.Invalid, "this is not a valid HTTP request")
	}
	p.hangUp = p.Status != fasthttp.StatusRequestTimeout // After a timeout there is nothing to drain.
	x := &exchange{ctx: ctx, route: d.nowhere}
	d.measured(d.answered(d.headed(func(*exchange) *problem { return p })))(x)
}

// caught is deferred. It recovers from panics outside of the handlers, and closes the
// connection. Panics in handlers are handled by recovered.
func (d *Door) caught(ctx *fasthttp.RequestCtx) {
	if r := recover(); r != nil {
		d.panicked("none", r)
		ctx.Response.Reset()
		ctx.SetStatusCode(fasthttp.StatusInternalServerError)
		ctx.SetConnectionClose()
	}
}

// panicked logs and counts a panic. It logs only the type of the panic's value, because
// the value may contain a part of the request.
func (d *Door) panicked(method string, r any) {
	d.log.Error("http handler panicked", "method", method, "panic", fmt.Sprintf("%T", r), "stack", string(debug.Stack()))
	d.metrics.panics.Inc()
}

// Serve serves the connections of ln until Shutdown. It returns an error if ln fails
// permanently.
func (d *Door) Serve(ln net.Listener) error { return d.server.serve(ln) }

// Shutdown accepts no more connections and waits for the requests in progress. When ctx
// ends, it closes the connections that are still open and returns an error.
// Answers of models are ended at once, because they may take half an hour.
func (d *Door) Shutdown(ctx context.Context) error {
	d.inquiries.end(entity.Errorf(entity.Overloaded, "the server is stopping; try again"))
	return d.server.shutdown(ctx)
}
