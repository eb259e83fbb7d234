package server

import (
	"context"

	"kith.example/internal/service/metering"
)

func (n *Node) meteringService() service {
	return service{
		Open: func() error {
			n.metering = metering.New(metering.Deps{
				Registry: n.registry, Node: n.Host, NodeName: n.Host.Name(), Tenants: n.Tenants, Now: n.Host.Now, RateNow: monotonicNow, Log: n.Log,
			})
			return nil
		},
		Run: func() { n.metering.Run(n.Draining) },
		Stop: func(ctx context.Context) error {
			n.metering.Stop(ctx)
			return nil
		},
	}
}
