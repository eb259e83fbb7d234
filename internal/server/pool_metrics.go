package server

import (
	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/limiter"
)

var (
	poolLabels   = []string{"pool"}
	poolUsed     = prometheus.NewDesc("kith_pool_used", "Units of a shared pool that are in use.", poolLabels, nil)
	poolCapacity = prometheus.NewDesc("kith_pool_capacity", "Units that a shared pool has in total.", poolLabels, nil)
	poolRejected = prometheus.NewDesc("kith_pool_rejected_total", "Times that a party got no more of a shared pool.", poolLabels, nil)
)

// poolCollector exports the state of a limiter's pools.
type poolCollector struct{ *limiter.Limiter }

// Describe implements prometheus.Collector.
func (poolCollector) Describe(to chan<- *prometheus.Desc) {
	to <- poolUsed
	to <- poolCapacity
	to <- poolRejected
}

// Collect implements prometheus.Collector.
func (c poolCollector) Collect(to chan<- prometheus.Metric) {
	for _, pool := range c.Pools() {
		s := pool.Stats()
		to <- prometheus.MustNewConstMetric(poolUsed, prometheus.GaugeValue, float64(s.Used), s.Name)
		to <- prometheus.MustNewConstMetric(poolCapacity, prometheus.GaugeValue, float64(s.Capacity), s.Name)
		to <- prometheus.MustNewConstMetric(poolRejected, prometheus.CounterValue, float64(s.Rejected), s.Name)
	}
}
