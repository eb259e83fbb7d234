package httpapi

import (
	"sync"

	"github.com/valyala/fasthttp"
)

// Docs looks up the documentation file at path. The extension of name determines the content type. body
// renders the file, and is nil if no such file exists. The set of valid paths must be fixed, because the
// Server caches rendered files forever.
type Docs func(path string) (name string, body func() []byte)

// docsRoute returns the route for the documentation file at path, or nil.
func (s *Server) docsRoute(path string) *route {
	if s.docs == nil {
		return nil
	}
	name, body := s.docs(path)
	if body == nil {
		return nil
	}
	file := sync.OnceValue(func() *staticFile { return newStaticFile(name, body()) })
	r, _ := s.documents.LoadOrStore(path, &route{
		name: "docs", verbs: []string{fasthttp.MethodGet, fasthttp.MethodHead}, latency: s.metrics.latency.WithLabelValues("docs"),
		serve: func(x *exchange) *problem { return file().serve(x) },
	})
	return r.(*route)
}
