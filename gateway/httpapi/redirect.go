package httpapi

import (
	"github.com/valyala/fasthttp"

	"kith/actors/entity"
)

// Redirect registers a 303 redirect for path. The function to is called on each request to get the target
// URL. Redirect is safe to call while the server is running.
func (s *Server) Redirect(path string, to func() (string, error)) {
	s.redirects.Store(path, &route{name: "lead", verbs: []string{fasthttp.MethodGet}, latency: s.metrics.latency.WithLabelValues("lead"), serve: func(x *exchange) *problem {
		there, err := to()
		if err != nil {
			s.log.Warn("cannot determine redirect target", "error", err)
			return problemFromError(entity.ErrInternal)
		}
		x.ctx.Response.Header.Set(fasthttp.HeaderLocation, there)
		x.ctx.Response.Header.Set("Referrer-Policy", "no-referrer")
		x.ctx.SetStatusCode(fasthttp.StatusSeeOther)
		return nil
	}})
}

// redirectRoute returns the redirect registered for path, or nil.
func (s *Server) redirectRoute(path string) *route {
	r, _ := s.redirects.Load(path)
	lead, _ := r.(*route)
	return lead
}
