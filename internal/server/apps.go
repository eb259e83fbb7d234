package server

import (
	"time"

	"kith.example/actors/host"
	"kith.example/gateway/httpapi"
	"kith.example/internal/service/apps"
)

func (n *Node) appService() service {
	var s *apps.Service
	return service{
		Open: func() error {
			s = apps.New(apps.Deps{
				Config: &n.Config, Registry: n.registry, Tenants: n.Tenants, Admin: n.tenantAdmin.ForApps(n.Archiver), Billing: n.premium,
				Now: func() time.Time { return n.Host.Now() }, Log: n.Log,
			})
			return nil
		},
		Consumers: func() map[string]host.Consumer { return map[string]host.Consumer{"apps": s} },
		Mount:     func(h *httpapi.Server) error { return s.Mount(h) },
		Start: func() error {
			s.Serve(n.Host)
			return nil
		},
		Stop: infallible(func() { s.Stop() }),
	}
}
