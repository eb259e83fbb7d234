package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Status is one node's view of the cluster.
type Status struct {
	Node     string          `json:"node"`             // name of the reporting node
	Leader   string          `json:"leader,omitempty"` // empty if no leader is known
	Term     uint64          `json:"term"`
	Nodes    []NodeStatus    `json:"nodes"`    // empty on a single server
	Gateways []GatewayStatus `json:"gateways"` // those connected to the reporting node, by name
	// GatewayInvitations lists the invitations that have not been revoked.
	GatewayInvitations []GatewayInvitation `json:"gateway_invitations"`
	// Spare is the number of additional voter failures that the cluster can tolerate. It is negative if
	// the quorum is lost.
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
	AwayMs  int64  `json:"away_ms,omitempty"` // lower bound on how long the node has been unreachable
	Problem string `json:"problem,omitempty"` // the last connection error
	Ready   bool   `json:"ready"`
	Behind  uint64 `json:"behind"`   // lag in log entries, estimated from heartbeats up to 250 ms apart
	AheadMs int64  `json:"ahead_ms"` // the node's clock minus the reporting node's clock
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
	s := Status{Node: n.Settings.name(), Nodes: []NodeStatus{}, Gateways: []GatewayStatus{}, GatewayInvitations: []GatewayInvitation{}, Warnings: []string{}}
	g := n.group.Load()
	if g == nil {
		s.Verdict = "This is a single server. If its machine fails, the service is unavailable."
		return s
	}
	r, running := g.machine.membership.Load(), g.alive
	if asks {
		running = g.probeMembers(append(r.ids(true), r.ids(false)...))
	}
	own := g.member.Status()
	if s.Term, s.Spare = own.Term, r.quorumMargin(running); own.Leader != 0 {
		s.Leader = g.nameOf(own.Leader)
	}
	newest := uint64(0)
	for _, m := range r.Members {
		if p := g.heartbeatOf(m.ID); p != nil {
			newest = max(newest, p.Applied)
		}
	}
	for _, m := range r.Members {
		s.Nodes = append(s.Nodes, g.statusOf(m, running(m.ID), own.Leader, newest))
	}
	s.Verdict, s.Warnings = s.verdict(len(r.ids(true))), s.warnings(g.heartbeat.Load())
	g.addGatewayStatus(&s)
	catchesUp := func(n NodeStatus) bool { return n.Running && n.Role != "learner" && (!n.Ready || !n.HasFiles) }
	if asks && s.Spare > 0 && s.Leader != "" && slices.ContainsFunc(s.Nodes, catchesUp) {
		s.Spare, s.Verdict = 0, "A node is still catching up on messages or files. Wait for it to finish before you stop another node."
	}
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

func (g *group) statusOf(m member, running bool, leader, newest uint64) NodeStatus {
	s := NodeStatus{Name: m.Name, Address: m.Addr, Role: "learner", Running: running, Differs: g.comparison.hasDiffered(m.ID)}
	if m.ID == leader {
		s.Role = "leader"
	} else if m.Voter {
		s.Role = "voter"
	}
	heartbeat := g.heartbeat.Load()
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
		heartbeat, s.AheadMs = &h.Heartbeat, h.ahead.Milliseconds()
	}
	s.Ready, s.Behind = heartbeat.Ready && s.Running, newest-min(newest, heartbeat.Applied)
	s.Version, s.DiskLow, s.NodeInfo = heartbeat.Version, heartbeat.DiskLow, heartbeat.NodeInfo
	return s
}

func (s *Status) verdict(voters int) string {
	switch {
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
	warn := func(format string, is func(NodeStatus) bool) {
		var names []string
		for _, n := range s.Nodes {
			if is(n) {
				names = append(names, n.Name)
			}
		}
		if names != nil {
			all = append(all, fmt.Sprintf(format, strings.Join(names, ", ")))
		}
	}
	warn("Cannot reach %s. Restart the node, or replace it by joining an empty node with the same name.",
		func(n NodeStatus) bool { return !n.Running && s.Spare >= 0 })
	warn("Data on %s has diverged from this node. Run kith cluster check.", func(n NodeStatus) bool { return n.Differs })
	warn("Disk space is low on %s.", func(n NodeStatus) bool { return n.Running && n.DiskLow })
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
	put("failure_tolerance", "Additional voter failures that the cluster can tolerate. Negative if the quorum is lost.", float64(s.Spare))
	put("open_commands", "Commands from this node that are waiting to be committed.", float64(open))
	put("repeated_commands_total", "Commands resent after a leader change or a reconnect.", float64(again))
	put("log_entries", "Entries in this node's Raft log.", float64(g.entries.Last().Index-g.entries.LastTrimmed().Index))
	put("copies", "Snapshots that this node is currently sending.", float64(g.copies.Load()))
	put("gateways", "Gateways that are connected to this node.", float64(len(s.Gateways)))
	put("feeds", "Gateways that receive their events and reads from this node.", float64(len(g.feeds.all())))
	to <- g.commitWait
	for _, n := range s.Nodes {
		put("unreachable_seconds", "Time since a node's last heartbeat, or 0 if the node is reachable.", float64(n.AwayMs)/1000, n.Name)
		put("lag_entries", "Log entries by which a node lags the most up-to-date node.", float64(n.Behind), n.Name)
		put("clock_ahead_seconds", "Offset of a node's system clock from this node's. Positive means ahead.", float64(n.AheadMs)/1000, n.Name)
		put("store_differs", "1 if a node's store has diverged from this node's.", one[n.Differs], n.Name)
		put("settings_differ", "1 if a node's tenants, policies, keys or assistants differ from this node's.",
			one[n.Ready && n.Settings != g.heartbeat.Load().Settings], n.Name)
	}
}

func newCommitWait() prometheus.Histogram {
	return prometheus.NewHistogram(prometheus.HistogramOpts{
		Name: "kith_cluster_commit_seconds", Help: "Time from proposing a log entry until it is committed and applied on this node.",
		Buckets: prometheus.ExponentialBuckets(0.00025, 2, 15),
	})
}
