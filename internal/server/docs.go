package server

import (
	"sync"
	"sync/atomic"

	"kith.example/gateway/httpapi"
	"kith.example/internal/config"
	"kith.example/internal/docsite"
)

// mountDocs serves the documentation, unless it is disabled. It shows the tenants' limits, so the first
// request after a change to the tenants discards the rendered pages.
func (n *Node) mountDocs(h *httpapi.Server) error {
	if !n.Config.Docs {
		return nil
	}
	type site struct {
		version uint64
		serve   httpapi.HandlerFunc
	}
	var latest atomic.Pointer[site]
	serve := func(x *httpapi.Exchange) *httpapi.Problem {
		s := latest.Load()
		version := n.Tenants.Version()
		if s == nil || s.version != version {
			s = &site{version, n.docsHandler()}
			latest.Store(s)
		}
		return s.serve(x)
	}
	var routes []httpapi.Route
	for _, path := range docsite.Paths {
		routes = append(routes, httpapi.Route{Path: path, Name: "docs", Serve: serve})
	}
	return h.Mount(routes...)
}

// docsHandler serves the documentation for the current tenants.
func (n *Node) docsHandler() httpapi.HandlerFunc {
	server := docsite.Server{Registry: n.registry, Development: !n.Config.IsPublic()}
	for _, t := range n.Tenants.All() {
		server.Policies = append(server.Policies, t.Policy)
		server.Development = server.Development && t.Policy.Name == config.DevProfile
	}
	find := docsite.Files(server)
	var rendered sync.Map // func() httpapi.HandlerFunc by file name; the set of files is fixed
	return func(x *httpapi.Exchange) *httpapi.Problem {
		name, body := find(x.Path())
		if body == nil {
			return httpapi.ProblemOf(httpapi.ErrPathNotFound)
		}
		file, _ := rendered.LoadOrStore(name, sync.OnceValue(func() httpapi.HandlerFunc { return httpapi.StaticFile(name, body(), false) }))
		return file.(func() httpapi.HandlerFunc)()(x)
	}
}
