package server

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"
)

// briefRegisterer returns a Registerer for metrics that appear in both /metrics and /metrics?brief.
func (n *Node) briefRegisterer() prometheus.Registerer {
	return teeRegisterer{n.Metrics, n.briefMetrics}
}

// teeRegisterer registers each metric with two registries.
type teeRegisterer [2]prometheus.Registerer

func (r teeRegisterer) Register(c prometheus.Collector) error {
	return errors.Join(r[0].Register(c), r[1].Register(c))
}

func (r teeRegisterer) MustRegister(all ...prometheus.Collector) {
	r[0].MustRegister(all...)
	r[1].MustRegister(all...)
}

func (r teeRegisterer) Unregister(c prometheus.Collector) bool {
	r[1].Unregister(c)
	return r[0].Unregister(c)
}
