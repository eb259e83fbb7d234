package loadtest

import (
	"context"
	"fmt"

	"kith.example/actors/cluster/health"
	"kith.example/gateway/adminapi"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/result"
)

// metricOpened counts the sessions opened since a node started.
const metricOpened = "kith_gateway_sessions_opened_total"

// RunExternal runs load against an already running server. It returns an error if the internal listener
// belongs to a different server, and adds a warning if the metrics cover only part of a cluster.
func (s *Server) RunExternal(ctx context.Context, load func() (*Report, error)) (*Report, error) {
	before, known := s.sessionsOpened(ctx)
	r, err := load()
	if r == nil {
		return nil, err
	}
	if after, still := s.sessionsOpened(ctx); known && still && after == before && exit.Of(err) != exit.Wrong {
		return nil, exit.Errorf(exit.Usage,
			"the server at %s saw none of the connections to %s; point --internal at the server under test", s.Internal,
			s.Address)
	}
	var status health.Status
	switch named, unknown := len(s.nodes()), s.Cluster(ctx, adminapi.ClusterRequest{}, &status); {
	case unknown != nil && named == 1:
		r.Settings = append(r.Settings, result.Setting{Name: "nodes", Value: "unknown"})
	case len(status.AllNodes()) > named:
		r.Parameters.Nodes = len(status.AllNodes())
		r.Warnings = append(r.Warnings, fmt.Sprintf("CPU, memory and fsyncs cover only %d of the cluster's %d nodes. "+
			"For the direct and group workloads, list all nodes in --addr and --internal.", named, r.Parameters.Nodes))
	}
	return r, err
}

// sessionsOpened sums metricOpened over all nodes. known is false if any scrape fails.
func (s *Server) sessionsOpened(ctx context.Context) (sum float64, known bool) {
	for _, n := range s.nodes() {
		values, err := n.metrics(ctx, 0, metricOpened)
		if err != nil {
			return 0, false
		}
		sum += values[metricOpened]
	}
	return sum, true
}
