package server

import (
	"math"

	"github.com/prometheus/client_golang/prometheus"

	"kith/actors/entity"
	"kith/actors/feature/tribes"
	"kith/actors/pb"
)

// pendingReports returns gauges for the cases awaiting operator review. Each gauge reads one row.
func (n *Node) pendingReports() (all []prometheus.Collector) {
	for name := range n.Config.Tenants {
		for severe, count := range map[string]func(*pb.OperatorCases) uint32{"true": (*pb.OperatorCases).GetSevere, "false": (*pb.OperatorCases).GetOthers} {
			all = append(all, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
				Name: "kith_reports_waiting", Help: "Number of cases awaiting operator review. Severe cases involve child " +
					"safety or illegal content.",
				ConstLabels: prometheus.Labels{"tenant": name, "severe": severe},
			}, func() float64 {
				rows, waiting := n.DB.Snapshot(), math.NaN() // A separate metric reports store damage.
				defer rows.Close()                           //nolint:errcheck // A view that was only read has no error.
				t, _ := n.Host.Tenant(name)
				n.Host.Registry.Browse(rows, entity.TenantRef(t), n.Host.Policy(t), func(v *entity.View) { waiting = float64(count(tribes.PendingOperatorCases(v))) })
				return waiting
			}))
		}
	}
	return all
}
