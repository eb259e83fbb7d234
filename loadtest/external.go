package loadtest

import (
	"context"
	"fmt"

	"kith/actors/cluster"
	"kith/gateway/httpapi"
	"kith/loadtest/exit"
	"kith/loadtest/result"
)

// metricOpened counts all sessions that a node has ever had.
const metricOpened = "kith_gateway_sessions_opened_total"

// RunExternal carries out a load on a server that somebody else has started, and makes sure whose usage the report has: the
// internal listener may be that of one node among several, or of another server.
func (s *Server) RunExternal(ctx context.Context, load func() (*Report, error)) (*Report, error) {
	before, known := s.sessionsOpened(ctx)
	r, err := load()
	if r == nil {
		return nil, err
	}
	if after, still := s.sessionsOpened(ctx); known && still && after == before && exit.Of(err) != exit.Wrong {
		return nil, exit.Errorf(exit.Usage, "the server at %s has had none of the load's connections to %s: name the right one with --internal", s.Internal, s.Address)
	}
	var status cluster.Status
	switch named, unknown := len(s.nodes()), s.Cluster(ctx, httpapi.ClusterRequest{}, &status); {
	case unknown != nil && named == 1:
		r.Settings = append(r.Settings, result.Setting{Name: "nodes", Value: "not known"})
	case len(status.Nodes) > named:
		r.Parameters.Nodes = len(status.Nodes)
		r.Warnings = append(r.Warnings, fmt.Sprintf("CPU, memory and fsyncs are those of only %d of the cluster's %d nodes. "+
			"The loads direct and group can name all in --addr and --internal.", named, len(status.Nodes)))
	}
	return r, err
}

// sessionsOpened returns how many sessions all nodes have had, if they say so.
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
