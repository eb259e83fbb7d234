package httpapi

import (
	"sync"

	"github.com/valyala/fasthttp"
)

// Docs returns a function that makes the file of the documentation at a path, or nil if there is
// none. The file's name tells its type. Only a fixed set of paths may have files, because a Door keeps
// each one that it has made.
type Docs func(path string) (name string, body func() []byte)

// documenting returns the route of a file of the documentation, or nil.
func (d *Door) documenting(path string) *route {
	if d.docs == nil {
		return nil
	}
	name, body := d.docs(path)
	if body == nil {
		return nil
	}
	file := sync.OnceValue(func() *pageFile { return newPageFile(name, body()) })
	r, _ := d.documents.LoadOrStore(path, &route{
		name: "docs", verbs: []string{fasthttp.MethodGet, fasthttp.MethodHead}, latency: d.metrics.latency.WithLabelValues("docs"),
		serve: func(x *exchange) *problem { return file().serve(x) },
	})
	return r.(*route)
}
