package httpapi

import (
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"github.com/valyala/fasthttp"
	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/ratelimit"
)

// Handler serves the methods with the option `gateway`, which need I/O and so cannot run in an
// entity. It may block.
type Handler interface {
	Answer(info *RequestInfo, req proto.Message) (proto.Message, error)
}

// RequestInfo is the request metadata that a Handler receives.
type RequestInfo struct {
	Caller    entity.Caller // zero if the method needs no token
	From      netip.Addr
	Host      string // host name from the request, without the port
	Cookie    func(name string) string
	SetCookie *http.Cookie // set by the handler; sent even with an error response

	// MayRead and Allowed are set only for Deps.Handlers. See AIRequest.
	MayRead bool
	Allowed func() error
}

// callHandler passes a request to the Handler of its service.
func (s *Server) callHandler(x *exchange, req proto.Message) (proto.Message, *problem) {
	if err := x.route.method.CheckCaller(x.caller); err != nil {
		return nil, problemFromError(err)
	}
	if file, ok := req.(*pb.LinkFileRequest); ok && s.files != nil {
		return s.link(x, file)
	}
	info := &RequestInfo{Caller: x.caller, From: s.client(x), Host: x.host(), Cookie: func(name string) string { return string(x.ctx.Request.Header.Cookie(name)) }}
	service, _, _ := strings.Cut(x.route.method.Name, ".")
	handler, own := s.handlers[service]
	if own {
		info.MayRead, info.Allowed = x.mayRead(), s.stillAllowedConcurrent(x)
	} else {
		handler = s.handler
	}
	reply, err := handler.Answer(info, req)
	if info.SetCookie != nil {
		x.ctx.Response.Header.Set(fasthttp.HeaderSetCookie, info.SetCookie.String())
	}
	if err == nil {
		return reply, nil
	}
	refused := entity.Public(err)
	if refused.Code == entity.Internal {
		s.log.Error("gateway handler failed", "method", x.route.name, "error", err)
	}
	return nil, problemFromError(refused)
}

// ServeLocalText serves an auto-refreshing plain text page to browsers on this machine. It requires a
// loopback host name to prevent DNS rebinding. Call it before Serve.
func (s *Server) ServeLocalText(path string, text func() string) {
	s.addRoute(path, "page", func(x *exchange) *problem {
		if !ratelimit.IsLoopback(x.host()) || x.ctx.Request.Header.Peek("X-Forwarded-For") != nil {
			return problemFromError(errLocalOnly)
		}
		x.ctx.Response.Header.Set("Refresh", "3")
		x.ctx.SetContentType("text/plain; charset=utf-8")
		x.ctx.SetBodyString(text())
		return nil
	}, fasthttp.MethodGet)
}

func (x *exchange) host() string { return (&url.URL{Host: string(x.ctx.Host())}).Hostname() }
