package health

import (
	"fmt"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/entity"
)

// Collect sends the set's metrics.
func (s SetStatus) Collect(to chan<- prometheus.Metric) {
	put := func(name, help string, value float64) {
		to <- prometheus.MustNewConstMetric(
			prometheus.NewDesc("kith_cluster_set_"+name, help, []string{"set"}, nil),
			prometheus.GaugeValue,
			value,
			fmt.Sprint(s.ID),
		)
	}
	one := map[bool]float64{true: 1}
	put("has_leader", "1 if this node knows the leader of a replica set.", one[s.Leader != ""])
	put("failure_tolerance", "Additional voter failures that a replica set can tolerate. Negative if its quorum is lost.", float64(s.Spare))
	put("nodes", "Voters and learners in a replica set.", float64(len(s.Nodes)))
	put("commands_per_second", "Commands that a replica set's leader ran, averaged over 30 seconds.", s.Load.Commands)
	put("leader_cpu_ratio", "Share of its cores that a replica set's leader used, averaged over 30 seconds.", s.Load.CPUPercent/100)
	put("store_bytes", "Size of the store on a replica set's leader.", float64(s.Load.StoreBytes))
	put("split_advised", "1 if a replica set's load or size suggests a split.", one[s.Advice != ""])
}

// SetStatus describes one replica set.
type SetStatus struct {
	ID     uint16       `json:"id"`               // its first shard
	Shards string       `json:"shards"`           // such as "0-31"
	Leader string       `json:"leader,omitempty"` // empty if no leader is known
	Nodes  []NodeStatus `json:"nodes"`
	// Spare is the number of additional voter failures that the set can tolerate. It is negative if the quorum
	// is lost.
	Spare     int         `json:"spare"`
	Splitting bool        `json:"splitting"`        // a split of the set is unfinished
	Load      gossip.Load `json:"load,omitzero"`    // the leader's; zero if unknown
	Advice    string      `json:"advice,omitempty"` // why the set should be split, if it should
}

// A set should be split above these limits. They leave room for the split itself, which copies the store
// to each new node.
const (
	splitCPUPercent = 60
	// splitCommands is half of the rate that the serial part of a leader's work is estimated to allow, with any
	// number of cores.
	splitCommands = 30_000
	// splitStoreBytes takes 3 hours to copy at 200 MB/s.
	splitStoreBytes = 2 << 40
)

// AllNodes returns the nodes of all replica sets.
func (s *Status) AllNodes() (all []NodeStatus) {
	for _, set := range s.Sets {
		all = append(all, set.Nodes...)
	}
	return all
}

// Summarize sets the fields that follow from the set's shards and nodes.
func (s *SetStatus) Summarize(shards entity.ShardRange) {
	s.ID = shards.First
	s.Shards = shards.String()
	i := slices.IndexFunc(s.Nodes, func(n NodeStatus) bool { return n.Role == "leader" })
	if i < 0 {
		return
	}
	s.Leader = s.Nodes[i].Name
	if !s.Nodes[i].Running {
		return
	}
	s.Load = s.Nodes[i].Load
	if reason := splitReason(s.Nodes[i].NodeInfo); reason != "" && shards.End-shards.First > 1 && !s.Splitting {
		s.Advice = fmt.Sprintf("Consider splitting set %d: %s. See kith cluster split --help.", s.ID, reason)
	}
}

func splitReason(leader gossip.NodeInfo) string {
	switch load := leader.Load; {
	case load.StoreBytes > splitStoreBytes:
		return "its store is larger than 2 TiB"
	case load.StoreBytes > leader.FreeBytes:
		return "its leader has no space for a second copy of the store"
	case load.Commands > splitCommands:
		return "it runs more than 30,000 commands per second"
	case load.CPUPercent > splitCPUPercent:
		return "its leader uses more than 60% of its CPU"
	}
	return ""
}

// AddVerdict sets Spare and Verdict from the set in the worst state. own is the index of this node's set. If
// strict is set, a voter that is catching up leaves no spare node.
func (s *Status) AddVerdict(own int, strict bool) {
	catchesUp := func(n NodeStatus) bool { return n.Running && n.Role != "learner" && (!n.Ready || !n.HasFiles) }
	worst := s.Sets[own]
	for _, set := range s.Sets {
		if set.health() < worst.health() {
			worst = set
		}
	}
	s.Spare = worst.Spare
	switch {
	case strict && s.Spare > 0 && worst.Leader != "" && slices.ContainsFunc(s.AllNodes(), catchesUp):
		s.Spare = 0
		s.Verdict = "A node is still catching up on messages or files. Wait for it to finish before you stop another node."
	case len(s.Sets) == 1 || s.Sets[own].Spare < 0:
		s.Verdict = s.verdict(worst.voters())
	default:
		s.Verdict = worst.verdict()
	}
	for _, set := range s.Sets {
		s.Spare = min(s.Spare, set.Spare)
	}
}

// health orders sets from the worst state to the best.
func (s SetStatus) health() int {
	switch {
	case s.Spare < 0:
		return -3
	case s.Leader == "":
		return -2
	case s.Splitting:
		return -1
	}
	return s.Spare
}

// CanLoseNode reports whether any one node can be stopped safely. Use it with the result of StatusNow.
func (s *Status) CanLoseNode() bool {
	return s.Spare > 0 && s.Leader != "" && !slices.ContainsFunc(s.Sets, func(set SetStatus) bool { return set.health() < 1 })
}

func (s SetStatus) voters() int {
	return len(slices.DeleteFunc(slices.Clone(s.Nodes), func(n NodeStatus) bool { return n.Role == "learner" }))
}

// verdict describes a cluster of several sets, of which s is in the worst state.
func (s SetStatus) verdict() string {
	switch {
	case s.Spare < 0:
		return fmt.Sprintf("Set %d has lost its majority, so shards %s are unavailable. Start its nodes or fix the network.", s.ID, s.Shards)
	case s.Leader == "":
		return fmt.Sprintf("A leader election is in progress in set %d.", s.ID)
	case s.Splitting:
		return "A split is in progress. Wait for it to finish before you stop a node."
	case s.Spare == 0 && s.voters() < 3:
		return fmt.Sprintf("Set %d cannot tolerate a voter failure. Run three nodes in each set to tolerate one failure.", s.ID)
	case s.Spare == 0:
		return fmt.Sprintf("One more voter failure in set %d would make shards %s unavailable.", s.ID, s.Shards)
	case s.Spare == 1:
		return "The cluster can tolerate the failure of any one node in each set."
	}
	return fmt.Sprintf("The cluster can tolerate the failure of any %d nodes in each set.", s.Spare)
}
