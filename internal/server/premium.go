package server

import (
	"kith.example/actors/host"
	"kith.example/gateway/httpapi"
	"kith.example/internal/service/premium"
)

func (n *Node) premiumService() service {
	return service{
		Open: func() error {
			n.premium = premium.New(premium.Deps{
				Registry: n.registry, Tenants: n.Tenants, PublicURL: n.PublicURL, Log: n.Log,
				Reconciler: n.reconciler,
			})
			return nil
		},
		Consumers: func() map[string]host.Consumer {
			return map[string]host.Consumer{"premium": n.premium, "ads": n.premium.AdConsumer()}
		},
		Mount: func(h *httpapi.Server) error { return n.premium.Mount(h) },
		Start: func() error {
			n.premium.Serve(n.Host)
			return nil
		},
		Stop: infallible(func() { n.premium.Stop() }),
	}
}
