package cluster

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"kith.example/actors/entity"
)

// SetStatus describes one replica set.
type SetStatus struct {
	ID     uint16       `json:"id"`               // its first shard
	Shards string       `json:"shards"`           // such as "0-31"
	Leader string       `json:"leader,omitempty"` // empty if no leader is known
	Nodes  []NodeStatus `json:"nodes"`
	// Spare is the number of additional voter failures that the set can tolerate. It is negative if the quorum
	// is lost.
	Spare     int    `json:"spare"`
	Splitting bool   `json:"splitting"`        // a split of the set is unfinished
	Load      Load   `json:"load,omitzero"`    // the leader's; zero if unknown
	Advice    string `json:"advice,omitempty"` // why the set should be split, if it should
}

// Load is a node's load over the last 30 seconds.
type Load struct {
	Commands   float64 `json:"commands_per_second"` // including tells and timers; 0 on a follower
	CPUPercent float64 `json:"cpu_percent"`         // of all cores that the process can use
	StoreBytes uint64  `json:"store_bytes"`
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

// setStatusTimeout allows another set to probe its members.
const setStatusTimeout = livenessTimeout + 500*time.Millisecond

// setStatuses returns the status of all sets in ascending order, and the index of this node's set. If asks is
// set, each set probes its members.
func (g *group) setStatuses(asks bool) (all []SetStatus, own int) {
	r := g.machine.membership.Load()
	records := slices.DeleteFunc(slices.Clone(r.Sets), func(s setRecord) bool { return s.Shards == r.Shards })
	slices.SortFunc(records, func(a, b setRecord) int { return int(a.Shards.First) - int(b.Shards.First) })
	all = make([]SetStatus, len(records))
	var asking sync.WaitGroup
	for i, record := range records {
		all[i] = g.otherSetStatus(record, r.Sets)
		if asks && all[i].Spare >= 0 {
			asking.Go(func() { g.askSetStatus(&all[i]) }) // Exits within setStatusTimeout.
		}
	}
	s := g.ownSetStatus(r, asks)
	asking.Wait()
	own, _ = slices.BinarySearchFunc(all, s, func(a, b SetStatus) int { return int(a.ID) - int(b.ID) })
	return slices.Insert(all, own, s), own
}

func (g *group) ownSetStatus(r *membership, asks bool) SetStatus {
	running := g.alive
	newest := uint64(0)
	if asks {
		running = g.probeMembers(append(r.ids(true), r.ids(false)...))
	}
	for _, m := range r.Members {
		if p := g.heartbeatOf(m.ID); p != nil {
			newest = max(newest, p.Applied)
		}
	}
	s := SetStatus{Spare: r.quorumMargin(running), Splitting: r.Split != nil}
	leader := g.member.Status().Leader
	for _, m := range r.Members {
		if !r.isLeaving(m.ID) {
			s.Nodes = append(s.Nodes, g.statusOf(m, running(m.ID), leader, newest))
		}
	}
	s.summarize(r.Shards)
	return s
}

// otherSetStatus derives the status of another set from the heartbeats of its nodes.
func (g *group) otherSetStatus(record setRecord, all []setRecord) SetStatus {
	live := map[uint64]*Heartbeat{}
	newest := &Heartbeat{Members: record.Members}
	leader := &Heartbeat{}
	for _, h := range g.sets.heartbeats() {
		if h.Shards.First != record.Shards.First {
			continue
		}
		live[h.ID] = h
		if h.Applied > newest.Applied {
			newest = h
		}
		if h.Leader == h.ID && h.Term > leader.Term {
			leader = h
		}
	}
	r := membership{Members: newest.Members}
	s := SetStatus{Nodes: []NodeStatus{}, Spare: r.quorumMargin(func(id uint64) bool { return live[id] != nil })}
	for _, m := range r.Members {
		if slices.ContainsFunc(all, func(other setRecord) bool {
			return other.Shards.First > record.Shards.First && slices.ContainsFunc(other.Members, func(o member) bool { return o.ID == m.ID })
		}) { // The set keeps the nodes of its other half as learners until a split is finished.
			s.Splitting = true
			continue
		}
		n := newNodeStatus(m, live[m.ID] != nil, leader.ID)
		if n.Running {
			n.addHeartbeat(live[m.ID], newest.Applied)
		}
		s.Nodes = append(s.Nodes, n)
	}
	s.summarize(record.Shards)
	return s
}

// askSetStatus replaces s with the set's own report. If the set does not answer, one of its nodes has probably
// just failed, so no other node can be spared.
func (g *group) askSetStatus(s *SetStatus) {
	ctx, cancel := context.WithTimeout(g.ctx, setStatusTimeout)
	defer cancel()
	var reported SetStatus
	if g.invokeSet(ctx, s.ID, "set_status", struct{}{}, &reported) == nil && reported.Shards == s.Shards {
		*s = reported
	} else {
		s.Spare = 0
	}
}

// reportSetStatus answers askSetStatus.
func (n *Node) reportSetStatus(struct{}) (SetStatus, error) {
	g := n.group.Load()
	if g == nil {
		return SetStatus{}, errNodeStarting
	}
	return g.ownSetStatus(g.machine.membership.Load(), true), nil
}

// summarize sets the fields that follow from the set's shards and nodes.
func (s *SetStatus) summarize(shards entity.ShardRange) {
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

func splitReason(leader NodeInfo) string {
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

// addVerdict sets Spare and Verdict from the set in the worst state. own is the index of this node's set. If
// strict is set, a voter that is catching up leaves no spare node.
func (s *Status) addVerdict(own int, strict bool) {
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
