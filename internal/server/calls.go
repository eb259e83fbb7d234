package server

import (
	"context"
	"net/netip"

	"kith.example/gateway/httpapi"
	"kith.example/internal/monitor"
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
			ctx, cancel := n.Draining.Context()
			defer cancel()
			n.background.Go(func() { n.Calls.SweepRooms(ctx) })
			n.Calls.Run(ctx)
		},
		Stop: func(context.Context) error { return n.Calls.Close() },
	}
}

// relayNotices reports a cluster node that would send callers to the load balancer.
func (n *Node) relayNotices() []monitor.Notice {
	listen, _ := netip.ParseAddrPort(n.Calls.Addr()) // It is empty with an external TURN server.
	if !listen.Addr().IsUnspecified() || n.Config.Calls.PublicAddress != "" || len(n.Host.Status().Nodes) < 2 && !n.Host.Sharded() {
		return nil
	}
	return []monitor.Notice{{What: "This node's call relay has no public address", Page: "calls",
		Why: "Calls can fail, because all devices in a call must reach the same node. Set calls.public_address on each node."}}
}
