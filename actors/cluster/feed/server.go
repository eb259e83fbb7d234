package feed

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/tenancy"
	"kith.example/storage"
)

// This package implements a node's side of its connection to a gateway. A node of
// another replica set connects in the same way, so "gateway" includes it here.
//
// A gateway keeps a Feed stream to every node, and reports its users on them. It subscribes on one of them,
// which then sends the gateway's part of each log entry and answers its reads. Presence and reads share the
// stream, so a node always knows a user before it reads that user's positions, and no event falls between
// the two.
//
// Events are filtered by their named recipients, so every gateway gets those of large conversations. Subscriptions
// per channel would be a second copy of the sessions' state.

// A Server serves the feeds of one node. Set its exported fields before the first call.
type Server struct {
	*transport.Scope
	*replica.Local

	DB       *storage.DB
	Entries  *raft.Log
	Registry *entity.Registry
	Sessions gossip.NodeSessions
	Presence *gossip.Receiver
	Log      *slog.Logger

	// ExportTenant encodes the settings with which a gateway admits a tenant's clients.
	ExportTenant func(*tenancy.Tenant) ([]byte, error)
	// VerifyToken returns nil if a client's token is valid.
	VerifyToken func(token string) *entity.Error
	// Heartbeat returns a new copy of the node's heartbeat.
	Heartbeat func() *gossip.Heartbeat
	// AfterEntry runs do on the publisher goroutine once the entry at index has been published.
	AfterEntry func(index uint64, do func())
	// PublishedMembership returns the membership as of the last published entry. Only the publisher goroutine calls it.
	PublishedMembership func() *membership.State
	// OtherNodes returns the number of nodes in other replica sets.
	OtherNodes func() int

	gateways gatewayPeers
	feeds    feeds
	stale    staleCards
}

// PublishEntry sends each subscribed gateway its part of an entry. It must run on the publisher goroutine.
func (g *Server) PublishEntry(index uint64, e *replica.Entry) {
	g.feeds.each(func(s *subscription) { s.publish(index, e) })
	for i := range e.Results.Calls {
		for _, event := range e.Results.Calls[i].Events {
			if g.Sessions.AffectsCard(event) {
				g.markStale(event.Ref)
			}
		}
	}
}

// SendSignals sends each subscribed gateway its part of signals.
func (g *Server) SendSignals(signals []*entity.Event) {
	g.feeds.each(func(s *subscription) { s.signal(signals) })
}

// SignalsLost tells the subscribed gateways that signals may have been dropped.
func (g *Server) SignalsLost() {
	g.feeds.each(func(s *subscription) {
		s.out.Put(&clusterpb.Message{Kind: &clusterpb.Message_SignalsLost{SignalsLost: &clusterpb.Empty{}}})
	})
}

// Subscribers returns the number of live subscriptions.
func (g *Server) Subscribers() int { return len(g.feeds.all()) }

// CloseStreams ends all feeds.
func (g *Server) CloseStreams() {
	for _, p := range g.gateways.all() {
		p.CloseStream()
	}
}

// feedStream is one Feed call.
type feedStream struct {
	*Server
	gateway      *gatewayPeer
	out          transport.MessageQueue
	subscription *subscription // nil unless subscribed; owned by the receiving goroutine
}

// Serve runs one Feed stream until it ends.
func (s *Server) Serve(stream clusterpb.Cluster_FeedServer) error {
	if r := s.Machine.Membership.Load(); transport.SetOf(stream.Context()) != r.Shards.First {
		redirect := &gossip.Heartbeat{Shards: r.Shards, Sets: r.Sets, SetContract: r.Contract}
		return cmp.Or(stream.Send(&clusterpb.Batch{Messages: []*clusterpb.Message{redirect.Message()}}), error(transport.ErrWrongSet))
	}
	gateway, err := s.sendingGateway(stream.Context())
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(gateway.ctx)
	defer cancel()
	f := &feedStream{Server: s, gateway: gateway, out: transport.NewMessageQueue(gossip.MaxFeedBytes)}
	f.out.Reset(true)
	f.out.Put(s.gatewayHeartbeat())
	gateway.feed.Store(f)
	s.Spawn(func() {
		defer cancel()
		_ = f.out.SendTo(ctx, stream.Send) // The gateway reconnects.
	})
	return s.Presence.Read(ctx, &gateway.Reporter, func(ctx context.Context) error {
		defer f.unsubscribe()
		return transport.ReceiveMessages(stream.Recv, func(m *clusterpb.Message) error { return f.handle(ctx, m) })
	})
}

func (g *Server) gatewayHeartbeat() *clusterpb.Message {
	heartbeat := g.Heartbeat()
	r := g.Machine.Membership.Load()
	heartbeat.Shards = r.Shards
	heartbeat.Members = r.Members
	heartbeat.GatewayKeys = r.GatewayKeys
	heartbeat.TargetFill = targetFill(g.gatewayLoads())
	return heartbeat.Message()
}

