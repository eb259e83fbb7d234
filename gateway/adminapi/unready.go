package adminapi

import (
	"net"

	"github.com/valyala/fasthttp"

	"kith.example/gateway/httpapi"
)

// ServeUnready stands in for an InternalServer while a node cannot start. It answers every request on ln with
// status 503 and the check's error. That includes /healthz, because a startup probe must not pass yet. stop closes ln.
func ServeUnready(ln net.Listener, failing Check) (stop func()) {
	i := &InternalServer{deps: InternalDeps{Checks: []Check{failing}}}
	srv := &fasthttp.Server{
		ReadTimeout: internalReadTimeout, WriteTimeout: internalWriteTimeout, MaxRequestBodySize: internalBodyBytes,
		Concurrency: InternalConns, DisableKeepalive: true, NoDefaultServerHeader: true,
		Handler: func(ctx *fasthttp.RequestCtx) {
			httpapi.SetSecurityHeaders(ctx)
			if path := string(ctx.Path()); path == "/readyz" || path == "/healthz" {
				i.readyz(ctx)
			} else {
				ctx.Error("the server has not started: "+failing.Ready().Error(), fasthttp.StatusServiceUnavailable)
			}
		},
	}
	go func() { _ = srv.Serve(ln) }() // Runs until stop. The log has the same information.
	return func() { _ = ln.Close() }  // A failure surfaces when the node listens.
}
