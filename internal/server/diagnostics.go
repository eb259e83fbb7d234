package server

import (
	"context"

	"kith.example/gateway/httpapi"
	"kith.example/internal/service/diagnostics"
)

func (n *Node) diagnosticsService() service {
	return service{
		Open: func() error {
			n.diagnostics = diagnostics.New(n.registry, n.Host, n.Log)
			return nil
		},
		Mount: func(h *httpapi.Server) error { return h.Handle(n.diagnostics, "Diagnostics") },
		Run:   func() { n.diagnostics.Run(n.Draining) },
		Stop: func(ctx context.Context) error {
			n.diagnostics.Flush(ctx)
			return nil
		},
	}
}
