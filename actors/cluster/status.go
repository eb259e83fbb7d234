package cluster

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/health"
	"kith.example/actors/cluster/membership"
)

// Status returns this node's view of the cluster. It sends no requests, so it works without a leader.
func (n *Node) Status() health.Status { return n.status(false) }

// StatusNow is like Status, but probes each member instead of relying on heartbeats, which can take 2
// seconds. Use it to decide whether a node can be stopped safely.
func (n *Node) StatusNow() health.Status { return n.status(true) }

func (n *Node) status(asks bool) health.Status {
	s := health.Status{
		Node:               n.Settings.NodeName(),
		Nodes:              []health.NodeStatus{},
		Sets:               []health.SetStatus{},
		Gateways:           []health.GatewayStatus{},
		GatewayInvitations: []health.GatewayInvitation{},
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
	s.AddVerdict(own, asks)
	s.Warnings = s.ListWarnings(g.heartbeat.Load())
	g.feeds.AddStatus(&s)
	if g.seesForeignCluster() {
		s.Warnings = slices.Insert(s.Warnings, 0, "Nodes from before and after a recovery or a restore are both running. Users may be writing to both clusters. Stop the old nodes immediately, before you replace any node.")
	}
	return s
}

func (g *group) noteForeignCluster() { g.foreignClusterSeen.Store(new(time.Now())) }

// seesForeignCluster reports whether a running node has this cluster's key but a different cluster ID.
func (g *group) seesForeignCluster() bool {
	for _, p := range g.peers.All() {
		if err := p.Failure.Load(); err != nil && errors.Is(*err, errClusterMismatch) {
			return true
		}
	}
	called := g.foreignClusterSeen.Load()
	return called != nil && time.Since(*called) < gossip.DownTimeout
}

func (g *group) statusOf(m membership.Member, running bool, leader, newest uint64) health.NodeStatus {
	s := health.NewNodeStatus(m, running, leader)
	heartbeat := g.heartbeat.Load()
	s.Differs = g.comparison.hasDiffered(m.ID)
	if p := g.peers.Get(m.ID); p != nil {
		if !s.Running {
			s.AwayMs = max(1, p.Silence().Milliseconds())
		}
		if err := p.Failure.Load(); err != nil {
			s.Problem = (*err).Error()
		}
		h := p.LastHeartbeat.Load()
		if h == nil {
			return s
		}
		heartbeat = &h.Heartbeat
		s.AheadMs = h.Ahead.Milliseconds()
	}
	s.AddHeartbeat(heartbeat, newest)
	return s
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
	open, _, again := g.router.State()
	put("has_leader", "1 if this node knows the current leader.", one[s.Leader != ""])
	put("leads", "1 if this node is the leader.", one[c.Leading() != nil])
	put("leaders_total", "Leader changes seen by this node.", float64(g.leaders.Load()))
	put("failure_tolerance", "Additional voter failures that every replica set can tolerate. Negative if a quorum is lost.", float64(s.Spare))
	put("open_commands", "Commands from this node that are waiting to be committed.", float64(open))
	put("repeated_commands_total", "Commands resent after a leader change or a reconnect.", float64(again))
	put("log_entries", "Entries in this node's Raft log.", float64(g.entries.Last().Index-g.entries.LastTrimmed().Index))
	put("copies", "Snapshots that this node is currently sending.", float64(g.copies.Load()))
	put("gateways", "Gateways that are connected to this node.", float64(len(s.Gateways)))
	put("feeds", "Gateways that receive their events and reads from this node.", float64(g.feeds.Subscribers()))
	to <- g.commitWait
	put("split_unfinished", "1 while a split of this node's replica set is unfinished.", one[g.machine.Membership.Load().Split != nil])
	put("shards", "Shards that this node's replica set owns.", float64(c.Owned().End-c.Owned().First))
	for _, set := range s.Sets {
		set.Collect(to)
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

func newCommitWait() prometheus.Histogram {
	return prometheus.NewHistogram(prometheus.HistogramOpts{
		Name: "kith_cluster_commit_seconds", Help: "Time from proposing a log entry until it is committed and applied on this node.",
		Buckets: prometheus.ExponentialBuckets(0.00025, 2, 15),
	})
}
