package httpapi

import (
	"sync"

	"github.com/valyala/fasthttp"
)

// Docs returns a function that makes the file of the documentation at a path, or nil if there is
// none. The file's name tells its type. Only a fixed set of paths may have files, because a Server keeps
// each one that it has made.
type Docs func(path string) (name string, body func() []byte)

// docsRoute returns the route of a file of the documentation, or nil.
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
