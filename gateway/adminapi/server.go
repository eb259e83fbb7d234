package adminapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http/pprof"
	"runtime"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/valyala/fasthttp"
	"github.com/valyala/fasthttp/fasthttpadaptor"

	"kith.example/actors/entity"
	"kith.example/gateway/auth"
	"kith.example/gateway/httpapi"
)

// InternalConns limits the internal server's connections across its TCP listener and Unix socket. They
// count toward the process's open file limit.
const InternalConns = 256

// Limits of the internal server, whose few clients send only small requests. The write timeout matches the
// duration of a CPU profile.
const (
	internalReadTimeout  = 5 * time.Second
	internalIdleTimeout  = 2 * time.Minute
	internalWriteTimeout = 30 * time.Second
	internalBodyBytes    = 128 << 10 // fits a stored tenant's settings
)

// A Check is a readiness check. It must not block, because load balancers time out after about a second.
type Check struct {
	Name  string
	Ready func() error // returns nil if ready
	Warns bool         // report failures without marking the server unready
}

// InternalDeps are the dependencies of the internal server.
type InternalDeps struct {
	Checks  []Check // run by /readyz
	Metrics interface {
		prometheus.Registerer
		prometheus.Gatherer
	}
	Brief   prometheus.Gatherer // the subset served at /metrics?brief; nil means all metrics
	Admin   Admin               // nil on a gateway, which has no operator socket
	Console Console
	Version string // release version
	Log     *slog.Logger

	DataDir          string   // compared with DataDirHeader
	Socket           string   // path of the operator socket
	Names            []string // host names that requests may use, besides IP addresses and localhost
	MetricsTokenFile string   // contains the bearer token for /metrics; optional
}

// InternalServer serves health checks and operator endpoints on two listeners. The TCP listener
// serves health to any client, and metrics to clients with the metrics token. All other endpoints
// expose data or change state, so they need the Unix socket, where the kernel identifies the user.
// A link issued there gives a browser access to some of them (console.go).
//
// A token on the TCP port would be weaker: any local account can reach that port, and can listen on it and steal the
// token while the server is down. Metrics have a token only because Prometheus cannot use a Unix socket.
type InternalServer struct {
	deps    InternalDeps
	pages   map[string]fasthttp.RequestHandler // by path
	acts    map[string]action                  // by path
	profile fasthttp.RequestHandler            // serves the pprof index and the profiles not listed in pages

	sessions consoleSessions

	address, socket *httpapi.BaseServer
	port            atomic.Pointer[net.TCPAddr] // address of the TCP listener
}

// NewInternal returns an InternalServer. Call Serve and ServeOperator to start it.
func NewInternal(deps InternalDeps) (*InternalServer, error) {
	if deps.MetricsTokenFile != "" {
		if _, err := auth.ReadSecret(deps.MetricsTokenFile); err != nil {
			return nil, fmt.Errorf("read metrics token: %w", err)
		}
	}
	connMetrics, err := httpapi.NewConnMetrics(deps.Metrics, "internal", "the internal listener")
	if err != nil {
		return nil, err
	}
	i := &InternalServer{deps: deps, profile: fasthttpadaptor.NewFastHTTPHandlerFunc(pprof.Index)}
	version := page(ThisBuild(deps.Version))
	i.pages = map[string]fasthttp.RequestHandler{
		"/healthz":           i.healthz,
		"/readyz":            i.readyz,
		"/version":           func(ctx *fasthttp.RequestCtx) { sendJSON(ctx, version) },
		"/metrics":           metricsPage(deps.Metrics, deps.Brief),
		profiles + "cmdline": fasthttpadaptor.NewFastHTTPHandlerFunc(pprof.Cmdline),
		profiles + "profile": fasthttpadaptor.NewFastHTTPHandlerFunc(pprof.Profile),
		profiles + "symbol":  fasthttpadaptor.NewFastHTTPHandlerFunc(pprof.Symbol),
		profiles + "trace":   fasthttpadaptor.NewFastHTTPHandlerFunc(pprof.Trace),
	}
	if deps.Admin != nil {
		i.acts = i.actions()
	}
	if err := i.addConsole(); err != nil {
		return nil, fmt.Errorf("load console: %w", err)
	}
	newServer := func(most int, proven bool) *httpapi.BaseServer {
		return httpapi.NewPlainServer(httpapi.PlainConfig{
			ReadTimeout:  internalReadTimeout,
			IdleTimeout:  internalIdleTimeout,
			WriteTimeout: internalWriteTimeout,
			MaxBodyBytes: internalBodyBytes,
			MaxConns:     most,
			Metrics:      connMetrics,
		}, func(ctx *fasthttp.RequestCtx) { i.serve(ctx, proven) })
	}
	i.address = newServer(InternalConns-operatorConns, false)
	i.socket = newServer(operatorConns, true)
	return i, nil
}

