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

// An exchange is one request and its response on their way through the middleware.
type exchange struct {
	ctx     *fasthttp.RequestCtx
	route   *route          // Server.notFound until dispatch has found it
	began   time.Time       // when the request was complete
	caller  entity.Caller   // set by withAuth
	lease   auth.Lease      // of the caller's token
	body    []byte          // set by withBody; reused for other requests, so do not keep it
	allowed func() *problem // checks a server key again; nil: there is none
	scopes  []pb.Op_Scope   // of a server key
	begun   bool            // its command may have taken effect
	place   *pb.FilePlace   // set by withFileLink
	byLink  bool            // whoever asks has only a link that the caller has made
}

// header returns a header field of the request.
func (x *exchange) header(name string) string { return string(x.ctx.Request.Header.Peek(name)) }

// lastSegment returns the last part of the request's path.
func (x *exchange) lastSegment() string {
	path := string(x.ctx.URI().PathOriginal())
	return path[strings.LastIndexByte(path, '/')+1:]
}

// internalError returns the problem for a request that failed because of a bug.
func (x *exchange) internalError() *problem {
	if x.begun {
		return refuse(entity.Unknown, "something went wrong on the server, and the request may have taken effect; try again with the same request_id")
	}
	return refuse(entity.Internal, "something went wrong on the server")
}

// handlerFunc handles an exchange. It returns a problem to refuse the request.
type handlerFunc func(*exchange) *problem

// withMetrics counts every request and measures its time.
func (s *Server) withMetrics(next handlerFunc) handlerFunc {
	return func(x *exchange) *problem {
		x.began = time.Now()
		p := next(x)
		s.metrics.countResponse(x.route, x.ctx.Response.StatusCode(), time.Since(x.began))
		return p
	}
}

// withProblems writes the problem response, if there is a problem.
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

// withRecovery turns a panic into a problem response. Otherwise the panic would end the
// process.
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

// withHeaders sets the header fields that all responses have.
func (s *Server) withHeaders(next handlerFunc) handlerFunc {
	return func(x *exchange) *problem {
		setSecurityHeaders(x.ctx)
		return next(x)
	}
}

// setSecurityHeaders prevents browsers from guessing the type of a response, and caches from storing
// it.
func setSecurityHeaders(ctx *fasthttp.RequestCtx) {
	ctx.Response.Header.Set(fasthttp.HeaderXContentTypeOptions, "nosniff")
	ctx.Response.Header.Set(fasthttp.HeaderCacheControl, "no-store")
}

// withFramingCheck refuses requests that a proxy may have read differently, and closes their
// connections: the following data may be a part of the same attack.
func (s *Server) withFramingCheck(next handlerFunc) handlerFunc {
	return func(x *exchange) *problem {
		if fault := framingFault(x.ctx); fault != "" {
			p := refuse(entity.Invalid, "%s", fault)
			p.hangUp = true
			return p
		}
		return next(x)
	}
}

// anyOrigin in Config.Origins allows every origin.
const anyOrigin = "*"

// corsMaxAge is how long a browser may cache the response to OPTIONS, in seconds. 600: a
// change of the configuration takes effect within ten minutes.
const corsMaxAge = "600"

// withCORS lets pages from the configured origins call the API and read the responses
// (CORS). OPTIONS itself is answered by dispatch.
func (s *Server) withCORS(next handlerFunc) handlerFunc {
	if len(s.cfg.Origins) == 0 {
		return next
	}
	return func(x *exchange) *problem {
		h := &x.ctx.Response.Header
		h.Set(fasthttp.HeaderVary, fasthttp.HeaderOrigin) // Also if this origin is not allowed.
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

// dispatch finds the route of a request. It compares the path exactly as it was sent,
// without decoding or normalizing it. So no unusual spelling of a path can bypass the
// rules of a proxy.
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
		return refuse(entity.Unsupported, "there is nothing at this path; GET /v1/ lists the methods")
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
	p := unsupported(fasthttp.StatusMethodNotAllowed, "only %s is allowed here", r.allow())
	p.allow = r.allow()
	return p
}

// parentRoute returns the route that serves all paths in the folder of this one, or nil.
func (s *Server) parentRoute(path string) *route {
	if r := s.routes[path[:strings.LastIndexByte(path, '/')+1]]; r != nil && r.below {
		return r
	}
	return nil
}

// allow returns the header field Allow of a route.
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
