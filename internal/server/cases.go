package server

import (
	"context"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/actors/trust"
	"kith.example/internal/llm/moderation"
	"kith.example/internal/service/review"
	"kith.example/internal/tenantconf"
)

func (n *Node) contentReviewService() service {
	var s *review.Service
	return service{
		Open: func() error {
			s = review.New(review.Deps{
				Registry: n.registry, Tenants: n.Tenants, Pool: n.outbound, Log: n.Log,
				Settings: func(t *tenancy.Tenant) *moderation.MessageConfig { return &tenantconf.Of(t).ContentReview },
			})
			return nil
		},
		Consumers: func() map[string]host.Consumer { return map[string]host.Consumer{review.ConsumerName: s} },
		LoadKeys:  func(t *tenancy.Tenant) error { return s.LoadKeys(t) },
		Start: func() error {
			s.Serve(n.Host)
			return nil
		},
		Stop: func(ctx context.Context) error {
			s.Stop(ctx)
			return nil
		},
	}
}

var openCases = prometheus.NewDesc("kith_cases_open",
	"Number of open cases in a staff queue. The subset is all, severe, due_soon or overdue.", []string{"tenant", "queue", "subset"}, nil)

// caseCollector exports the sizes of the staff queues.
type caseCollector struct {
	*Node
	counts tenancy.Summary[map[[3]string]float64] // by label values
}

// Describe implements prometheus.Collector.
func (c *caseCollector) Describe(to chan<- *prometheus.Desc) { to <- openCases }

// Collect implements prometheus.Collector.
func (c *caseCollector) Collect(to chan<- prometheus.Metric) {
	for labels, count := range c.counts.Get(c.Tenants, time.Now(), c.count) {
		to <- prometheus.MustNewConstMetric(openCases, prometheus.GaugeValue, count, labels[:]...)
	}
}

func (c *caseCollector) count(all []*tenancy.Tenant) map[[3]string]float64 {
	rows := c.DB.Snapshot()
	counts := map[[3]string]float64{}
	defer rows.Close() //nolint:errcheck // A view that was only read has no error.
	for _, t := range all {
		if !c.Host.Owns(entity.TenantRef(t.Number)) {
			continue // The nodes of another replica set export this tenant.
		}
		c.registry.Browse(rows, entity.TenantRef(t.Number), t.Policy, func(v *entity.View) {
			for _, queue := range []pb.StaffMember_Role{pb.StaffMember_SUPPORT, pb.StaffMember_MODERATOR, pb.StaffMember_PRIVACY} {
				row := trust.QueueCounts.Edit(v, pb.CaseCountsKey{Queue: uint32(queue)})
				for subset, n := range map[string]int32{"all": row.Open, "severe": row.Severe, "due_soon": row.DueSoon, "overdue": row.Overdue} {
					counts[[3]string{t.Label(), strings.ToLower(queue.String()), subset}] += float64(n)
				}
			}
		})
	}
	return counts
}
