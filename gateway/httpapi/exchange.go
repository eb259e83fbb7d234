package httpapi

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/gateway/auth"
	"kith.example/gateway/ratelimit"
)

// An Exchange is one request and its response.
type Exchange struct {
	Ctx    *fasthttp.RequestCtx
	Caller entity.Caller // set by authentication, or by the route
	Body   []byte        // see Route.MaxBodyBytes; pooled, so it is valid only until Route.Serve returns

	// RateLimit, if Route.Middleware sets it, replaces the caller's rate limit for this request. It returns
	// zero if the request is allowed, or else the time to wait.
	RateLimit func(r *ratelimit.Requests, p *policy.Policy, now time.Time) time.Duration
	// Essential, if Route.Middleware sets it, exempts an export or a deletion from the tenant's request quota.
	Essential bool
	// StreamsBody, if Route.Middleware sets it, leaves the body unread despite Route.MaxBodyBytes.
	StreamsBody bool

	server  *Server
	route   *route          // Server.notFound until set by withRoute
	began   time.Time       // when the request was fully received
	lease   auth.Lease      // set by withAuth
	allowed func() *Problem // revalidates the server key; nil for user tokens
	scopes  []pb.Op_Scope   // the server key's scopes
	begun   bool            // a command was submitted and may have taken effect

	isPreview bool // the caller has a token of Keys.PreviewToken

	clientSlot netip.Prefix  // the address that withClientLimit has charged, if any
	share      limiter.Lease // see ChargeConnection
}

// Header returns the value of a request header, or "".
func (x *Exchange) Header(name string) string { return string(x.Ctx.Request.Header.Peek(name)) }

// Host returns the request's host name, without the port.
func (x *Exchange) Host() string { return (&url.URL{Host: string(x.Ctx.Host())}).Hostname() }

// Path returns the request's path. It is neither decoded nor normalized, so that an alternative encoding
// cannot bypass a proxy's path rules.
func (x *Exchange) Path() string { return string(x.Ctx.URI().PathOriginal()) }

// PathValue returns the part of Path that matches a wildcard in Route.Path, or "".
func (x *Exchange) PathValue(wildcard string) string {
	value, _ := x.route.pattern.match(x.Path(), wildcard)
	return value
}

// Policy returns the policy of the caller's tenant, or nil if the tenant is not served.
func (x *Exchange) Policy() *policy.Policy { return x.server.policy(x.Caller.Tenant) }

// ResetLatency excludes the time so far from the latency metric. Call it after streaming a request body.
func (x *Exchange) ResetLatency() { x.began = time.Now() }

// WriteJSON replaces the response body with the JSON encoding of body. It does not escape HTML characters.
func (x *Exchange) WriteJSON(body any) error {
	x.Ctx.ResetBody()
	x.Ctx.SetContentType("application/json")
	encoder := json.NewEncoder(x.Ctx)
	encoder.SetEscapeHTML(false)
	return encoder.Encode(body)
}

// internalError returns the problem for a request that failed because of a bug.
func (x *Exchange) internalError() *Problem {
	if x.begun {
		return ProblemOf(errCommandInterrupted)
	}
	return ProblemOf(entity.ErrInternal)
}

// HandlerFunc handles an exchange. It returns a problem to reject the request.
type HandlerFunc func(*Exchange) *Problem

// withMetrics records each request's status and latency.
func (s *Server) withMetrics(next HandlerFunc) HandlerFunc {
	return func(x *Exchange) *Problem {
		x.began = time.Now()
		p := next(x)
		s.metrics.countResponse(x.route, x.Ctx.Response.StatusCode(), time.Since(x.began))
		return p
	}
}

// withProblems writes and logs any problem that next returns.
func (s *Server) withProblems(next HandlerFunc) HandlerFunc {
	return func(x *Exchange) *Problem {
		if p := next(x); p != nil {
			p.Instance = fmt.Sprintf("%016x", rand.Uint64())
			p.Write(x.Ctx)
			if x.route.WriteError != nil {
				x.route.WriteError(x, p)
			}
			p.log(s.log, x.route.Name)
		}
		return nil
	}
}

// WithRecovery converts a panic to an error response, so that it does not crash the process. The server
// applies it to every route. A route needs it only for the goroutines that it starts.
func (s *Server) WithRecovery(next HandlerFunc) HandlerFunc {
	return func(x *Exchange) (p *Problem) {
		defer func() {
			if r := recover(); r != nil {
				s.logPanic(x.route.Name, r)
				p = x.internalError()
			}
		}()
		return next(x)
	}
}

// strictTransportSecurity makes browsers use HTTPS for a year (RFC 6797). It omits includeSubDomains, because other
// servers may use the subdomains.
const strictTransportSecurity = "max-age=31536000"

