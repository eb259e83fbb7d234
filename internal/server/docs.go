package server

import (
	"sync"

	"kith/actors/entity"
	"kith/docs"
	"kith/gateway/httpapi"
	"kith/internal/config"
)

// docsRoutes returns the routes of the documentation, or nil if docs are disabled.
func docsRoutes(c config.Config, registry *entity.Registry) (routes []httpapi.Route) {
	if !c.Docs {
		return nil
	}
	server := docs.Server{Registry: registry, Development: !c.IsPublic()}
	for _, t := range c.Tenants {
		server.Policies = append(server.Policies, &t.Policy)
		server.Development = server.Development && t.Policy.Name == config.DevProfile
	}
	find := docs.Files(server)
	var rendered sync.Map // func() httpapi.HandlerFunc by file name; the set of files is fixed
	serve := func(x *httpapi.Exchange) *httpapi.Problem {
		name, body := find(x.Path())
		if body == nil {
			return httpapi.ProblemOf(httpapi.ErrPathNotFound)
		}
		file, _ := rendered.LoadOrStore(name, sync.OnceValue(func() httpapi.HandlerFunc { return httpapi.StaticFile(name, body(), false) }))
		return file.(func() httpapi.HandlerFunc)()(x)
	}
	for _, path := range docs.Paths {
		routes = append(routes, httpapi.Route{Path: path, Name: "docs", Serve: serve})
	}
	return routes
}
