package cli

import (
	"kith/actors/entity"
	"kith/docs"
	"kith/gateway/httpapi"
)

// docs returns the documentation of a server with this configuration, or nil if it is turned off.
func (c Config) docs(registry *entity.Registry) httpapi.Docs {
	if !c.Docs {
		return nil
	}
	server := docs.Server{Registry: registry, Development: c.publicDoor() == "" && len(c.TrustedProxies) == 0}
	for _, t := range c.Tenants {
		server.Policies = append(server.Policies, &t.Policy)
		server.Development = server.Development && t.Policy.Name == demoProfile
	}
	return docs.Files(server)
}
