package server

import (
	"context"
	"runtime"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/tenancy"
	"kith.example/gateway/httpapi"
	"kith.example/internal/service/mailbox"
	"kith.example/internal/service/push"
	"kith.example/internal/tenantconf"
)

func (n *Node) pushService() service {
	return service{
		Open: func() (err error) {
			n.push, err = push.New(push.Deps{
				Registry: n.registry, Secret: n.DB.Secret(), Tenants: n.Tenants, Settings: n.pushSettings,
				Version: Version, Now: n.estimatedTime, Log: n.Log, Metrics: n.Metrics, Sets: n.newPushSets(),
				Cores: runtime.GOMAXPROCS(0),
			})
			return err
		},
		Consumers: func() map[string]host.Consumer { return map[string]host.Consumer{push.ConsumerName: n.push} },
		LoadKeys:  func(t *tenancy.Tenant) error { return n.push.LoadKeys(t) },
		Start: func() error {
			n.push.Serve(localSubmitter{n.Host})
			return nil
		},
		StepDown: func() { n.push.Yield() },
		Stop: func(ctx context.Context) error {
			n.push.Stop(ctx)
			return nil
		},
	}
}

// pushSets implements push.SetRouter.
type pushSets struct {
	node     *cluster.Node
	dispatch func(shard uint16, all []push.DueDevices) (struct{}, error)
}

func (n *Node) newPushSets() pushSets {
	return pushSets{n.Host, cluster.AtOwner(n.Host, push.ForwardMethod, func(_ *host.Host, all []push.DueDevices) (struct{}, error) {
		n.push.Dispatch(all...)
		return struct{}{}, nil
	})}
}

// SetOf implements push.SetRouter.
func (s pushSets) SetOf(user entity.Ref) (set uint16, own bool) {
	o := s.node.Ownership()
	return o.Map.RangeOf(user.Shard()).First, o.Owns(user)
}

// Forward implements push.SetRouter.
func (s pushSets) Forward(set uint16, all []push.DueDevices) error {
	_, err := s.dispatch(set, all)
	return err
}

func (n *Node) mountMailbox(h *httpapi.Server) error {
	return mailbox.New(mailbox.Deps{Registry: n.registry, Node: n.Host, Notify: n.push.NotifyMailbox}).Mount(h)
}

func (n *Node) pushSettings(t *tenancy.Tenant) push.Config {
	c := tenantconf.Of(t).Push
	if domains := n.Config.TLS.Domains; c.Contact == "" && len(domains) > 0 {
		c.Contact = "https://" + domains[0]
	}
	return c
}
