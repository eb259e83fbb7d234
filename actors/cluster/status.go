package cluster

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Status is a cluster as one of its nodes sees it.
type Status struct {
	Node   string       `json:"node"`             // the one that says so
	Leader string       `json:"leader,omitempty"` // empty: it knows none
	Term   uint64       `json:"term"`
	Nodes  []NodeStatus `json:"nodes"` // none: it is a single server
	// Spare is how many more nodes with a vote it can lose; negative: it has lost too many.
	Spare    int      `json:"spare"`
	Verdict  string   `json:"verdict"` // a sentence: what one more loss would do
	Warnings []string `json:"warnings"`
}

// A NodeStatus is one member. Of one that is away, it has what was last heard.
type NodeStatus struct {
	Name    string `json:"name"`
	Address string `json:"address"`
	Role    string `json:"role"`              // leader, voter or learner
	Running bool   `json:"running"`           // it was heard in the last two seconds
	AwayMs  int64  `json:"away_ms,omitempty"` // at least
	Problem string `json:"problem,omitempty"` // why it cannot be reached
	Ready   bool   `json:"ready"`
	Behind  uint64 `json:"behind"`   // entries, by heartbeats that are up to a quarter of a second apart
	AheadMs int64  `json:"ahead_ms"` // its machine's clock, of this one's
	Version string `json:"version"`
	DiskLow bool   `json:"disk_low"`
	Differs bool   `json:"differs"` // its store, from this one's
	NodeInfo
}

// warnSkew is the difference of two clocks at which an operator should look.
const warnSkew = 500 * time.Millisecond

// Status returns what this node knows of its cluster. It asks nobody, so it works without a leader.
func (n *Node) Status() Status { return n.status(false) }

// StatusNow is Status for somebody who is about to stop a node. It counts only on those that answer now, which can take two seconds.
func (n *Node) StatusNow() Status { return n.status(true) }

func (n *Node) status(asks bool) Status {
	s := Status{Node: n.Settings.name(), Nodes: []NodeStatus{}, Warnings: []string{}}
	g := n.group.Load()
	if g == nil {
		s.Verdict = "This is a single server. It stops if its machine does."
		return s
	}
	r, running := g.machine.membership.Load(), g.alive
	if asks {
		running = g.probeMembers(append(r.ids(true), r.ids(false)...))
	}
	own := g.member.Status()
	if s.Term, s.Spare = own.Term, r.spare(running); own.Leader != 0 {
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
	catchesUp := func(n NodeStatus) bool { return n.Running && n.Role != "learner" && (!n.Ready || !n.HasFiles) }
	if asks && s.Spare > 0 && s.Leader != "" && slices.ContainsFunc(s.Nodes, catchesUp) {
		s.Spare, s.Verdict = 0, "A node is still catching up with messages or files. Stop no other one until it has."
	}
	if g.seesForeignCluster() {
		s.Warnings = slices.Insert(s.Warnings, 0, "Nodes from before and after a recovery or a restore are both running. Stop the older ones at once, and replace no node until then: people may be writing to both.")
	}
	return s
}

// seesForeignCluster reports whether a node with this cluster's key is running in another one.
func (g *group) seesForeignCluster() bool {
	for _, p := range *g.peers.Load() {
		if err := p.failure.Load(); err != nil && statusOf(*err) == http.StatusPreconditionFailed {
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
		return "This node reaches too few of the nodes with a vote, so it serves nobody. Start them or mend the network; if they are lost for ever, see kith cluster recover."
	case s.Leader == "":
		return "The nodes are choosing a leader."
	case s.Spare == 0 && voters < 3:
		return "The cluster stops if a node with a vote does. With three nodes it survives the loss of one."
	case s.Spare == 0:
		return "One more loss would stop the cluster."
	case s.Spare == 1:
		return "The cluster survives the loss of any one node."
	}
	return fmt.Sprintf("The cluster survives the loss of any %d nodes.", s.Spare)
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
	warn("Away: %s. Start it again, or replace it: an empty node with the same name takes its place.",
		func(n NodeStatus) bool { return !n.Running && s.Spare >= 0 })
	warn("The store of %s has differed from this one's. Run kith cluster check.", func(n NodeStatus) bool { return n.Differs })
	warn("The disk of %s is nearly full.", func(n NodeStatus) bool { return n.Running && n.DiskLow })
	warn("The clock of %s is more than half a second from this one's. Let all machines follow time servers.",
		func(n NodeStatus) bool {
			return n.Running && (time.Duration(n.AheadMs)*time.Millisecond).Abs() > warnSkew
		})
	warn("Another version than this one's runs on %s. Finish the upgrade; until then new methods are refused.",
		func(n NodeStatus) bool { return n.Running && n.Version != own.Version })
	warn("The tenants, policies, keys, buckets or assistants of %s differ from this one's. Commands follow those of the leader; make them equal.",
		func(n NodeStatus) bool { return n.Ready && own.Settings != "" && n.Settings != own.Settings })
	return all
}

// Collector returns the metrics of the cluster. A single server has none.
func (n *Node) Collector() prometheus.Collector { return collector{n} }

type collector struct{ *Node }

// Describe implements prometheus.Collector. It names nothing, because the metrics come and go with the nodes.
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
	put("has_leader", "1 while this node knows a leader.", one[s.Leader != ""])
	put("leads", "1 while this node leads.", one[c.Leading() != nil])
	put("leaders_total", "How often this node has got a new leader.", float64(g.leaders.Load()))
	put("failure_tolerance", "How many more nodes with a vote the cluster can lose; negative: it has lost too many.", float64(s.Spare))
	put("open_commands", "Commands of this node that wait for the log.", float64(open))
	put("repeated_commands_total", "Commands that were sent again, because a leader had not run them.", float64(again))
	put("log_entries", "Entries that this node keeps in its log.", float64(g.entries.Last().Index-g.entries.LastTrimmed().Index))
	put("copies", "Copies of the store that this node is sending.", float64(g.copies.Load()))
	to <- g.commitWait
	for _, n := range s.Nodes {
		put("unreachable_seconds", "For how long a node has not been heard; 0: it is running.", float64(n.AwayMs)/1000, n.Name)
		put("lag_entries", "By how many entries a node is behind the one that has most.", float64(n.Behind), n.Name)
		put("clock_ahead_seconds", "How far the clock of a node's machine is ahead of this one's.", float64(n.AheadMs)/1000, n.Name)
		put("store_differs", "1 if the store of a node has differed from this one's.", one[n.Differs], n.Name)
		put("settings_differ", "1 while the tenants, policies, keys or assistants of a node differ from this one's.",
			one[n.Ready && n.Settings != g.heartbeat.Load().Settings], n.Name)
	}
}

func newCommitWait() prometheus.Histogram {
	return prometheus.NewHistogram(prometheus.HistogramOpts{
		Name: "kith_cluster_commit_seconds", Help: "From a proposal of this node until most nodes have it, and this one has applied it.",
		Buckets: prometheus.ExponentialBuckets(0.00025, 2, 15),
	})
}
