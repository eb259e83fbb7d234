package server

import (
	"kith/gateway/httpapi"
	"kith/internal/service/botapi"
)

func (n *Node) botService() service {
	return service{
		Open: func() (err error) {
			n.Bots, err = botapi.New(botapi.Deps{
				Registry: n.registry, Node: n.Host, Tenants: n.Tenants, Files: n.Files, Pool: n.outbound,
				Requests: n.requests, Now: monotonicNow, Log: n.Log, Metrics: n.Metrics,
			})
			return err
		},
		Mount: func(h *httpapi.Server) error { return n.Bots.Mount(h) },
		Stop:  infallible(func() { n.Bots.Stop() }), StopAt: stopRequests,
	}
}
