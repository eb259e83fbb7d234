package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
)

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

// GatewayStatus describes a gateway that is connected to the reporting node.
type GatewayStatus struct {
	Name        string `json:"name"`
	Invitation  string `json:"invitation"` // the ID of the invitation that it uses
	Ready       bool   `json:"ready"`
	Feed        string `json:"feed"` // the node from which it receives events and reads
	Connections int    `json:"connections"`
	Capacity    int    `json:"capacity"` // its max_connections
	Version     string `json:"version"`
}

// GatewayInvitation describes an invitation that admits gateways.
type GatewayInvitation struct {
	ID      string    `json:"id"`
	Created time.Time `json:"created"`
}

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
	gossip.NodeInfo
}

// warnSkew is the clock skew above which Status includes a warning.
const warnSkew = 500 * time.Millisecond

// NewNodeStatus returns a member's status without the details from its heartbeat.
func NewNodeStatus(m membership.Member, running bool, leader uint64) NodeStatus {
	s := NodeStatus{Name: m.Name, Address: m.Addr, Role: "learner", Running: running}
	if m.ID == leader {
		s.Role = "leader"
	} else if m.Voter {
		s.Role = "voter"
	}
	return s
}

// AddHeartbeat adds what the node has reported. newest is the last log index that any node of its set has applied.
func (s *NodeStatus) AddHeartbeat(heartbeat *gossip.Heartbeat, newest uint64) {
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

// ListWarnings returns the warnings about the nodes and sets, given the reporting node's heartbeat.
func (s *Status) ListWarnings(own *gossip.Heartbeat) []string {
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
		func(n NodeStatus) bool { return n.Running && n.Files == gossip.FilesMoving })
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