// withHeaders sets the headers common to all responses.
func (s *Server) withHeaders(next HandlerFunc) HandlerFunc {
	return func(x *Exchange) *Problem {
		SetSecurityHeaders(x.Ctx)
		if s.cfg.HTTPS {
			x.Ctx.Response.Header.Set(fasthttp.HeaderStrictTransportSecurity, strictTransportSecurity)
		}
		return next(x)
	}
}

// SetSecurityHeaders disables MIME sniffing and caching.
func SetSecurityHeaders(ctx *fasthttp.RequestCtx) {
	ctx.Response.Header.Set(fasthttp.HeaderXContentTypeOptions, "nosniff")
	ctx.Response.Header.Set(fasthttp.HeaderCacheControl, "no-store")
}

// withFramingCheck prevents request smuggling by rejecting requests that a proxy might parse differently.
// It also closes the connection, because any remaining data cannot be trusted.
func (s *Server) withFramingCheck(next HandlerFunc) HandlerFunc {
	return func(x *Exchange) *Problem {
		if fault := framingFault(x.Ctx); fault != "" {
			p := ProblemOf(errAmbiguousHTTPFraming.With(fault))
			p.hangUp = true
			return p
		}
		return next(x)
	}
}

// anyOrigin in Config.Origins allows every origin.
const anyOrigin = "*"

// corsMaxAge is how long browsers may cache a preflight response, in seconds. It is short so that
// configuration changes take effect quickly.
const corsMaxAge = "600"

// withCORS sets the CORS headers for allowed origins. dispatch completes the response to preflight
// requests.
func (s *Server) withCORS(next HandlerFunc) HandlerFunc {
	if len(s.cfg.Origins) == 0 {
		return next
	}
	return func(x *Exchange) *Problem {
		h := &x.Ctx.Response.Header
		h.Set(fasthttp.HeaderVary, fasthttp.HeaderOrigin) // Required even if this origin is not allowed.
		origin := x.Header(fasthttp.HeaderOrigin)
		if origin == "" || !slices.Contains(s.cfg.Origins, anyOrigin) && !slices.Contains(s.cfg.Origins, origin) {
			return next(x)
		}
		h.Set(fasthttp.HeaderAccessControlAllowOrigin, origin)
		h.Set(fasthttp.HeaderAccessControlExposeHeaders, x.route.corsHeaders("Retry-After, WWW-Authenticate, Location, Content-Range, Content-Disposition"))
		if x.Ctx.IsOptions() {
			h.Set(fasthttp.HeaderAccessControlAllowMethods, "GET, HEAD, POST, PUT, PATCH, DELETE")
			h.Set(fasthttp.HeaderAccessControlAllowHeaders, x.route.corsHeaders("Authorization, Content-Type, Idempotency-Key, Range, X-Request-ID"))
			h.Set(fasthttp.HeaderAccessControlMaxAge, corsMaxAge)
		}
		return next(x)
	}
}

// withRoute finds the request's route.
func (s *Server) withRoute(next HandlerFunc) HandlerFunc {
	return func(x *Exchange) *Problem {
		x.route = cmp.Or(s.routes.Load().find(x.Path()), s.notFound)
		return next(x)
	}
}

// dispatch checks the HTTP method and runs the route.
func (s *Server) dispatch(x *Exchange) *Problem {
	r := x.route
	if r == s.notFound {
		return ProblemOf(ErrPathNotFound)
	}
	method := string(x.Ctx.Method())
	switch {
	case slices.Contains(r.Methods, method):
		return r.chain(x)
	case method == fasthttp.MethodOptions:
		x.Ctx.Response.Header.Set(fasthttp.HeaderAllow, r.allow())
		for name, value := range r.OptionsHeaders {
			x.Ctx.Response.Header.Set(name, value)
		}
		x.Ctx.SetStatusCode(fasthttp.StatusNoContent)
		return nil
	}
	p := NewProblem(fasthttp.StatusMethodNotAllowed, errHTTPMethodNotAllowed.With(r.allow()))
	p.allow = r.allow()
	return p
}

// corsHeaders appends the route's CORSHeaders to a comma-separated list.
func (r *route) corsHeaders(list string) string {
	for _, name := range r.CORSHeaders {
		list += ", " + name
	}
	return list
}

// allow returns the value of the route's Allow header.
func (r *route) allow() string {
	return strings.Join(append(slices.Clone(r.Methods), fasthttp.MethodOptions), ", ")
}

// hangUp closes the connection after this response. The client can still read the
// response, even if it is still sending.
func hangUp(ctx *fasthttp.RequestCtx) {
	ctx.SetConnectionClose()
	if c, ok := ctx.Conn().(*conn); ok {
		c.unread.Store(true)
	}
}
