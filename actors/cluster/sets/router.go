package sets

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/policy"
)

// A backend serves the shards of one replica set: a node's own set, or a client. See session.Backend.
type backend interface {
	Commands() *replica.Router
	PublishedRevision() uint64
	ReadQuery(call *entity.Call, done func(entity.Result))
	ReadPositions(viewer entity.Caller, gone func() bool, refs []entity.Ref, done func([]entity.Position))
	ReadEvents(viewer entity.Caller, gone func() bool, ref entity.Ref, after uint64, limit int, done func(entity.Page))
	ReadInitialPositions(viewer entity.Caller, gone func() bool, heard map[entity.Ref]uint64, done func(entity.InitialPositions))
	ReadSubscribedPositions(viewer entity.Caller, gone func() bool, all []entity.Subscription, heard map[entity.Ref]uint64, done func(entity.InitialPositions))
}

// routingTable maps shards to replica sets. It is immutable.
type routingTable struct {
	shards   entity.ShardMap
	backends [entity.Shards]backend
	clients  []*client
}

// Config holds the dependencies of a Router.
type Config struct {
	Ctx       context.Context // stops the clients
	Spawn     func(func())
	Transport *transport.Client
	Seeds     []string // the addresses to try while no node of a set responds
	Registry  *entity.Registry
	Sessions  gossip.Sessions
	Log       *slog.Logger
	PolicyOf  func(entity.Tenant) *policy.Policy
	// OwnHeartbeat returns a new copy of the process's heartbeat.
	OwnHeartbeat func() *gossip.Heartbeat
}

// A Router passes the calls and reads of a node or a gateway to the replica sets that own their entities.
// It learns of a split from the log of the set that was split, so it knows which commands ran before it.
type Router struct {
	Config

	// Exactly one of gateway and setAdded is set.
	gateway  *GatewayRouter
	setAdded func(entity.ShardRange) // tells a node about another replica set

	table         atomic.Pointer[routingTable]
	subscriptions atomic.Uint64 // the number of feed subscriptions so far

	PublishMu sync.Mutex   // held while publishing to sessions, which take one event at a time; acquired before routeMu
	routeMu   sync.RWMutex // keeps commands in order while a split moves them to another router
}

// routeAllTo installs the first routing table.
func (s *Router) routeAllTo(b backend, clients ...*client) {
	t := &routingTable{clients: clients}
	for shard := range t.backends {
		t.backends[shard] = b
	}
	s.table.Store(t)
}

func (s *Router) backend(ref entity.Ref) backend { return s.table.Load().backends[ref.Shard()] }
func (s *Router) clients() []*client             { return s.table.Load().clients }

// clientOf returns the client for a shard, or nil if the shard is the node's own.
func (s *Router) clientOf(shard uint16) *client {
	c, _ := s.table.Load().backends[shard].(*client)
	return c
}

// FollowSplits starts a client for each set that was split off one set, given the sets as of an entry of its
// log. The pending commands for the moved shards have not run, so they move too. index is where the new
// feeds start; see newClient. The caller must hold s.PublishMu, and must have published the entry.
func (s *Router) FollowSplits(set uint16, all []membership.Set, index uint64) {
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
		c := newClient(s, r, index)
		if index != 0 {
			c.revision.Store(from.PublishedRevision())
		}
		c.router.TakeFrom(from.Commands(), r.Shards)
		next.shards = next.shards.With(r.Shards)
		next.clients = append(slices.Clip(next.clients), c)
		for shard := range r.Shards.All() {
			next.backends[shard] = c
		}
	}
	s.table.Store(&next)
	for _, c := range next.clients[known:] {
		s.Spawn(func() { c.run(s.Ctx) })
		if s.gateway == nil {
			s.setAdded(c.shards())
		}
	}
	s.noteMembers(all)
}

// noteMembers gives the clients the addresses that another set knows, in case theirs are all outdated.
func (s *Router) noteMembers(all []membership.Set) {
	for _, r := range all {
		if c := s.clientOf(r.Shards.First); c != nil && c.set == r.Shards.First && len(r.Members) > 0 && c.state.Load() != clientConnected {
			c.members.Store(&r.Members)
		}
	}
}

// Submit implements session.Backend. Queries see at least the writes that this process has acknowledged.
func (s *Router) Submit(call *entity.Call, done func(entity.Result)) {
	if who := call.Caller; s.table.Load().shards != 0 && who.User != "" && who.Device != "" && who.Key() == "" {
		if home := s.clientOf(who.Ref().Shard()); home != nil && home.gate.hold(call, done) {
			return
		}
	}
	s.route(call, done)
}

func (s *Router) route(call *entity.Call, done func(entity.Result)) {
	if call.Method.ReadOnly() {
		s.backend(call.To).ReadQuery(call, done)
		return
	}
	s.routeMu.RLock()
	refused := s.backend(call.To).Commands().Submit(call, done)
	s.routeMu.RUnlock()
	if refused != nil {
		done(entity.Result{Err: refused})
	}
}

// OpenCommands returns the number of commands that wait for the clients' sets.
func (s *Router) OpenCommands() (n int) {
	for _, c := range s.clients() {
		open, _, _ := c.router.State()
		n += open
	}
	return n
}

// clientLinks returns the links of all clients.
func (s *Router) clientLinks() (all []*nodeLink) {
	for _, c := range s.clients() {
		all = append(all, *c.links.Load()...)
	}
	return all
}

// Heartbeats returns the latest heartbeat of each live node of the clients' sets.
func (s *Router) Heartbeats() (all []*gossip.Heartbeat) {
	for _, l := range s.clientLinks() {
		if h := l.heartbeat.Load(); h != nil && l.responds(gossip.LivenessTimeout) {
			all = append(all, h)
		}
	}
	return all
}

// ReportPresence sends a change to the nodes of the clients' sets that need it.
func (s *Router) ReportPresence(change entity.PresenceChange) {
	m := clusterpb.PresenceMessage(change)
	for _, c := range s.clients() {
		if gossip.ConcernsSet(change, c.shards()) {
			c.broadcast(m)
		} else if l := c.feedLink.Load(); l != nil {
			l.out.Put(m)
		}
	}
}

// Each calls do concurrently for every set, and returns the results and the first error.
func Each[Resp any](sets []entity.ShardRange, do func(set uint16) (Resp, error)) ([]Resp, error) {
	all := make([]Resp, len(sets))
	errs := make([]error, len(sets))
	var calls sync.WaitGroup
	for i, shards := range sets {
		calls.Go(func() { all[i], errs[i] = do(shards.First) })
	}
	calls.Wait()
	return all, cmp.Or(errs...)
}
