package cli

import (
	"kith/actors/entity"
	"kith/gateway/push"
)

// openPush prepares the sending of notifications. It begins with Serve.
func (n *node) openPush(registry *entity.Registry) (err error) {
	tenants := map[string]push.Config{}
	for name, t := range n.config.Tenants {
		if domains := n.config.TLS.Domains; t.Push.Contact == "" && len(domains) > 0 {
			t.Push.Contact = "https://" + domains[0]
		}
		tenants[name] = t.Push
	}
	n.push, err = push.New(push.Deps{
		Registry: registry, Secret: n.db.Secret(), Tenants: tenants, Version: version, Now: n.likelyTime, Log: n.log, Metrics: n.metrics,
	})
	return err
}
