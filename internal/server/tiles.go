package server

import (
	"kith.example/actors/entity"
	"kith.example/gateway/httpapi"
	"kith.example/internal/service/tiles"
)

func (n *Node) tileService() service {
	var s *tiles.Service
	publicURL := func(number entity.Tenant) string {
		if t := n.Tenants.Get(number); t != nil {
			return n.PublicURL(t.Name)
		}
		return n.PublicURL("")
	}
	return service{
		Open: func() error {
			s = tiles.New(tiles.Deps{TileURL: n.Config.Map.TileURL, PublicURL: publicURL, Pool: n.outbound, Limiter: n.Tenants.Limiter(), Log: n.Log})
			return nil
		},
		Mount:  func(h *httpapi.Server) error { return s.Mount(h) },
		Stop:   infallible(func() { s.Stop() }),
		StopAt: stopRequests,
	}
}