// metricsPage serves /metrics. A full scrape costs up to 16 ms of CPU, mostly for per-method histograms, so load
// tests that poll every second use ?brief. promhttp's name[] filter is no substitute: it still gathers
// everything, and takes 7 ms.
func metricsPage(all, brief prometheus.Gatherer) fasthttp.RequestHandler {
	handler := func(g prometheus.Gatherer) fasthttp.RequestHandler {
		return fasthttpadaptor.NewFastHTTPHandler(promhttp.HandlerFor(g, promhttp.HandlerOpts{
			DisableCompression: true, // Scrapers are local.
		}))
	}
	long, short := handler(all), handler(brief)
	return func(ctx *fasthttp.RequestCtx) {
		if brief != nil && ctx.QueryArgs().Has("brief") {
			short(ctx)
		} else {
			long(ctx)
		}
	}
}

// Serve accepts untrusted connections on ln until Shutdown is called.
func (i *InternalServer) Serve(ln net.Listener) error {
	port, _ := ln.Addr().(*net.TCPAddr)
	i.port.Store(port)
	return i.address.Serve(ln)
}

// ServeOperator accepts operator connections on ln, which must come from ListenOperator.
func (i *InternalServer) ServeOperator(ln net.Listener) error { return i.socket.Serve(ln) }

// Shutdown stops both listeners gracefully. Call it last, so that the operator can
// inspect the process while it shuts down.
func (i *InternalServer) Shutdown(ctx context.Context) error {
	return errors.Join(i.address.Shutdown(ctx), i.socket.Shutdown(ctx))
}

// profiles is the path that net/http/pprof requires.
const profiles = "/debug/pprof/"

// serve handles a request. proven is true if it arrived on the operator socket.
func (i *InternalServer) serve(ctx *fasthttp.RequestCtx, proven bool) {
	path := string(ctx.Path())
	defer func() {
		if r := recover(); r != nil {
			i.deps.Log.Error("internal handler panicked", "path", path, "panic", fmt.Sprintf("%T", r), "stack", string(debug.Stack()))
			httpapi.ProblemOf(entity.ErrInternal).Write(ctx)
		}
	}()
	page := i.pages[path]
	if page == nil && strings.HasPrefix(path, profiles) {
		page = i.profile
	}
	act, acts := i.acts[path]
	refused := i.refuseCrossSite(ctx)
	operator := func() string { return operatorOf(ctx) }
	switch {
	case proven && isConsole(path): // A page served through the socket would have full operator access.
		refused = httpapi.ProblemOf(errConsoleNotOnSocket)
	case proven && i.wrongPort(ctx):
		refused = httpapi.ProblemOf(errOperatorSocketMismatch)
	case refused == nil && proven:
		refused = i.refuseOtherDataDir(ctx)
	case refused != nil:
	case act.console && len(ctx.Request.Header.Peek(consoleHeader)) > 0:
		var name string
		name, refused = i.sessions.operator(ctx)
		operator = func() string { return name }
	case acts || page != nil && !isConsole(path):
		refused = i.operatorOnly(ctx, path)
	}
	switch {
	case refused != nil:
		refused.Write(ctx)
	case path == sessionPath:
		i.sessions.serve(ctx)
	case acts:
		i.administer(ctx, act, operator)
	case page == nil:
		httpapi.ProblemOf(errOperatorPathNotFound).Write(ctx)
	case !ctx.IsGet() && !ctx.IsHead():
		httpapi.MethodNotAllowed("GET", "GET, HEAD").Write(ctx)
	default:
		page(ctx)
	}
}

// healthz is the liveness probe. Base restarts on it rather than on /readyz, which also fails for problems
// that a restart cannot fix, such as a full disk.
func (i *InternalServer) healthz(ctx *fasthttp.RequestCtx) {
	ctx.SetContentType("text/plain; charset=utf-8")
	ctx.SetBodyString("ok\n")
}

// readyz is the readiness probe. Its response includes the result of each check.
func (i *InternalServer) readyz(ctx *fasthttp.RequestCtx) {
	answer := struct {
		Ready  bool              `json:"ready"`
		Checks map[string]string `json:"checks"` // "ok" or an error message
	}{true, map[string]string{}}
	for _, c := range i.deps.Checks {
		answer.Checks[c.Name] = "ok"
		if err := c.Ready(); err != nil {
			answer.Ready = answer.Ready && c.Warns
			answer.Checks[c.Name] = err.Error()
		}
	}
	if !answer.Ready {
		ctx.SetStatusCode(fasthttp.StatusServiceUnavailable)
	}
	sendJSON(ctx, page(answer))
}

func sendJSON(ctx *fasthttp.RequestCtx, body []byte) {
	ctx.SetContentType("application/json")
	ctx.SetBody(body)
}

// A Build describes how a program was built. Unknown values are empty.
type Build struct {
	Version   string `json:"version"`
	Go        string `json:"go"`
	Commit    string `json:"commit,omitempty"`
	Committed string `json:"committed,omitempty"` // commit time in RFC 3339 format
	Modified  bool   `json:"modified,omitempty"`  // there were uncommitted changes
}

// ThisBuild describes the running program. version is its released version.
func ThisBuild(version string) Build {
	answer := Build{Version: version, Go: runtime.Version()}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			switch s.Key {
			case "vcs.revision":
				answer.Commit = s.Value
			case "vcs.time":
				answer.Committed = s.Value
			case "vcs.modified":
				answer.Modified = s.Value == "true"
			}
		}
	}
	return answer
}

// page encodes v as a line of JSON.
func page(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err) // Callers pass only types that always marshal.
	}
	return append(b, '\n')
}
