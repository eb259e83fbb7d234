package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/entity"
)

// This file and the other feed files implement a node's side of its connection to a gateway. A node of
// another replica set connects in the same way, so "gateway" includes it here.
//
// A gateway keeps a Feed stream to every node, and reports its users on them. It subscribes on one of them,
// which then sends the gateway's part of each log entry and answers its reads. Presence and reads share the
// stream, so a node always knows a user before it reads that user's positions, and no event falls between
// the two.
//
// Events are filtered by their named recipients, so every gateway gets those of large conversations. Subscriptions
// per channel would be a second copy of the sessions' state.

// maxFeedBytes limits a feed's send queue. A gateway that falls further behind resumes from the Raft log.
const maxFeedBytes = 128 << 20

// feedStream is one Feed call.
type feedStream struct {
	*group
	gateway      *gatewayPeer
	out          messageQueue
	subscription *subscription // nil unless subscribed; owned by the receiving goroutine
}

// Feed implements clusterpb.ClusterServer.
func (s service) Feed(stream clusterpb.Cluster_FeedServer) error {
	if !s.begun.Load() {
		return errNodeStarting
	}
	if r := s.machine.membership.Load(); setOf(stream.Context()) != r.Shards.First {
		redirect := &Heartbeat{Shards: r.Shards, Sets: r.Sets}
		return cmp.Or(stream.Send(&clusterpb.Batch{Messages: []*clusterpb.Message{redirect.message()}}), error(errWrongSet))
	}
	gateway, err := s.sendingGateway(stream.Context())
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(gateway.ctx)
	defer cancel()
	f := &feedStream{group: s.group, gateway: gateway, out: newMessageQueue(maxFeedBytes)}
	f.out.reset(true)
	f.out.put(s.gatewayHeartbeat())
	gateway.feed.Store(f)
	s.spawn(func() {
		defer cancel()
		_ = f.out.sendTo(ctx, stream.Send) // The gateway reconnects.
	})
	return s.readReports(ctx, &gateway.reporter, func(ctx context.Context) error {
		defer f.unsubscribe()
		return receiveMessages(stream.Recv, func(m *clusterpb.Message) error { return f.handle(ctx, m) })
	})
}

func (g *group) gatewayHeartbeat() *clusterpb.Message {
	heartbeat := g.heartbeatNow()
	r := g.machine.membership.Load()
	heartbeat.Shards = r.Shards
	heartbeat.Members = r.Members
	heartbeat.GatewayKeys = r.GatewayKeys
	return heartbeat.message()
}

func (f *feedStream) handle(ctx context.Context, m *clusterpb.Message) error {
	f.handlePresence(&f.gateway.reporter, m)
	switch m := m.Kind.(type) {
	case *clusterpb.Message_Presence:
		if c := presenceFromProto(m.Presence); c.Left || !concernsSet(c, f.machine.membership.Load().Shards) {
			f.gateway.otherSets.apply(c)
		}
	case *clusterpb.Message_Heartbeat:
		return f.handleGatewayHeartbeat(m.Heartbeat)
	case *clusterpb.Message_Subscribe:
		f.unsubscribe()
		return f.subscribe(ctx, m.Subscribe)
	case *clusterpb.Message_Unsubscribe:
		f.unsubscribe()
		if h := f.gateway.lastHeartbeat.Load(); h != nil && h.ListsOnSubscribe {
			f.gateway.otherSets.clear()
		}
	case *clusterpb.Message_Read:
		if f.subscription == nil {
			return errInvalidPeerRequest
		}
		f.subscription.read(m.Read)
	}
	return nil
}

func (f *feedStream) handleGatewayHeartbeat(text []byte) error {
	h := &receivedHeartbeat{at: time.Now()}
	if json.Unmarshal(text, &h.Heartbeat) != nil {
		return errInvalidPeerRequest
	}
	if h.Contract < f.machine.membership.Load().Contract {
		return errNodeVersionTooOld
	}
	if f.gateway.lastHeartbeat.Swap(h) == nil && !f.gateway.isNode {
		f.Log.Info("gateway connected", "gateway", h.Name)
	}
	return nil
}

// subscribe sends the entries that the gateway has missed, and then switches to live entries.
func (f *feedStream) subscribe(ctx context.Context, req *clusterpb.Subscribe) error {
	for f.router.seen.Load() < max(req.After, req.MinIndex) {
		if !sleep(ctx, pollInterval) {
			return errStreamClosed
		}
	}
	if req.After != 0 && req.After < f.entries.LastTrimmed().Index {
		return errFeedCannotResume
	}
	s := &subscription{group: f.group, gateway: f.gateway, out: f.out, index: req.After}
	f.subscription = s
	f.out.put(&clusterpb.Message{Kind: &clusterpb.Message_Subscribed{Subscribed: req.Id}})
	s.refreshTenants()
	if err := s.replay(); err != nil { // Most of the backlog is read here, so that it does not block the publisher.
		return err
	}
	live := make(chan error, 1)
	f.afterEntry(0, func() { live <- s.goLive() })
	select {
	case err := <-live:
		return err
	case <-ctx.Done():
		return errStreamClosed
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
		s.out.put(presenceMessage(seat))
	}
	s.out.put(presenceComplete)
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

// presenceChanged passes a change on to the subscribed gateways. Each reporter's joins and leaves of a room
// must alternate. Gateways only show these changes, a few times a second, so they wait for the next batch.
func (f *feeds) presenceChanged(c entity.PresenceChange) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if c.Room != 0 && !f.countSeat(c) {
		return
	}
	if all := f.all(); len(all) > 0 {
		m := presenceMessage(c)
		for _, s := range all {
			if c.Room != 0 && !s.gateway.isNode || c.Room == 0 && s.Owns(entity.User(c.Tenant, c.User)) { // Every node hears of every occupant.
				s.out.putLazily(m)
			}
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
