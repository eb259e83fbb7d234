package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Status is one node's view of the cluster. Leader, Term and Nodes describe the node's own replica set.
type Status struct {
	Node     string          `json:"node"`             // name of the reporting node
	Leader   string          `json:"leader,omitempty"` // empty if no leader is known
	Term     uint64          `json:"term"`
	Nodes    []NodeStatus    `json:"nodes"`    // empty on a single server
	Sets     []SetStatus     `json:"sets"`     // all replica sets, ascending; empty on a single server
	Gateways []GatewayStatus `json:"gateways"` // those connected to the reporting node, by name
	// GatewayInvitations lists the invitations that have not been revoked.
	GatewayInvitations []GatewayInvitation `json:"gateway_invitations"`
	// Spare is the number of additional voter failures that every set can tolerate. It is negative if
	// a quorum is lost.
	Spare    int      `json:"spare"`
	Verdict  string   `json:"verdict"` // a summary of the failure tolerance, for operators
	Warnings []string `json:"warnings"`
}

// NodeStatus describes one member. For an unreachable member, it contains the last known values.
type NodeStatus struct {
	Name    string `json:"name"`
	Address string `json:"address"`
	Role    string `json:"role"`              // leader, voter or learner
	Running bool   `json:"running"`           // a heartbeat arrived in the last 2 seconds
	AwayMs  int64  `json:"away_ms,omitempty"` // lower bound on how long the node has been unreachable; 0 if unknown
	Problem string `json:"problem,omitempty"` // the last connection error
	Ready   bool   `json:"ready"`
	Behind  uint64 `json:"behind"`   // lag in log entries, estimated from heartbeats up to 250 ms apart
	AheadMs int64  `json:"ahead_ms"` // the node's clock minus that of the node that reports its set
	Version string `json:"version"`
	DiskLow bool   `json:"disk_low"`
	Differs bool   `json:"differs"` // the node's store has diverged from the reporting node's
	NodeInfo
}

// warnSkew is the clock skew above which Status includes a warning.
const warnSkew = 500 * time.Millisecond

// Status returns this node's view of the cluster. It sends no requests, so it works without a leader.
func (n *Node) Status() Status { return n.status(false) }

// StatusNow is like Status, but probes each member instead of relying on heartbeats, which can take 2
// seconds. Use it to decide whether a node can be stopped safely.
func (n *Node) StatusNow() Status { return n.status(true) }

func (n *Node) status(asks bool) Status {
	s := Status{
		Node:               n.Settings.name(),
		Nodes:              []NodeStatus{},
		Sets:               []SetStatus{},
		Gateways:           []GatewayStatus{},
		GatewayInvitations: []GatewayInvitation{},
		Warnings:           []string{},
	}
	g := n.group.Load()
	if g == nil {
		s.Verdict = "This is a single server. If its machine fails, the service is unavailable."
		return s
	}
	sets, own := g.setStatuses(asks)
	s.Sets = sets
	s.Nodes = sets[own].Nodes
	s.Leader = sets[own].Leader
	s.Term = g.member.Status().Term
	s.addVerdict(own, asks)
	s.Warnings = s.warnings(g.heartbeat.Load())
	g.addGatewayStatus(&s)
	if g.seesForeignCluster() {
		s.Warnings = slices.Insert(s.Warnings, 0, "Nodes from before and after a recovery or a restore are both running. Users may be writing to both clusters. Stop the old nodes immediately, before you replace any node.")
	}
	return s
}

func (g *group) noteForeignCluster() { g.foreignClusterSeen.Store(new(time.Now())) }

// seesForeignCluster reports whether a running node has this cluster's key but a different cluster ID.
func (g *group) seesForeignCluster() bool {
	for _, p := range *g.peers.Load() {
		if err := p.failure.Load(); err != nil && errors.Is(*err, errClusterMismatch) {
			return true
		}
	}
	called := g.foreignClusterSeen.Load()
	return called != nil && time.Since(*called) < downTimeout
}