func (f *feedStream) handle(ctx context.Context, m *clusterpb.Message) error {
	if gossip.IsHeartbeat(m) {
		return f.handleGatewayHeartbeat(m)
	}
	f.Presence.Handle(&f.gateway.Reporter, m)
	switch m := m.Kind.(type) {
	case *clusterpb.Message_Presence:
		if c := clusterpb.PresenceFromProto(m.Presence); c.Left || !gossip.ConcernsSet(c, f.Machine.Membership.Load().Shards) {
			f.gateway.OtherSets.Apply(c)
		}
	case *clusterpb.Message_Subscribe:
		f.unsubscribe()
		return f.subscribe(ctx, m.Subscribe)
	case *clusterpb.Message_Unsubscribe:
		f.unsubscribe()
		f.gateway.OtherSets.Clear() // The gateway lists them again with its next subscription.
	case *clusterpb.Message_Read:
		if f.subscription == nil {
			return transport.ErrInvalidPeerRequest
		}
		f.subscription.read(m.Read)
	}
	return nil
}

func (f *feedStream) handleGatewayHeartbeat(m *clusterpb.Message) error {
	heartbeat, err := gossip.DecodeHeartbeat(m)
	if err != nil {
		return transport.ErrInvalidPeerRequest
	}
	h := &gossip.ReceivedHeartbeat{Heartbeat: heartbeat, At: time.Now()}
	if h.Contract < f.Machine.Membership.Load().Contract {
		return transport.ErrNodeVersionTooOld
	}
	if f.gateway.LastHeartbeat.Swap(h) == nil && !f.gateway.isNode {
		f.Log.Info("gateway connected", "gateway", h.Name)
	}
	return nil
}

// subscribe sends the entries that the gateway has missed, and then switches to live entries.
func (f *feedStream) subscribe(ctx context.Context, req *clusterpb.Subscribe) error {
	for f.Router.Seen.Load() < max(req.After, req.MinIndex) {
		if !transport.Sleep(ctx, transport.PollInterval) {
			return transport.ErrStreamClosed
		}
	}
	if req.After != 0 && req.After < f.Entries.LastTrimmed().Index {
		return transport.ErrFeedCannotResume
	}
	s := &subscription{Server: f.Server, gateway: f.gateway, out: f.out, staleCards: req.StaleCards, index: req.After}
	f.subscription = s
	f.out.Put(&clusterpb.Message{Kind: &clusterpb.Message_Subscribed{Subscribed: req.Id}})
	s.refreshTenants()
	if err := s.replay(); err != nil { // Most of the backlog is read here, so that it does not block the publisher.
		return err
	}
	live := make(chan error, 1)
	f.AfterEntry(0, func() { live <- s.goLive() })
	select {
	case err := <-live:
		return err
	case <-ctx.Done():
		return transport.ErrStreamClosed
	}
}

func (f *feedStream) unsubscribe() {
	if s := f.subscription; s != nil {
		s.end()
		f.subscription = nil
	}
}

// feeds holds a node's live subscriptions, and the room occupants of the whole cluster, which it passes on
// to them. The zero value is empty.
type feeds struct {
	live atomic.Pointer[[]*subscription] // copied on write

	mu    sync.Mutex                    // serializes writes of live; guards seats
	seats map[entity.PresenceChange]int // the number of nodes and gateways that report each occupant
}

func (f *feeds) all() []*subscription {
	if all := f.live.Load(); all != nil {
		return *all
	}
	return nil
}

func (f *feeds) each(do func(*subscription)) {
	for _, s := range f.all() {
		do(s)
	}
}

// add makes a subscription live unless it has ended, and sends it the room occupants.
func (f *feeds) add(s *subscription) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if s.ended.Load() {
		return
	}
	for seat := range f.seats {
		s.out.Put(clusterpb.PresenceMessage(seat))
	}
	s.out.Put(gossip.PresenceComplete)
	f.live.Store(new(append([]*subscription{s}, f.all()...)))
}

func (f *feeds) remove(s *subscription) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var others []*subscription
	for _, other := range f.all() {
		if other != s {
			others = append(others, other)
		}
	}
	f.live.Store(&others)
}

// PresenceChanged passes a change on to the subscribed gateways. Each reporter's joins and leaves of a room
// must alternate. Gateways only show these changes, a few times a second, so they wait for the next batch.
func (g *Server) PresenceChanged(c entity.PresenceChange) {
	f := &g.feeds
	f.mu.Lock()
	defer f.mu.Unlock()
	if c.Room != 0 && !f.countSeat(c) {
		return
	}
	user := entity.User(c.Tenant, c.User)
	if len(f.all()) == 0 || c.Room == 0 && !g.Owns(user) {
		return
	}
	if c.Room == 0 {
		g.markStale(user)
	}
	m := clusterpb.PresenceMessage(c)
	for _, s := range f.all() {
		if c.Room != 0 && !s.gateway.isNode || c.Room == 0 && !s.staleCards { // Every node hears of every occupant.
			s.out.PutLazily(m)
		}
	}
}

// countSeat reports whether c is an occupant's first join or last leave. The caller must hold f.mu.
func (f *feeds) countSeat(c entity.PresenceChange) bool {
	seat := c
	seat.Left = false
	if f.seats == nil {
		f.seats = map[entity.PresenceChange]int{}
	}
	if !c.Left {
		f.seats[seat]++
		return f.seats[seat] == 1
	}
	f.seats[seat]--
	if f.seats[seat] > 0 {
		return false
	}
	delete(f.seats, seat)
	return true
}
