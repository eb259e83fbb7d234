package server

import (
	"context"
	"strings"

	"kith.example/actors/entity"
	feature "kith.example/actors/feature/billing/payments"
	"kith.example/actors/host"
	"kith.example/gateway/httpapi"
	"kith.example/internal/service/payments"
)

func (n *Node) paymentService() service {
	var s *payments.Service
	return service{
		Open: func() error {
			s = payments.New(payments.Deps{
				Registry: n.registry, Node: n.Host, Pool: n.outbound, Log: n.Log, Reconciler: n.reconciler,
				PublicURL: n.baseURL, FakeURL: n.Config.Payments.FakeURL, Rehearsal: n.Config.Rehearsal,
			})
			n.payments = s
			return nil
		},
		Consumers: func() map[string]host.Consumer { return map[string]host.Consumer{feature.ConsumerName: s} },
		Mount:     func(h *httpapi.Server) error { return s.Mount(h) },
		Start: func() error {
			s.Start()
			return nil
		},
		Stop: func(ctx context.Context) error {
			s.Stop(ctx)
			return nil
		},
	}
}

// baseURL returns a tenant's public URL without a trailing slash, or "" if the tenant has been removed.
func (n *Node) baseURL(number entity.Tenant) string {
	if t := n.Tenants.Get(number); t != nil {
		return strings.TrimRight(n.PublicURL(t.Name), "/")
	}
	return ""
}
