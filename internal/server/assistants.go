package server

import (
	"net/http"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/limiter"
	"kith.example/actors/tenancy"
	"kith.example/gateway/httpapi"
	"kith.example/internal/legal/processors"
	"kith.example/internal/llm/moderation"
	"kith.example/internal/mcpclient"
	"kith.example/internal/service/aiapi"
	"kith.example/internal/service/assistants"
	"kith.example/internal/service/mcpserver"
	"kith.example/internal/service/translate"
	"kith.example/internal/tenantconf"
)

func (n *Node) assistantService() service {
	return service{
		Open: func() (err error) {
			n.assistants, err = assistants.New(assistants.Deps{
				Registry: n.registry, Secret: n.DB.Secret(), Assistants: n.Config.Assistants, Log: n.Log, Metrics: n.Metrics, Pool: n.outbound,
				Tenants: n.Tenants, Review: func(t *tenancy.Tenant) moderation.Config { return tenantconf.Of(t).Review }, Reviewers: n.reviewersOf,
				MCPServers: func(t *tenancy.Tenant) map[string]mcpclient.Config { return tenantconf.Of(t).MCPServers }, Recipient: n.processorName,
			})
			return err
		},
		Consumers: func() map[string]host.Consumer {
			return map[string]host.Consumer{assistants.ConsumerName: n.assistants}
		},
		LoadKeys: func(t *tenancy.Tenant) error { return n.assistants.LoadKeys(t) },
		Mount: func(h *httpapi.Server) error {
			return (&aiapi.API{Worker: n.assistants, Limiter: n.Tenants.Limiter(), Now: n.Host.Now, Log: n.Log}).Mount(h)
		},
		Start: func() error {
			n.assistants.Serve(n.Host)
			return nil
		},
		StepDown: func() { n.assistants.Yield() },
		Stop:     infallible(func() { n.assistants.Stop() }),
	}
}

// mountMCP serves agents only with the web client, which has the screen that approves them.
func (n *Node) mountMCP(h *httpapi.Server) error {
	return (&mcpserver.Service{
		Worker:    n.assistants,
		Tenants:   n.Tenants,
		Registry:  n.registry,
		Node:      n.Host,
		Secret:    n.DB.Secret(),
		Transport: func(p limiter.Party) http.RoundTripper { return n.outbound.Transport(p, false) },
		PublicURL: n.PublicURL,
		ScreenURL: n.routeURL,
		Enabled:   n.Config.Web,
	}).Mount(h)
}

// reviewersOf returns the names of a tenant's external moderation services, as listed in its register of
// data processors.
func (n *Node) reviewersOf(tenant entity.Tenant) (names []string) {
	for _, p := range n.processorRegister(tenant).Parties {
		if p.Use != processors.Moderation && p.Use != processors.Reviewer {
			continue
		}
		if shown := p.Describe(func(english string) string { return english }); !shown.Local && !slices.Contains(names, shown.Name) {
			names = append(names, shown.Name)
		}
	}
	return names
}

// processorName returns the display name of a tenant's data processor, or "" if it has none with that ID.
func (n *Node) processorName(tenant entity.Tenant, id string) (name string) {
	for _, p := range n.processorRegister(tenant).Parties {
		if p.ID == id {
			name, _ = p.DisplayName()
		}
	}
	return name
}

func (n *Node) translationService() service {
	return service{
		Open: func() error {
			n.translations = translate.New(translate.Deps{
				Registry: n.registry,
				Node:     n.Host,
				Files:    n.Files,
				Register: n.processorRegister,
				Reviewer: n.assistants.Reviewer,
				Steady:   monotonicNow,
				Log:      n.Log,
				Tenants:  n.Tenants,
				Settings: func(t *tenancy.Tenant) translate.Tenant { return n.TenantLoader.ConfigOf(t).TranslationConfig(t.Name) },
				Pool:     n.outbound,
			})
			return nil
		},
		LoadKeys: func(t *tenancy.Tenant) error { return n.translations.LoadKeys(t) },
		Mount:    func(h *httpapi.Server) error { return n.translations.Mount(h) },
		Stop:     infallible(func() { n.translations.Stop() }), StopAt: stopRequests,
	}
}
