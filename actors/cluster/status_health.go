package cluster

import "slices"

// IsHealthy reports whether the cluster has the given number of nodes, all of which have caught up, and
// whether each replica set has a leader, no unfinished split, and the full fault tolerance for its size.
func IsHealthy(s Status, nodes, voters int) bool {
	inS3 := len(s.Sets) > 1
	for _, set := range s.Sets {
		if set.Leader == "" || set.Splitting || set.Spare < (min(len(set.Nodes), voters)-1)/2 ||
			slices.ContainsFunc(set.Nodes, func(n NodeStatus) bool { return !n.Ready || !n.HasFiles && !inS3 }) {
			return false
		}
		nodes -= len(set.Nodes)
	}
	return nodes == 0
}
