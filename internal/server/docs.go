package server

import (
	"kith/actors/entity"
	"kith/docs"
	"kith/gateway/httpapi"
	"kith/internal/config"
)

// docsOf returns the documentation to serve for c, or nil if docs are disabled.
func docsOf(c config.Config, registry *entity.Registry) httpapi.Docs {
	if !c.Docs {
		return nil
	}
	server := docs.Server{Registry: registry, Development: !c.IsPublic()}
	for _, t := range c.Tenants {
		server.Policies = append(server.Policies, &t.Policy)
		server.Development = server.Development && t.Policy.Name == config.DevProfile
	}
	return docs.Files(server)
}
