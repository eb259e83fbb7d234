package server

import (
	"context"

	"kith.example/gateway/httpapi"
	"kith.example/internal/service/calls"
)

func (n *Node) callService() service {
	return service{
		Open: func() (err error) {
			secret := n.DB.Secret()
			n.Calls, err = calls.Open(n.Config.Calls, calls.Deps{
				Registry:      n.registry,
				Node:          n.Host,
				Limiter:       n.Tenants.Limiter(),
				DefaultListen: n.Config.DefaultRelayListen(),
				Secret:        secret[:],
				Log:           n.Log,
				Metrics:       n.Metrics,
			})
			return err
		},
		Mount: func(h *httpapi.Server) error { return h.Handle(n.Calls, "Calls") },
		Run: func() {
			for _, notice := range n.relayNotices() {
				n.Log.Warn(notice.What + ". " + notice.Why)
			}
			ctx, cancel := n.untilDraining()
			defer cancel()
			n.background.Go(func() { n.Calls.SweepRooms(ctx) })
			n.Calls.Run(ctx)
		},
		Stop: func(context.Context) error { return n.Calls.Close() },
	}
}
