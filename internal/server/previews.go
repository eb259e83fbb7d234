package server

import (
	"kith.example/gateway/httpapi"
	"kith.example/internal/service/previews"
)

func (n *Node) previewService() service {
	var s *previews.Service
	return service{
		Open: func() error {
			s = previews.New(previews.Deps{
				Config:   n.Config.LinkPreviews,
				Registry: n.registry,
				Node:     n.Host,
				Files:    n.Files,
				Pool:     n.outbound,
				Limiter:  n.Tenants.Limiter(),
			})
			return nil
		},
		Mount: func(h *httpapi.Server) error { return s.Mount(h) },
		Stop:  infallible(func() { s.Stop() }), StopAt: stopRequests,
	}
}
