package server

import (
	"context"
	"net/netip"

	"kith.example/actors/entity"
	"kith.example/gateway/httpapi"
	"kith.example/internal/service/sponsored"
	"kith.example/internal/tenantconf"
)

func (n *Node) sponsoredService() service {
	return service{
		Open: func() error {
			n.sponsored = sponsored.New(sponsored.Deps{Registry: n.registry, Node: n.Host, Locate: n.locate, Log: n.Log})
			return nil
		},
		Mount: func(h *httpapi.Server) error { return h.Handle(n.sponsored, "Sponsored") },
		Run:   func() { n.sponsored.Run(n.Draining) },
		Stop: func(ctx context.Context) error {
			n.sponsored.Flush(ctx)
			return nil
		},
	}
}

// locate looks up an address in a tenant's sign_in.network_maps.
func (n *Node) locate(tenant entity.Tenant, address netip.Addr) (country, city string) {
	t := n.Tenants.Get(tenant)
	if t == nil || tenantconf.Of(t).SignInTenant == nil {
		return "", ""
	}
	return tenantconf.Of(t).SignInTenant.GeoIP.Locate(address)
}
