package cluster

import (
	"slices"

	"kith.example/actors/cluster/feed"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/sets"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/policy"
)

func (g *group) newSetRouter() *sets.Router {
	cfg := sets.Config{
		Ctx:          g.Ctx,
		Spawn:        g.Spawn,
		Transport:    g.transport,
		Seeds:        slices.DeleteFunc(slices.Clone(g.Settings.Join), membership.NodeInvitation.Matches),
		Registry:     g.Registry,
		Sessions:     g.Sessions,
		Log:          g.Log,
		PolicyOf:     func(t entity.Tenant) *policy.Policy { return g.Policy(t) },
		OwnHeartbeat: func() *gossip.Heartbeat { return &gossip.Heartbeat{Contract: entity.Contract} },
	}
	return sets.NewNodeRouter(cfg, g.local, func(shards entity.ShardRange) { g.UpdateOwnership(shards, false) })
}

func (g *group) newFeedServer() *feed.Server {
	return &feed.Server{
		Scope:               g.Scope,
		Local:               g.local,
		DB:                  g.DB,
		Entries:             g.entries,
		Registry:            g.Registry,
		Sessions:            g.Sessions,
		Presence:            g.presence,
		Log:                 g.Log,
		ExportTenant:        g.ExportTenant,
		VerifyToken:         g.VerifyToken,
		Heartbeat:           g.heartbeatNow,
		AfterEntry:          g.afterEntry,
		PublishedMembership: func() *membership.State { return g.publishedMembership },
		OtherNodes:          g.sets.NodeCount,
	}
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

// OtherSets implements host.OtherSets.
type otherSets struct{ *Node }

// Available implements host.OtherSets.
func (o otherSets) Available(shard uint16) bool { return o.group.Load().sets.Available(shard) }

// Ask implements host.OtherSets.
func (o otherSets) Ask(b host.AskBatch, done func([]byte, entity.Result)) {
	o.group.Load().sets.Ask(b, done)
}

// ClusterView returns a view of the rows of all replica sets, for exports and operator tools. The node's own
// shards and its node rows come from one snapshot. Other shards are read remotely, at different instants after
// this call, and a read fails if their set is unavailable. The view is not safe for concurrent use.
// Running each tool on every set would be faster, but every tool would then have to merge results.
func (n *Node) ClusterView() entity.Snapshot {
	local := n.DB.Snapshot()
	if o := n.Ownership(); o.Map != 0 {
		return n.group.Load().sets.View(local, o)
	}
	return local
}
