package server

import (
	"kith/actors/entity"
	"kith/internal/service/push"
)

// openPush creates the push notification worker, which is idle until its Serve method is called.
func (n *Node) openPush(registry *entity.Registry) (err error) {
	tenants := map[string]push.Config{}
	for name, t := range n.Config.Tenants {
		if domains := n.Config.TLS.Domains; t.Push.Contact == "" && len(domains) > 0 {
			t.Push.Contact = "https://" + domains[0]
		}
		tenants[name] = t.Push
	}
	n.push, err = push.New(push.Deps{
		Registry: registry, Secret: n.DB.Secret(), Tenants: tenants, Version: Version, Now: n.estimatedTime, Log: n.Log, Metrics: n.Metrics,
	})
	return err
}
