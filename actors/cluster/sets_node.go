package cluster

import (
	"slices"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/policy"
)

// A node is a client of every replica set but its own, so it can serve any call.

func (g *group) newSetRouter() *setRouter {
	s := &setRouter{
		ctx: g.ctx, spawn: g.spawn, transport: g.transport, seeds: slices.DeleteFunc(slices.Clone(g.Settings.Join), nodeInvitation.matches),
		registry: g.Registry, sessions: g.Sessions, log: g.Log, node: g,
		ownHeartbeat: func() *Heartbeat { return &Heartbeat{Contract: entity.Contract} },
		policyOf:     func(t entity.Tenant) *policy.Policy { return g.Policy(t) },
	}
	s.routeAllTo(ownSet{g})
	return s
}

// Sets returns the shards of each replica set, in ascending order.
func (n *Node) Sets() []entity.ShardRange { return n.Ownership().Map.Ranges() }

// logReader is the part of session.Backend that reads logs.
type logReader interface {
	Published(entity.Ref) uint64
	Positions(entity.Caller, func() bool, []entity.Ref, func([]entity.Position))
	Replay(entity.Caller, func() bool, entity.Ref, uint64, int, func(entity.Page))
	InitialPositions(entity.Caller, func() bool, map[entity.Ref]uint64, func(entity.InitialPositions))
}

func (n *Node) logs() logReader {
	if g := n.group.Load(); g != nil {
		return g.sets
	}
	return n.Reader
}

// Published implements session.Backend.
func (n *Node) Published(ref entity.Ref) uint64 { return n.logs().Published(ref) }

// Positions implements session.Backend.
func (n *Node) Positions(viewer entity.Caller, gone func() bool, refs []entity.Ref, done func([]entity.Position)) {
	n.logs().Positions(viewer, gone, refs, done)
}

// Replay implements session.Backend.
func (n *Node) Replay(viewer entity.Caller, gone func() bool, ref entity.Ref, after uint64, limit int, done func(entity.Page)) {
	n.logs().Replay(viewer, gone, ref, after, limit, done)
}

// InitialPositions implements session.Backend.
func (n *Node) InitialPositions(viewer entity.Caller, gone func() bool, heard map[entity.Ref]uint64, done func(entity.InitialPositions)) {
	n.logs().InitialPositions(viewer, gone, heard, done)
}

// ownSet is the setBackend for a node's own replica set. It also answers the reads on the node's feeds.
type ownSet struct{ *group }

func (o ownSet) commands() *router { return &o.router }
func (o ownSet) published() uint64 { return o.Reader.Published(entity.Ref{}) }

// whenCurrent calls read once the store is recent enough. With several sets, that takes a read index: the
// reader may have seen the effect of a write in another set, such as a new chat in the chat list.
func (o ownSet) whenCurrent(read func(), fail func(*entity.Error)) {
	if !o.Sharded() {
		read()
		return
	}
	o.readIndex(func(refused *entity.Error) {
		if refused != nil {
			fail(refused)
		} else {
			read()
		}
	})
}

func (o ownSet) query(call *entity.Call, done func(entity.Result)) {
	done = o.guard(call, done)
	o.whenCurrent(func() { o.Query(call, done) }, func(err *entity.Error) { done(entity.Result{Err: err}) })
}

func (o ownSet) positions(viewer entity.Caller, gone func() bool, refs []entity.Ref, done func([]entity.Position)) {
	o.whenCurrent(func() { o.Reader.Positions(viewer, gone, refs, done) }, func(err *entity.Error) { done(failedPositions(err, refs...)) })
}

func (o ownSet) events(viewer entity.Caller, gone func() bool, ref entity.Ref, after uint64, limit int, done func(entity.Page)) {
	o.whenCurrent(func() { o.Reader.Replay(viewer, gone, ref, after, limit, done) }, func(err *entity.Error) { done(entity.Page{Err: err}) })
}

// initialPositions needs no read index, because the command that connected the device has just been applied.
func (o ownSet) initialPositions(viewer entity.Caller, gone func() bool, heard map[entity.Ref]uint64, done func(entity.InitialPositions)) {
	o.Reader.InitialPositions(viewer, gone, heard, done)
}

func (o ownSet) subscribedPositions(
	viewer entity.Caller,
	gone func() bool,
	all []entity.Subscription,
	heard map[entity.Ref]uint64,
	done func(entity.InitialPositions),
) {
	o.whenCurrent(func() { o.SubscribedPositions(viewer, gone, all, heard, done) }, func(err *entity.Error) {
		done(entity.InitialPositions{Positions: failedPositions(err, viewer.Ref())})
	})
}

// otherSets implements host.OtherSets.
type otherSets struct{ *Node }

// Available implements host.OtherSets.
func (o otherSets) Available(shard uint16) bool {
	c := o.group.Load().sets.clientOf(shard)
	return c == nil || c.state.Load() != clientIsolated
}

// Ask implements host.OtherSets.
func (o otherSets) Ask(b host.AskBatch, done func([]byte, entity.Result)) {
	c := o.group.Load().sets.clientOf(b.Shards.First)
	if c == nil { // The split is applied, but not yet published.
		done(nil, entity.Result{Err: host.ErrShardMoved})
		return
	}
	req := &clusterpb.ReadAsks{Shards: shardsToProto(b.Shards), Tenant: uint32(b.Tenant), Asks: b.Request}
	c.reads.start(&clusterpb.Read{Kind: &clusterpb.Read_Asks{Asks: req}}, func(r *clusterpb.ReadResult) {
		done(r.Query.GetReply(), resultOfRead(r))
	})
}

func shardsToProto(r entity.ShardRange) *clusterpb.ShardRange {
	return &clusterpb.ShardRange{First: uint32(r.First), End: uint32(r.End)}
}

func shardsFromProto(r *clusterpb.ShardRange) entity.ShardRange {
	return entity.ShardRange{First: uint16(r.GetFirst()), End: uint16(r.GetEnd())}
}

// copyFromOtherSets updates what a membership stores about the rest of the cluster: the other sets, and the
// gateway keys, which set 0 owns.
func (g *group) copyFromOtherSets(next *membership) {
	t := g.sets.table.Load()
	if t.shards == 0 || t.shards.RangeOf(next.Shards.First) != next.Shards {
		return
	}
	stored := next.Sets
	next.Sets = nil
	for _, shards := range t.shards.Ranges() {
		members := next.Members
		if c, ok := t.backends[shards.First].(*setClient); ok {
			members = *c.members.Load()
		}
		if len(members) == 0 { // The set's first member has just joined, or it has not been restored yet.
			members = membersOf(stored, shards)
		}
		next.Sets = append(next.Sets, setRecord{shards, members})
	}
	if c := g.sets.clientOf(0); c != nil {
		if _, h := c.leaderLink(); h != nil {
			next.GatewayKeys = h.GatewayKeys
		}
	}
}

func membersOf(sets []setRecord, shards entity.ShardRange) []member {
	if i := slices.IndexFunc(sets, func(s setRecord) bool { return s.Shards == shards }); i >= 0 {
		return sets[i].Members
	}
	return nil
}
