package server

import (
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith/actors/entity"
	"kith/actors/feature/tribes"
	"kith/actors/tenancy"
)

var reportsWaiting = prometheus.NewDesc("kith_reports_waiting",
	"Number of cases awaiting operator review. Severe cases involve child safety or illegal content.", []string{"tenant", "severe"}, nil)

// reportCollector exports the cases awaiting operator review. It reads one row per tenant.
type reportCollector struct {
	*Node
	counts tenancy.Summary[map[[2]string]float64] // by label values
}

// Describe implements prometheus.Collector.
func (c *reportCollector) Describe(to chan<- *prometheus.Desc) { to <- reportsWaiting }

// Collect implements prometheus.Collector.
func (c *reportCollector) Collect(to chan<- prometheus.Metric) {
	for labels, count := range c.counts.Get(c.Tenants, time.Now(), c.count) {
		to <- prometheus.MustNewConstMetric(reportsWaiting, prometheus.GaugeValue, count, labels[:]...)
	}
}

func (c *reportCollector) count(all []*tenancy.Tenant) map[[2]string]float64 {
	rows, counts := c.DB.Snapshot(), map[[2]string]float64{}
	defer rows.Close() //nolint:errcheck // A view that was only read has no error.
	for _, t := range all {
		severe, others := math.NaN(), math.NaN() // A separate metric reports store damage.
		c.registry.Browse(rows, entity.TenantRef(t.Number), t.Policy, func(v *entity.View) {
			cases := tribes.PendingOperatorCases(v)
			severe, others = float64(cases.GetSevere()), float64(cases.GetOthers())
		})
		counts[[2]string{t.Label(), "true"}] += severe
		counts[[2]string{t.Label(), "false"}] += others
	}
	return counts
}
