package feed

import "time"

const (
	// rebalanceWindow is how long a gateway counts as new. It ends the reconnects if no client can reach that gateway.
	rebalanceWindow = 10 * time.Minute
	// minTargetFill is the share of its capacity that a gateway always keeps.
	minTargetFill = 0.5
	// fillTolerance is how far a gateway's share of its capacity may be from the average.
	fillTolerance = 0.05
)

// gatewayLoad is the load of a gateway that accepts clients.
type gatewayLoad struct {
	connections int
	capacity    int
	age         time.Duration
}

func (g *Server) gatewayLoads() (all []gatewayLoad) {
	for _, p := range g.gateways.all() {
		if h := p.LastHeartbeat.Load(); p.Alive() && !p.isNode && h.Ready && h.Capacity > 0 {
			all = append(all, gatewayLoad{h.Connections, h.Capacity, time.Since(p.Since)})
		}
	}
	return all
}

// targetFill returns gossip.Heartbeat.TargetFill. It is 0 unless a new gateway has less than the average load.
func targetFill(all []gatewayLoad) float64 {
	connections := 0
	capacity := 0
	for _, g := range all {
		connections += g.connections
		capacity += g.capacity
	}
	average := float64(connections) / float64(capacity)
	for _, g := range all {
		if g.age < rebalanceWindow && float64(g.connections)/float64(g.capacity) < average-fillTolerance {
			return max(minTargetFill, average)
		}
	}
	return 0
}