func newNodeStatus(m member, running bool, leader uint64) NodeStatus {
	s := NodeStatus{Name: m.Name, Address: m.Addr, Role: "learner", Running: running}
	if m.ID == leader {
		s.Role = "leader"
	} else if m.Voter {
		s.Role = "voter"
	}
	return s
}

func (g *group) statusOf(m member, running bool, leader, newest uint64) NodeStatus {
	s := newNodeStatus(m, running, leader)
	heartbeat := g.heartbeat.Load()
	s.Differs = g.comparison.hasDiffered(m.ID)
	if p := g.peer(m.ID); p != nil {
		if !s.Running {
			s.AwayMs = max(1, p.silence().Milliseconds())
		}
		if err := p.failure.Load(); err != nil {
			s.Problem = (*err).Error()
		}
		h := p.lastHeartbeat.Load()
		if h == nil {
			return s
		}
		heartbeat = &h.Heartbeat
		s.AheadMs = h.ahead.Milliseconds()
	}
	s.addHeartbeat(heartbeat, newest)
	return s
}

// addHeartbeat adds what the node has reported. newest is the last log index that any node of its set has applied.
func (s *NodeStatus) addHeartbeat(heartbeat *Heartbeat, newest uint64) {
	s.Ready = heartbeat.Ready && s.Running
	s.Behind = newest - min(newest, heartbeat.Applied)
	s.Version = heartbeat.Version
	s.DiskLow = heartbeat.DiskLow
	s.NodeInfo = heartbeat.NodeInfo
}

func (s *Status) verdict(voters int) string {
	switch {
	case s.Spare < 0 && len(s.Sets) > 1:
		return "This node cannot reach a majority of its set, so it is not serving clients. Start the other nodes or fix the network."
	case s.Spare < 0:
		return "This node cannot reach a majority of the voters, so it is not serving clients. Start the other nodes or fix the network. If they are permanently lost, see kith cluster recover."
	case s.Leader == "":
		return "A leader election is in progress."
	case s.Spare == 0 && voters < 3:
		return "The cluster cannot tolerate a voter failure. Run three nodes to tolerate one failure."
	case s.Spare == 0:
		return "One more voter failure would make the cluster unavailable."
	case s.Spare == 1:
		return "The cluster can tolerate the failure of any one node."
	}
	return fmt.Sprintf("The cluster can tolerate the failure of any %d nodes.", s.Spare)
}

func (s *Status) warnings(own *Heartbeat) []string {
	all := []string{}
	nodes := s.AllNodes()
	replaceable := map[string]bool{} // by name; a set needs a quorum to replace a node
	for _, set := range s.Sets {
		for _, n := range set.Nodes {
			replaceable[n.Name] = set.Spare >= 0
		}
		if set.Spare < 0 && len(s.Sets) > 1 {
			all = append(all, fmt.Sprintf("Cannot reach a majority of set %d. Requests that need its users or chats fail.", set.ID))
		}
		if set.Splitting {
			all = append(all, fmt.Sprintf("The split of set %d is unfinished. It resumes automatically when the nodes of both halves are running.", set.ID))
		}
	}
	warn := func(format string, is func(NodeStatus) bool) {
		var names []string
		for _, n := range nodes {
			if is(n) {
				names = append(names, n.Name)
			}
		}
		if names != nil {
			all = append(all, fmt.Sprintf(format, strings.Join(names, ", ")))
		}
	}
	warn("Cannot reach %s. Restart the node, or replace it by joining an empty node with the same name.",
		func(n NodeStatus) bool { return !n.Running && replaceable[n.Name] })
	warn("Data on %s has diverged from this node. Run kith cluster check.", func(n NodeStatus) bool { return n.Differs })
	warn("Disk space is low on %s.", func(n NodeStatus) bool { return n.Running && n.DiskLow })
	warn("The call relay on %s has no public address. Set calls.public_address there, or calls can fail.",
		func(n NodeStatus) bool { return n.Running && n.LacksRelayAddress && len(nodes) > 1 })
	warn("Uploaded files are still on the disk of %s, and backups omit them. Run kith files move.",
		func(n NodeStatus) bool { return n.Running && n.Files == FilesMoving })
	warn("The clock on %s differs from this node's by more than 500 ms. Enable NTP on all machines.",
		func(n NodeStatus) bool {
			return n.Running && (time.Duration(n.AheadMs)*time.Millisecond).Abs() > warnSkew
		})
	warn("A different version of Kith is running on %s. Finish the upgrade. New API methods are unavailable until then.",
		func(n NodeStatus) bool { return n.Running && n.Version != own.Version })
	warn("Settings on %s differ from this node's. Configure the same tenants, policies, keys, buckets and assistants on all nodes. Commands use the leader's settings.",
		func(n NodeStatus) bool { return n.Ready && own.Settings != "" && n.Settings != own.Settings })
	return all
}

