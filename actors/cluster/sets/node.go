package sets

import (
	"slices"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// LiveNodes returns the live nodes of the other replica sets.
func (s *Router) LiveNodes() (all []transport.Address) {
	for _, l := range s.clientLinks() {
		if l.responds(gossip.LivenessTimeout) {
			all = append(all, transport.Address{Addr: l.addr})
		}
	}
	return all
}

// DescribeSet returns what this process knows about another replica set.
func (s *Router) DescribeSet(set uint16) (membership.SetDescription, error) {
	c := s.clientOf(set)
	if c == nil {
		return membership.SetDescription{}, transport.ErrSetNotFound.With(set)
	}
	leader, _ := c.leaderLink()
	return membership.SetDescription{Shards: c.shards(), Index: c.router.Seen.Load(), Available: leader != nil && leader.ready(gossip.LivenessTimeout)}, nil
}

// A node is a client of every replica set but its own, so it can serve any call.

// NewNodeRouter returns the router of a node that serves own. It calls setAdded for each other replica set.
func NewNodeRouter(cfg Config, own *replica.Local, setAdded func(entity.ShardRange)) *Router {
	s := &Router{Config: cfg, setAdded: setAdded}
	s.routeAllTo(own)
	return s
}

// Available reports whether calls to the replica set of a shard are accepted.
func (s *Router) Available(shard uint16) bool {
	c := s.clientOf(shard)
	return c == nil || c.state.Load() != clientIsolated
}

// Ask sends a batch of asks to another replica set.
func (s *Router) Ask(b host.AskBatch, done func([]byte, entity.Result)) {
	c := s.clientOf(b.Shards.First)
	if c == nil { // The split is applied, but not yet published.
		done(nil, entity.Result{Err: host.ErrShardMoved})
		return
	}
	req := &clusterpb.ReadAsks{Shards: clusterpb.ShardsToProto(b.Shards), Tenant: uint32(b.Tenant), Asks: b.Request}
	c.reads.start(&clusterpb.Read{Kind: &clusterpb.Read_Asks{Asks: req}}, func(r *clusterpb.ReadResult) {
		done(r.Query.GetReply(), resultOfRead(r))
	})
}

// CopyFromOtherSets updates what a membership stores about the rest of the cluster: the other sets, and the
// gateway keys, which set 0 owns.
func (s *Router) CopyFromOtherSets(next *membership.State) {
	t := s.table.Load()
	if t.shards == 0 || t.shards.RangeOf(next.Shards.First) != next.Shards {
		return
	}
	stored := next.Sets
	next.Sets = nil
	for _, shards := range t.shards.Ranges() {
		members := next.Members
		if c, ok := t.backends[shards.First].(*client); ok {
			members = *c.members.Load()
		}
		if len(members) == 0 { // The set's first member has just joined, or it has not been restored yet.
			members = membersOf(stored, shards)
		}
		next.Sets = append(next.Sets, membership.Set{Shards: shards, Members: members})
	}
	if c := s.clientOf(0); c != nil {
		if _, h := c.leaderLink(); h != nil {
			next.GatewayKeys = h.GatewayKeys
		}
	}
}

func membersOf(sets []membership.Set, shards entity.ShardRange) []membership.Member {
	if i := slices.IndexFunc(sets, func(s membership.Set) bool { return s.Shards == shards }); i >= 0 {
		return sets[i].Members
	}
	return nil
}

// NodeCount returns the number of nodes that the router connects to.
func (s *Router) NodeCount() int { return len(s.clientLinks()) }

// AddressOfNode returns the address of the named node of another replica set.
func (s *Router) AddressOfNode(name string) (to transport.Address, ok bool) {
	for _, l := range s.clientLinks() {
		if l.name() == name {
			return transport.Address{Addr: l.addr}, true
		}
	}
	return to, false
}

// AddressOfSet returns the address of the leader of another replica set, or else of any of its live nodes.
func (s *Router) AddressOfSet(shard uint16) (to transport.Address, ok bool) {
	c := s.clientOf(shard)
	if c == nil {
		return to, false
	}
	leader, _ := c.leaderLink()
	live := slices.DeleteFunc(c.allLinks(), func(l *nodeLink) bool { return !l.responds(gossip.LivenessTimeout) })
	l := preferredLink(live, c.router.ID, func(l *nodeLink, _ *gossip.Heartbeat) int { return countTrue(l == leader) })
	if l == nil {
		return to, false
	}
	return transport.Address{Addr: l.addr}, true
}
