package server

import (
	"errors"
	"net/url"
	"slices"
	"strings"

	"kith/actors/entity"
	"kith/actors/tenancy"
	"kith/gateway/httpapi"
	"kith/internal/service/publicpages"
)

func (n *Node) mountPublicPages(h *httpapi.Server) error {
	pages := &publicpages.Service{
		Sites: n.sitesAt, Tenant: n.Host.Tenant, Processors: n.processorRegister, Files: n.Files, Client: n.Config.Web,
		Host: n.Host, Registry: n.registry,
	}
	return errors.Join(pages.Mount(h), h.Handle(pages, "InvitePreviews"))
}

// sitesAt returns the active tenants whose public URL has the given host, with configured tenants first.
// If no tenant has that host, all are candidates, and the tribe id determines the tenant.
func (n *Node) sitesAt(host string) (sites []publicpages.Site) {
	all := n.Tenants.All()
	host = strings.ToLower(host)
	shared, err := url.Parse(n.PublicURL(""))
	atServer := err == nil && strings.EqualFold(shared.Hostname(), host)
	matches := func(t *tenancy.Tenant) bool { return t.Host == host || t.Host == "" && atServer }
	known := slices.ContainsFunc(all, matches)
	for _, t := range all {
		if len(sites) < publicpages.MaxSites && !t.Suspended && (!known || matches(t)) {
			sites = append(sites, publicpages.Site{Tenant: t.Number, URL: n.PublicURL(t.Name), Default: t == n.Tenants.Named("")})
		}
	}
	return sites
}

// clientURL returns the URL of a tenant's web client, or "" if the web client is not served.
func (n *Node) clientURL(number entity.Tenant) string {
	if t := n.Tenants.Get(number); t != nil && n.Config.Web {
		return strings.TrimRight(n.PublicURL(t.Name), "/") + "/"
	}
	return ""
}