// Collector returns a collector for the cluster metrics. It reports nothing on a single server.
func (n *Node) Collector() prometheus.Collector { return collector{n} }

type collector struct{ *Node }

// Describe implements prometheus.Collector. The collector is unchecked, because its metrics change with
// the membership.
func (collector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c collector) Collect(to chan<- prometheus.Metric) {
	g := c.group.Load()
	if g == nil {
		return
	}
	put := func(name, help string, value float64, node ...string) {
		kind := prometheus.GaugeValue
		if strings.HasSuffix(name, "_total") {
			kind = prometheus.CounterValue
		}
		to <- prometheus.MustNewConstMetric(prometheus.NewDesc("kith_cluster_"+name, help, []string{"node"}[:len(node)], nil), kind, value, node...)
	}
	one := map[bool]float64{true: 1}
	s := c.Status()
	open, _, again := g.router.state()
	put("has_leader", "1 if this node knows the current leader.", one[s.Leader != ""])
	put("leads", "1 if this node is the leader.", one[c.Leading() != nil])
	put("leaders_total", "Leader changes seen by this node.", float64(g.leaders.Load()))
	put("failure_tolerance", "Additional voter failures that every replica set can tolerate. Negative if a quorum is lost.", float64(s.Spare))
	put("open_commands", "Commands from this node that are waiting to be committed.", float64(open))
	put("repeated_commands_total", "Commands resent after a leader change or a reconnect.", float64(again))
	put("log_entries", "Entries in this node's Raft log.", float64(g.entries.Last().Index-g.entries.LastTrimmed().Index))
	put("copies", "Snapshots that this node is currently sending.", float64(g.copies.Load()))
	put("gateways", "Gateways that are connected to this node.", float64(len(s.Gateways)))
	put("feeds", "Gateways that receive their events and reads from this node.", float64(len(g.feeds.all())))
	to <- g.commitWait
	put("split_unfinished", "1 while a split of this node's replica set is unfinished.", one[g.machine.membership.Load().Split != nil])
	put("shards", "Shards that this node's replica set owns.", float64(c.Owned().End-c.Owned().First))
	for _, set := range s.Sets {
		set.collect(to)
	}
	for _, n := range s.Nodes {
		put("unreachable_seconds", "Time since a node's last heartbeat, or 0 if the node is reachable.", float64(n.AwayMs)/1000, n.Name)
		put("lag_entries", "Log entries by which a node lags the most up-to-date node.", float64(n.Behind), n.Name)
		put("clock_ahead_seconds", "Offset of a node's system clock from this node's. Positive means ahead.", float64(n.AheadMs)/1000, n.Name)
		put("store_differs", "1 if a node's store has diverged from this node's.", one[n.Differs], n.Name)
		put("settings_differ", "1 if a node's tenants, policies, keys or assistants differ from this node's.",
			one[n.Ready && n.Settings != g.heartbeat.Load().Settings], n.Name)
	}
}

func (s SetStatus) collect(to chan<- prometheus.Metric) {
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

func newCommitWait() prometheus.Histogram {
	return prometheus.NewHistogram(prometheus.HistogramOpts{
		Name: "kith_cluster_commit_seconds", Help: "Time from proposing a log entry until it is committed and applied on this node.",
		Buckets: prometheus.ExponentialBuckets(0.00025, 2, 15),
	})
}
