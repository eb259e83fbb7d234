package server

import (
	"fmt"
	"os"

	"kith.example/actors/conversation"
	"kith.example/actors/policy"
	"kith.example/gateway/httpapi"
	"kith.example/internal/tenantconf"
	"kith.example/web"
)

// featuresPath lists the optional features of the tenant in the query, so that the web client can omit the others.
const featuresPath = "/features.json"

// featureKeys are the policy keys that featuresPath reports. Other features report their state in their own methods.
var featureKeys = []string{
	"friends", "followers", "tribes", "rooms", "public_chats", "public_pages",
	"users_create_chats", "users_change_members", "users_change_profiles",
}

// loadWebClient prepares the web client's files, unless it is disabled.
func (n *Node) loadWebClient() (err error) {
	if !n.Config.Web {
		return nil
	}
	var icon []byte
	if path := n.Config.Branding.Icon; path != "" {
		if icon, err = os.ReadFile(path); err != nil {
			return fmt.Errorf("branding.icon: %w", err)
		}
	}
	if n.webClient, err = web.Brand(n.Config.Branding.Name, icon); err != nil {
		return fmt.Errorf("branding: %w", err)
	}
	return nil
}

// mountWebClient serves the parts of the web client that depend on the configuration.
func (n *Node) mountWebClient(h *httpapi.Server) error {
	if !n.Config.Web {
		return nil
	}
	routes := []httpapi.Route{{Path: featuresPath, Name: "page", Serve: n.serveFeatures}}
	for path, icon := range n.webClient.Icons {
		routes = append(routes, httpapi.Route{Path: path, Name: "page", Serve: httpapi.StaticFile(path, icon, true)})
	}
	return h.Mount(routes...)
}

func (n *Node) serveFeatures(x *httpapi.Exchange) *httpapi.Problem {
	t := n.Tenants.Named(string(x.Ctx.QueryArgs().Peek("tenant")))
	if t == nil {
		return httpapi.ProblemOf(httpapi.ErrPathNotFound)
	}
	settings := tenantconf.Of(t)
	features := map[string]any{
		"phone_numbers": n.Config.HasPhoneNumbers(*settings.Tenant), "user_imports": conversation.AllowsUserImports(&settings.Policy),
		"restricted_sign_up": restrictsSignUp(t),
	}
	for _, name := range featureKeys {
		features[name] = policy.KeyOf(name).Value(&settings.Policy)
	}
	writeUncachedJSON(x, features)
	return nil
}
