package mcpserver

import (
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/modelcontextprotocol/go-sdk/oauthex"

	feature "kith.example/actors/feature/automation/assistants"
	"kith.example/actors/tenancy"
	"kith.example/gateway/httpapi"
)

// Each path can end in /TENANT, for a host name that several tenants share.
const (
	mcpPath              = "/mcp"
	authorizePath        = "/oauth/authorize"
	tokenPath            = "/oauth/token"
	registerPath         = "/oauth/register"
	revokePath           = "/oauth/revoke"
	resourceMetadataPath = "/.well-known/oauth-protected-resource"
	serverMetadataPath   = "/.well-known/oauth-authorization-server"
)

// The scopes that an agent can ask for. The user may approve only readScope.
const (
	readScope  = "chats:read"
	writeScope = "chats:write"
	allScopes  = readScope + " " + writeScope
)

// A site is the tenant that a request addresses, and the form of its URLs.
type site struct {
	tenant *tenancy.Tenant
	origin string
	suffix string // "/TENANT", or empty
}

func (st site) url(path string) string { return st.origin + path + st.suffix }

// resource returns the URL of the MCP endpoint. It is also the issuer identifier of the authorization server.
func (st site) resource() string { return st.url(mcpPath) }

// siteOf returns false unless the request addresses a tenant that offers agents.
func (s *Service) siteOf(x *httpapi.Exchange) (site, bool) {
	var st site
	name := x.PathValue("tenant")
	st.tenant = s.Tenants.Named(name)
	if name != "" {
		st.suffix = "/" + name
	} else if t := s.tenantAt(x.Host()); t != nil {
		st.tenant = t
	}
	if !s.offersAgents(st.tenant) {
		return st, false
	}
	st.origin = strings.ToLower(strings.TrimRight(s.PublicURL(st.tenant.Name), "/"))
	// Clients compare the resource with the URL that they use, and a local server has several names.
	if public, err := url.Parse(st.origin); err == nil && isLoopback(public.Hostname()) && isLoopback(x.Host()) {
		st.origin = public.Scheme + "://" + strings.ToLower(string(x.Ctx.Host()))
	}
	return st, true
}

// tenantAt returns the tenant that has its own host name, or nil.
func (s *Service) tenantAt(host string) *tenancy.Tenant {
	all := s.Tenants.All()
	if i := slices.IndexFunc(all, func(t *tenancy.Tenant) bool { return t.Host != "" && strings.EqualFold(t.Host, host) }); i >= 0 {
		return all[i]
	}
	return nil
}

func (s *Service) offersAgents(t *tenancy.Tenant) bool {
	return s.Enabled && t != nil && !t.Suspended && feature.OffersAgents(t.Policy)
}

func isLoopback(host string) bool {
	address, err := netip.ParseAddr(host)
	return strings.EqualFold(host, "localhost") || err == nil && address.IsLoopback()
}

// withSite responds with 404 unless the request has a site.
func (s *Service) withSite(serve func(*httpapi.Exchange, site) *httpapi.Problem) httpapi.HandlerFunc {
	return func(x *httpapi.Exchange) *httpapi.Problem {
		st, ok := s.siteOf(x)
		if !ok {
			return httpapi.ProblemOf(httpapi.ErrPathNotFound)
		}
		return serve(x, st)
	}
}

// serveResourceMetadata implements RFC 9728.
func serveResourceMetadata(x *httpapi.Exchange, st site) *httpapi.Problem {
	return writeJSON(x, &oauthex.ProtectedResourceMetadata{
		Resource:               st.resource(),
		AuthorizationServers:   []string{st.resource()},
		ScopesSupported:        strings.Fields(allScopes),
		BearerMethodsSupported: []string{"header"},
	})
}

// serveServerMetadata implements RFC 8414. oauthex.AuthServerMeta would encode an empty jwks_uri, which is not a valid URL.
func serveServerMetadata(x *httpapi.Exchange, st site) *httpapi.Problem {
	return writeJSON(x, map[string]any{
		"issuer":                                         st.resource(),
		"authorization_endpoint":                         st.url(authorizePath),
		"token_endpoint":                                 st.url(tokenPath),
		"registration_endpoint":                          st.url(registerPath),
		"revocation_endpoint":                            st.url(revokePath),
		"scopes_supported":                               strings.Fields(allScopes),
		"response_types_supported":                       []string{"code"},
		"grant_types_supported":                          grantTypes,
		"code_challenge_methods_supported":               []string{"S256"},
		"token_endpoint_auth_methods_supported":          []string{publicClient},
		"revocation_endpoint_auth_methods_supported":     []string{publicClient},
		"client_id_metadata_document_supported":          true,
		"authorization_response_iss_parameter_supported": true,
	})
}

func writeJSON(x *httpapi.Exchange, body any) *httpapi.Problem {
	if err := x.WriteJSON(body); err != nil {
		return httpapi.ProblemOf(err)
	}
	return nil
}

// isResource reports whether a resource indicator (RFC 8707) is absent or names resource. Clients of protocol versions
// before 2025-06-18 send none.
func isResource(indicators []string, resource string) bool {
	return !slices.ContainsFunc(indicators, func(r string) bool { return !strings.EqualFold(r, resource) })
}
