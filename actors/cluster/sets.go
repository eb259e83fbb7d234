package cluster

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
)

// setRecord describes one replica set. A set's ID is its first shard, which it keeps in a split.
type setRecord struct {
	Shards  entity.ShardRange `json:"shards"`
	Members []member          `json:"members"`
}

// A setBackend serves the shards of one replica set: a node's own set, or a setClient. See session.Backend.
type setBackend interface {
	commands() *router
	published() uint64
	query(call *entity.Call, done func(entity.Result))
	positions(viewer entity.Caller, gone func() bool, refs []entity.Ref, done func([]entity.Position))
	events(viewer entity.Caller, gone func() bool, ref entity.Ref, after uint64, limit int, done func(entity.Page))
	initialPositions(viewer entity.Caller, gone func() bool, heard map[entity.Ref]uint64, done func(entity.InitialPositions))
	subscribedPositions(viewer entity.Caller, gone func() bool, all []entity.Subscription, heard map[entity.Ref]uint64, done func(entity.InitialPositions))
}

// routingTable maps shards to replica sets. It is immutable.
type routingTable struct {
	shards   entity.ShardMap
	backends [entity.Shards]setBackend
	clients  []*setClient
}

// A setRouter passes the calls and reads of a node or a gateway to the replica sets that own their entities.
// It learns of a split from the log of the set that was split, so it knows which commands ran before it.
type setRouter struct {
	ctx       context.Context
	spawn     func(func())
	transport *transport
	seeds     []string // the addresses to try while no node of a set responds
	registry  *entity.Registry
	sessions  Sessions
	log       *slog.Logger
	policyOf  func(entity.Tenant) *policy.Policy
	// ownHeartbeat returns a new copy of the process's heartbeat.
	ownHeartbeat func() *Heartbeat
	// Exactly one of gateway and node is set.
	gateway *Gateway
	node    *group

	table         atomic.Pointer[routingTable]
	subscriptions atomic.Uint64 // the number of feed subscriptions so far

	publishMu sync.Mutex   // held while publishing to sessions, which take one event at a time; acquired before routeMu
	routeMu   sync.RWMutex // keeps commands in order while a split moves them to another router
}

// routeAllTo installs the first routing table.
func (s *setRouter) routeAllTo(b setBackend, clients ...*setClient) {
	t := &routingTable{clients: clients}
	for shard := range t.backends {
		t.backends[shard] = b
	}
	s.table.Store(t)
}

func (s *setRouter) backend(ref entity.Ref) setBackend { return s.table.Load().backends[ref.Shard()] }
func (s *setRouter) clients() []*setClient             { return s.table.Load().clients }

// clientOf returns the client for a shard, or nil if the shard is the node's own.
func (s *setRouter) clientOf(shard uint16) *setClient {
	c, _ := s.table.Load().backends[shard].(*setClient)
	return c
}

// followSplits starts a client for each set that was split off one set, given the sets as of an entry of its
// log. The pending commands for the moved shards have not run, so they move too. index is where the new
// feeds start; see newSetClient. The caller must hold s.publishMu, and must have published the entry.
func (s *setRouter) followSplits(set uint16, all []setRecord, index uint64) {
	s.routeMu.Lock()
	defer s.routeMu.Unlock()
	next := *s.table.Load()
	before := next.shards.RangeOf(set)
	from := next.backends[set]
	known := len(next.clients)
	for _, r := range all {
		if r.Shards.First == set || !before.Has(r.Shards.First) {
			continue
		}
		c := newSetClient(s, r, index)
		if index != 0 {
			c.revision.Store(from.published())
		}
		c.router.open = from.commands().takeFor(r.Shards)
		next.shards = next.shards.With(r.Shards)
		next.clients = append(slices.Clip(next.clients), c)
		for shard := range r.Shards.All() {
			next.backends[shard] = c
		}
	}
	s.table.Store(&next)
	for _, c := range next.clients[known:] {
		s.spawn(func() { c.run(s.ctx) })
		if s.node != nil {
			s.node.UpdateOwnership(c.shards(), false)
		}
	}
	s.noteMembers(all)
}

// noteMembers gives the clients the addresses that another set knows, in case theirs are all outdated.
func (s *setRouter) noteMembers(all []setRecord) {
	for _, r := range all {
		if c := s.clientOf(r.Shards.First); c != nil && c.set == r.Shards.First && len(r.Members) > 0 && c.state.Load() != clientConnected {
			c.members.Store(&r.Members)
		}
	}
}

// Submit implements session.Backend. Queries see at least the writes that this process has acknowledged.
func (s *setRouter) Submit(call *entity.Call, done func(entity.Result)) {
	if who := call.Caller; s.table.Load().shards != 0 && who.User != "" && who.Device != "" && who.Key() == "" {
		if home := s.clientOf(who.Ref().Shard()); home != nil && home.gate.hold(call, done) {
			return
		}
	}
	s.route(call, done)
}

func (s *setRouter) route(call *entity.Call, done func(entity.Result)) {
	if call.Method.ReadOnly() {
		s.backend(call.To).query(call, done)
		return
	}
	s.routeMu.RLock()
	refused := s.backend(call.To).commands().submit(call, done)
	s.routeMu.RUnlock()
	if refused != nil {
		done(entity.Result{Err: refused})
	}
}

// openCommands returns the number of commands that wait for the clients' sets.
func (s *setRouter) openCommands() (n int) {
	for _, c := range s.clients() {
		open, _, _ := c.router.state()
		n += open
	}
	return n
}

// clientLinks returns the links of all clients.
func (s *setRouter) clientLinks() (all []*nodeLink) {
	for _, c := range s.clients() {
		all = append(all, *c.links.Load()...)
	}
	return all
}

// heartbeats returns the latest heartbeat of each live node of the clients' sets.
func (s *setRouter) heartbeats() (all []*Heartbeat) {
	for _, l := range s.clientLinks() {
		if h := l.heartbeat.Load(); h != nil && l.responds(livenessTimeout) {
			all = append(all, h)
		}
	}
	return all
}

// reportPresence sends a change to the nodes of the clients' sets that need it.
func (s *setRouter) reportPresence(change entity.PresenceChange) {
	m := presenceMessage(change)
	for _, c := range s.clients() {
		if concernsSet(change, c.shards()) {
			c.broadcast(m)
		} else if l := c.feedLink.Load(); l != nil {
			l.out.put(m)
		}
	}
}
