package httpapi

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/auth"
	"kith/internal/service/publicpages"
)

// An exchange holds the state of one request as it passes through the middleware.
type exchange struct {
	ctx     *fasthttp.RequestCtx
	route   *route          // Server.notFound until set by dispatch
	began   time.Time       // when the request was fully received
	caller  entity.Caller   // set by withAuth
	lease   auth.Lease      // set by withAuth
	body    []byte          // set by withBody; pooled, so it must not be retained
	allowed func() *problem // revalidates the server key; nil for user tokens
	scopes  []pb.Op_Scope   // the server key's scopes
	begun   bool            // a command was submitted and may have taken effect
	place   *pb.FilePlace   // set by withFileLink
	byLink  bool            // the request uses a file link, and caller is the link's creator
}

func (x *exchange) header(name string) string { return string(x.ctx.Request.Header.Peek(name)) }

// lastSegment returns the last segment of the request path.
func (x *exchange) lastSegment() string {
	path := string(x.ctx.URI().PathOriginal())
	return path[strings.LastIndexByte(path, '/')+1:]
}

// internalError returns the problem for a request that failed because of a bug.
func (x *exchange) internalError() *problem {
	if x.begun {
		return problemFromError(errCommandInterrupted)
	}
	return problemFromError(entity.ErrInternal)
}

// handlerFunc handles an exchange. It returns a problem to reject the request.
type handlerFunc func(*exchange) *problem

// withMetrics records each request's status and latency.
func (s *Server) withMetrics(next handlerFunc) handlerFunc {
	return func(x *exchange) *problem {
		x.began = time.Now()
		p := next(x)
		s.metrics.countResponse(x.route, x.ctx.Response.StatusCode(), time.Since(x.began))
		return p
	}
}

// withProblems writes and logs any problem that next returns.
func (s *Server) withProblems(next handlerFunc) handlerFunc {
	return func(x *exchange) *problem {
		if p := next(x); p != nil {
			p.Instance = fmt.Sprintf("%016x", rand.Uint64())
			if p.write(x.ctx); x.route.ai {
				p.rewriteForAI(x.ctx)
			}
			p.log(s.log, x.route.name)
		}
		return nil
	}
}

// withRecovery converts a panic to an error response, so that it does not crash the process.
func (s *Server) withRecovery(next handlerFunc) handlerFunc {
	return func(x *exchange) (p *problem) {
		defer func() {
			if r := recover(); r != nil {
				s.logPanic(x.route.name, r)
				p = x.internalError()
			}
		}()
		return next(x)
	}
}

// withHeaders sets the headers common to all responses.
func (s *Server) withHeaders(next handlerFunc) handlerFunc {
	return func(x *exchange) *problem {
		setSecurityHeaders(x.ctx)
		return next(x)
	}
}

// setSecurityHeaders disables MIME sniffing and caching.
func setSecurityHeaders(ctx *fasthttp.RequestCtx) {
	ctx.Response.Header.Set(fasthttp.HeaderXContentTypeOptions, "nosniff")
	ctx.Response.Header.Set(fasthttp.HeaderCacheControl, "no-store")
}

// withFramingCheck prevents request smuggling by rejecting requests that a proxy might parse differently.
// It also closes the connection, because any remaining data cannot be trusted.
func (s *Server) withFramingCheck(next handlerFunc) handlerFunc {
	return func(x *exchange) *problem {
		if fault := framingFault(x.ctx); fault != "" {
			p := problemFromError(errAmbiguousHTTPFraming.With(fault))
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
func (s *Server) withCORS(next handlerFunc) handlerFunc {
	if len(s.cfg.Origins) == 0 {
		return next
	}
	return func(x *exchange) *problem {
		h := &x.ctx.Response.Header
		h.Set(fasthttp.HeaderVary, fasthttp.HeaderOrigin) // Required even if this origin is not allowed.
		origin := x.header(fasthttp.HeaderOrigin)
		if origin == "" || !slices.Contains(s.cfg.Origins, anyOrigin) && !slices.Contains(s.cfg.Origins, origin) {
			return next(x)
		}
		h.Set(fasthttp.HeaderAccessControlAllowOrigin, origin)
		h.Set(fasthttp.HeaderAccessControlExposeHeaders, "Retry-After, WWW-Authenticate, Location, Content-Range, Content-Disposition, "+
			"Tus-Resumable, Tus-Version, Tus-Extension, Upload-Offset, Upload-Length, Upload-Expires")
		if x.ctx.IsOptions() {
			h.Set(fasthttp.HeaderAccessControlAllowMethods, "GET, HEAD, POST, PATCH, DELETE")
			h.Set(fasthttp.HeaderAccessControlAllowHeaders, "Authorization, Content-Type, Idempotency-Key, Range, X-HTTP-Method-Override, X-Request-ID, "+
				"Tus-Resumable, Upload-Offset, Upload-Length, Upload-Metadata, Upload-Checksum")
			h.Set(fasthttp.HeaderAccessControlMaxAge, corsMaxAge)
		}
		return next(x)
	}
}

// dispatch routes a request. It matches the raw path without decoding or normalizing it, so that an
// alternative encoding cannot bypass a proxy's path rules.
func (s *Server) dispatch(x *exchange) *problem {
	path := string(x.ctx.URI().PathOriginal())
	r := s.routes[path]
	if r == nil {
		r = s.parentRoute(path)
	}
	if r == nil && strings.HasPrefix(path, publicpages.Prefix) {
		r = s.publicPages
	}
	if r == nil {
		r = s.redirectRoute(path)
	}
	if r == nil {
		r = s.docsRoute(path)
	}
	if r == nil {
		return problemFromError(errPathNotFound)
	}
	x.route = r
	method := string(x.ctx.Method())
	switch {
	case slices.Contains(r.verbs, method):
		return r.serve(x)
	case method == fasthttp.MethodOptions:
		x.ctx.Response.Header.Set(fasthttp.HeaderAllow, r.allow())
		for _, field := range r.options {
			x.ctx.Response.Header.Set(field[0], field[1])
		}
		x.ctx.SetStatusCode(fasthttp.StatusNoContent)
		return nil
	}
	p := newProblem(fasthttp.StatusMethodNotAllowed, errHTTPMethodNotAllowed.With(r.allow()))
	p.allow = r.allow()
	return p
}

// parentRoute returns the prefix route for path's parent directory, or nil.
func (s *Server) parentRoute(path string) *route {
	if r := s.routes[path[:strings.LastIndexByte(path, '/')+1]]; r != nil && r.below {
		return r
	}
	return nil
}

// allow returns the value of the route's Allow header.
func (r *route) allow() string {
	return strings.Join(append(slices.Clone(r.verbs), fasthttp.MethodOptions), ", ")
}

// hangUp closes the connection after this response. The client can still read the
// response, even if it is still sending.
func hangUp(ctx *fasthttp.RequestCtx) {
	ctx.SetConnectionClose()
	if c, ok := ctx.Conn().(*conn); ok {
		c.unread.Store(true)
	}
}
