package httpapi

import (
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/valyala/fasthttp"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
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

	// The remaining fields are set only for methods that need a token.
	Header  func(name string) string
	MayRead bool         // see Exchange.MayRead
	Allowed func() error // see Exchange.AccessCheck
	// Watch calls left if the client disconnects. The handler must call stop before it returns.
	Watch func(left func()) (stop func())
}

// Handle passes the `gateway` methods of the named .proto services to h. Call it before Serve. It returns
// an error if a service has no such method, or already has a Handler.
func (s *Server) Handle(h Handler, services ...string) error {
	for _, service := range services {
		if !slices.ContainsFunc(s.registry.PublicMethods(), func(m *entity.Method) bool { return m.Gateway && strings.HasPrefix(m.Name, service+".") }) {
			return fmt.Errorf("service %s has no gateway methods", service)
		}
		if s.handlers[service] != nil {
			return fmt.Errorf("service %s already has a handler", service)
		}
		s.handlers[service] = h
	}
	return nil
}

// callHandler passes a request to the Handler of its service.
func (s *Server) callHandler(x *Exchange, req proto.Message) (proto.Message, *Problem) {
	if err := x.route.method.CheckCaller(x.Caller); err != nil {
		return nil, ProblemOf(err)
	}
	info := &RequestInfo{
		Caller: x.Caller,
		From:   x.ClientIP(),
		Host:   x.Host(),
		Cookie: func(name string) string { return string(x.Ctx.Request.Header.Cookie(name)) },
	}
	service, _, _ := strings.Cut(x.route.method.Name, ".")
	handler := s.handlers[service]
	if handler == nil {
		s.log.Error("gateway method has no handler", "method", x.route.Name)
		return nil, ProblemOf(entity.ErrInternal)
	}
	if !x.route.method.Open {
		info.Header = x.Header
		info.MayRead = x.MayRead()
		info.Allowed = x.AccessCheck()
		info.Watch = func(left func()) func() { return x.Conn().Watch(left) }
	}
	reply, err := handler.Answer(info, req)
	if info.SetCookie != nil {
		x.Ctx.Response.Header.Set(fasthttp.HeaderSetCookie, info.SetCookie.String())
	}
	if err == nil {
		return reply, nil
	}
	refused := entity.Public(err)
	if refused.Code == entity.Internal {
		s.log.Error("gateway handler failed", "method", x.route.Name, "error", err)
	}
	return nil, ProblemOf(refused)
}
