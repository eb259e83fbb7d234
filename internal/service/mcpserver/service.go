// Package mcpserver lets a user's own AI agent read and send messages through the Model Context Protocol, at /mcp.
//
// The package is also the OAuth 2.1 authorization server for that endpoint. An agent discovers it (site.go), identifies
// itself (clients.go), asks for the user's approval (authorize.go), and gets tokens (tokens.go). Everything that the server
// issues is a signed JWT (claims.go), so nothing is stored until a user approves an agent, and any node can serve any request.
//
// The tools (tools.go) have no access rules of their own. They read through assistants.Reader within the agent's grants, and
// the user's entity checks and records each call before its result is returned.
//
// See https://modelcontextprotocol.io/specification/2026-07-28/basic/authorization.
package mcpserver

import (
	"errors"
	"net/http"

	"github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/valyala/fasthttp"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/tenancy"
	"kith.example/gateway/httpapi"
	"kith.example/internal/service/assistants"
)

const (
	// maxFormBytes limits the body of an OAuth request, and a client ID metadata document.
	maxFormBytes = 16 << 10
	// maxCallBytes limits an MCP request. It fits the longest message, even if every character is escaped.
	maxCallBytes = 256 << 10
)

// A Service serves the MCP endpoint and its OAuth endpoints. All exported fields are required.
type Service struct {
	Worker   *assistants.Worker
	Tenants  *tenancy.Registry
	Registry *entity.Registry
	Node     assistants.Node
	Secret   entity.Secret
	// Transport returns the transport for client ID metadata documents. It must reach only public addresses.
	Transport func(limiter.Party) http.RoundTripper
	// PublicURL returns the base of a tenant's links.
	PublicURL func(tenant string) string
	// ScreenURL returns the URL of a route of the tenant's web client.
	ScreenURL func(t *tenancy.Tenant, route string) string
	// Enabled is false if no tenant can have agents.
	Enabled bool

	http    *httpapi.Server
	handler *mcp.StreamableHTTPHandler
}

// Mount adds the service's routes, and the gateway methods of the Agents service, to h.
func (s *Service) Mount(h *httpapi.Server) error {
	s.http = h
	s.handler = newHandler()
	post := func(path, name string, serve func(*httpapi.Exchange, site) *httpapi.Problem) httpapi.Route {
		return httpapi.Route{
			Path:         path,
			Name:         name,
			Methods:      []string{fasthttp.MethodPost},
			MaxBodyBytes: maxFormBytes,
			Serve:        s.withSite(serve),
			WriteError:   writeOAuthError,
		}
	}
	routes := []httpapi.Route{
		{Path: resourceMetadataPath + mcpPath, Name: "oauth_metadata", Serve: s.withSite(serveResourceMetadata)},
		{Path: serverMetadataPath + mcpPath, Name: "oauth_metadata", Serve: s.withSite(serveServerMetadata)},
		{Path: authorizePath, Name: "oauth_authorize", Serve: s.withSite(s.serveAuthorize)},
		post(registerPath, "oauth_register", s.serveRegister),
		post(tokenPath, "oauth_token", s.serveToken),
		post(revokePath, "oauth_revoke", s.serveRevoke),
		{
			Path:         mcpPath,
			Name:         "mcp",
			Methods:      []string{fasthttp.MethodPost, fasthttp.MethodGet, fasthttp.MethodDelete}, // Older clients try all three.
			MaxBodyBytes: maxCallBytes,
			Middleware:   s.withAccessToken,
			Serve:        s.serveMCP,
			WriteError:   s.writeChallenge,
			CORSHeaders:  []string{"Mcp-Protocol-Version", "Mcp-Method", "Mcp-Name"},
		},
	}
	for _, r := range routes {
		r.Path += "/{tenant}"
		routes = append(routes, r)
	}
	return errors.Join(h.Mount(routes...), h.Handle(s, "Agents"))
}
