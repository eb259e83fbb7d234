package server

import (
	"fmt"
	"path/filepath"
	"time"

	"kith.example/internal/datadir"
	"kith.example/internal/intrusion"
	"kith.example/internal/monitor"
)

// maxAlertNotices limits the security alerts in the console, which a server with many tenants could exceed.
const maxAlertNotices = 100

// intrusionService detects intrusions. List it before the host, whose audit consumer reports to it.
func (n *Node) intrusionService() service {
	return service{
		Open: func() error {
			n.Intrusions = intrusion.New(intrusion.Deps{
				Tenants: n.Tenants, Secret: n.DB.Secret(), Path: filepath.Join(n.Config.DataDir, datadir.KeyNetworksFile),
				Now: time.Now, Log: n.Log, Metrics: n.Metrics,
			})
			return nil
		},
		Run: func() { n.Intrusions.Run(n.Draining) },
	}
}

// intrusionNotices returns the active security alerts of this node.
func (n *Node) intrusionNotices() (all []monitor.Notice) {
	alerts := n.Intrusions.Alerts()
	for _, a := range alerts[:min(len(alerts), maxAlertNotices)] {
		why := a.Advice
		if a.Actor != "" {
			why = fmt.Sprintf("%s Latest: %s.", why, a.Actor)
		}
		all = append(all, monitor.Notice{What: a.Title + " in " + a.Tenant, Why: why, Page: "log", Tenant: a.Tenant, Since: a.Since.UTC()})
	}
	return all
}
