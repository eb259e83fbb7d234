package server

import (
	"errors"
	"net/url"
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/actors/user"
	"kith.example/gateway/httpapi"
	"kith.example/internal/service/publicpages"
	"kith.example/internal/tenantconf"
)

func (n *Node) mountPublicPages(h *httpapi.Server) error {
	pages := &publicpages.Service{
		Sites: n.sitesAt, Tenant: n.Host.Tenant, Processors: n.processorRegister, Files: n.Files, Client: n.Config.Web,
		Host: n.Host, Registry: n.registry, IsPrivate: n.isPrivate,
	}
	return errors.Join(pages.Mount(h), h.Handle(pages, "InvitePreviews"))
}

// restrictsSignUp reports whether a tenant has built-in accounts that not everyone can create.
func restrictsSignUp(t *tenancy.Tenant) bool {
	signIn := tenantconf.Of(t).SignInTenant
	return signIn != nil && !signIn.TokensOnly && user.SignUpOf(t.Policy) != user.SignUpOpen
}

// isPrivate reports whether a tenant shows nothing to visitors without an account.
func (n *Node) isPrivate(number entity.Tenant) bool {
	t := n.Tenants.Get(number)
	return t != nil && restrictsSignUp(t) && !policy.KeyOf("public_pages").Value(t.Policy).(bool)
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

// routeURL returns the URL of a screen of the web client, such as "invite/TOKEN".
func (n *Node) routeURL(t *tenancy.Tenant, route string) string {
	query := ""
	if t.Host == "" && (!t.CanBeDefault() || len(n.Config.ChatTenants()) > 1) { // The host name does not identify the tenant.
		query = "?tenant=" + t.Name
	}
	return n.PublicURL(t.Name) + "/" + query + "#/" + route
}
