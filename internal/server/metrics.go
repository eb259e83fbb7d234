package server

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"
)

// alsoBrief returns where metrics are registered that /metrics?brief has too.
func (n *Node) alsoBrief() prometheus.Registerer { return both{n.Metrics, n.brief} }

// both registers each metric in two places.
type both [2]prometheus.Registerer

func (b both) Register(c prometheus.Collector) error {
	return errors.Join(b[0].Register(c), b[1].Register(c))
}

func (b both) MustRegister(all ...prometheus.Collector) {
	b[0].MustRegister(all...)
	b[1].MustRegister(all...)
}

func (b both) Unregister(c prometheus.Collector) bool {
	b[1].Unregister(c)
	return b[0].Unregister(c)
}
