package httpapi

import (
	"net"
	"time"

	"github.com/valyala/fasthttp"
)

// PlainConfig holds the limits of a plain server.
type PlainConfig struct {
	ReadTimeout  time.Duration
	IdleTimeout  time.Duration
	WriteTimeout time.Duration
	MaxBodyBytes int
	MaxConns     int
	Metrics      ConnMetrics // several servers can share them
}

// NewPlainServer returns a server that sets the security headers, rejects ambiguous requests, and passes all others to
// handler. It has none of the API's routes, authentication or rate limits.
func NewPlainServer(c PlainConfig, handler fasthttp.RequestHandler) *BaseServer {
	srv := settings(c.ReadTimeout, c.IdleTimeout, c.WriteTimeout)
	srv.MaxRequestBodySize = c.MaxBodyBytes
	srv.ReadBufferSize = maxHeaderBytes // A browser sends the cookies of every app on the host.
	srv.Handler = func(ctx *fasthttp.RequestCtx) {
		SetSecurityHeaders(ctx)
		if fault := framingFault(ctx); fault != "" {
			p := ProblemOf(errAmbiguousHTTPFraming.With(fault))
			p.hangUp = true
			p.Write(ctx)
			return
		}
		ctx.Conn().(*conn).MarkBusy()
		handler(ctx)
	}
	return newBaseServer(srv, limits{conns: c.MaxConns}, c.Metrics)
}

// AcceptedConn returns the connection of a plain server's request, as its listener returned it.
func AcceptedConn(ctx *fasthttp.RequestCtx) net.Conn { return ctx.Conn().(*conn).Conn }
