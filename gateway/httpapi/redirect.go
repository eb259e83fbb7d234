package httpapi

import (
	"github.com/valyala/fasthttp"

	"kith/actors/entity"
)

// Redirect redirects browsers from path to the address that the function returns, which is called
// for each request. Redirect may be called while the Server serves.
func (s *Server) Redirect(path string, to func() (string, error)) {
	s.redirects.Store(path, &route{name: "lead", verbs: []string{fasthttp.MethodGet}, latency: s.metrics.latency.WithLabelValues("lead"), serve: func(x *exchange) *problem {
		there, err := to()
		if err != nil {
			s.log.Warn("the target of a redirect could not be determined", "error", err)
			return refuse(entity.Internal, "the server could not determine where this address leads; its log has the reason")
		}
		x.ctx.Response.Header.Set(fasthttp.HeaderLocation, there)
		x.ctx.Response.Header.Set("Referrer-Policy", "no-referrer")
		x.ctx.SetStatusCode(fasthttp.StatusSeeOther)
		return nil
	}})
}

// redirectRoute returns the route of a path that Redirect was called for, or nil.
func (s *Server) redirectRoute(path string) *route {
	r, _ := s.redirects.Load(path)
	lead, _ := r.(*route)
	return lead
}
