package server

import (
	"errors"
	"strings"

	"kith/actors/entity"
	"kith/internal/service/aiapi"
	"kith/internal/service/calendars"
	"kith/internal/service/exports"
	"kith/internal/service/publicpages"
)

// mountRoutes lets each service add its HTTP routes and gateway methods.
func (n *Node) mountRoutes() error {
	pages := &publicpages.Service{Sites: n.sites, Tenant: n.Host.Tenant, Processors: n.processorRegister, Files: n.Files, Client: n.Config.Web}
	ai := &aiapi.API{Worker: n.assistants, Now: n.Host.Now, Log: n.Log}
	feeds := &calendars.Service{ClientURL: n.clientURL}
	downloads := &exports.Service{Exporter: Exporter{n}}
	h := n.HTTP
	return errors.Join(
		n.Files.Mount(h), n.SignIn.Mount(h), n.translations.Mount(h), pages.Mount(h), ai.Mount(h), feeds.Mount(h), downloads.Mount(h),
		h.Handle(processorsService{n}, "Processors"), h.Mount(docsRoutes(n.Config, n.Host.Registry)...),
	)
}

// clientURL returns the URL of a tenant's web client, or "" if the web client is not served.
func (n *Node) clientURL(t entity.Tenant) string {
	for _, site := range n.sites() {
		if site.Tenant == t && n.Config.Web {
			return strings.TrimRight(site.URL, "/") + "/"
		}
	}
	return ""
}
