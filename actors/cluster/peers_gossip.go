package cluster

import (
	"context"
	"encoding/json"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// Sessions represents the clients connected to a node or a gateway. It is implemented by session.Hub.
type Sessions interface {
	host.Listener
	// WatchPresence registers a non-blocking callback for local presence changes.
	WatchPresence(moved func(entity.PresenceChange))
	// LocalPresence returns the current presence of every locally connected user.
	LocalPresence() []entity.PresenceChange
	// ApplyRemotePresence applies a presence change from a peer. A user's joins and leaves on any one peer
	// strictly alternate.
	ApplyRemotePresence(entity.PresenceChange)
	// RefreshCard reports that a user of another replica set may have come online or gone offline.
	RefreshCard(t entity.Tenant, user string)
	// RefreshAllCards refreshes every subscribed profile, after updates may have been missed.
	RefreshAllCards()
	// SignalsLost notifies sessions that signals may have been dropped.
	SignalsLost()
	// DisconnectUsers disconnects the users of some shards, so that they reconnect elsewhere.
	DisconnectUsers(entity.ShardRange)
	// SignedOutDevices returns a predicate matching the devices that an event signs out, or nil if the
	// event is not a sign-out.
	SignedOutDevices(*entity.Event) func(device string) bool
	// ReachesBeyondAudience reports whether an event can concern users who are not in its Audience.Users.
	ReachesBeyondAudience(*entity.Event) bool
}

// NodeSessions represents the clients and services of a node that receive events.
type NodeSessions interface {
	Sessions
	// ConcernsAllNodes reports whether the nodes of other replica sets need an event even without a session.
	ConcernsAllNodes(*entity.Event) bool
}

// broadcast queues a gossip message for every peer.
func (g *group) broadcast(m *clusterpb.Message) {
	for _, p := range *g.peers.Load() {
		p.gossip.put(m)
	}
}

// sendGossip opens a gossip stream to p and sends the full local presence, followed by queued messages.
// sendMessages logs connection failures, so errors are ignored here.
func (g *group) sendGossip(ctx context.Context, end context.CancelCauseFunc, p *peer) {
	stream, err := g.transport.client(p.address()).Gossip(withSet(ctx, g.setID()))
	if err != nil || awaitAccepted(stream, &clusterpb.Empty{}, connectTimeout, end) != nil {
		return
	}
	p.gossip.reset(true)
	defer p.gossip.reset(false)
	if sendPresence(stream.Send, g.heartbeatFor(p), g.Sessions.LocalPresence()) == nil {
		_ = p.gossip.sendTo(ctx, stream.Send) // The caller reconnects.
	}
}

// Gossip implements clusterpb.ClusterServer.
func (s service) Gossip(stream clusterpb.Cluster_GossipServer) error {
	p := s.sendingPeer(stream.Context())
	return s.readReports(p.ctx, &p.reporter, func(context.Context) error {
		if err := stream.Send(&clusterpb.Empty{}); err != nil {
			return err
		}
		return receiveMessages(stream.Recv, func(m *clusterpb.Message) error { return s.handleGossip(p, m) })
	})
}

func (g *group) handleGossip(p *peer, m *clusterpb.Message) error {
	g.handlePresence(&p.reporter, m)
	switch m := m.Kind.(type) {
	case *clusterpb.Message_Heartbeat:
		var heartbeat Heartbeat
		if err := json.Unmarshal(m.Heartbeat, &heartbeat); err != nil {
			return err
		}
		g.handleHeartbeat(p, heartbeat)
	case *clusterpb.Message_PresenceComplete:
		if g.member.Status().Leader == p.id {
			g.signalsLost()
		}
		g.OnReconnect()
	case *clusterpb.Message_Signals:
		return g.handleSignals(m.Signals)
	}
	return nil
}

// signal sends the leader's signals to all nodes.
func (g *group) signal(signals []*entity.Event) {
	after := g.member.Status().Applied.Index
	g.publishSignals(after, signals)
	g.broadcast(signalsMessage(after, signals))
}

func signalsMessage(after uint64, signals []*entity.Event) *clusterpb.Message {
	encoded := &clusterpb.Signals{After: after}
	for _, s := range signals {
		if text, err := s.Marshal(); err == nil { // A signal that cannot be encoded could not be delivered anyway.
			encoded.Events = append(encoded.Events, text)
		}
	}
	return &clusterpb.Message{Kind: &clusterpb.Message_Signals{Signals: encoded}}
}

func (g *group) handleSignals(m *clusterpb.Signals) error {
	if !g.begun.Load() {
		return nil
	}
	if g.waitingJobs.Load() >= maxPublishJobs {
		return errTooSlow // Reconnecting the stream triggers SignalsLost.
	}
	signals, err := decodeEvents(g.Registry, m.Events)
	if err == nil {
		g.publishSignals(m.After, signals)
	}
	return err
}

func decodeEvents(registry *entity.Registry, encoded [][]byte) (events []*entity.Event, err error) {
	events = make([]*entity.Event, len(encoded))
	for i := 0; i < len(encoded) && err == nil; i++ {
		events[i], err = registry.UnmarshalEvent(encoded[i])
	}
	return events, err
}

// publishSignals delivers signals to the local sessions and the subscribed gateways, after a log entry.
func (g *group) publishSignals(after uint64, signals []*entity.Event) {
	set := g.setID()
	g.afterEntry(after, func() {
		if set != g.setID() { // after is an index in the old set's log.
			return
		}
		g.feeds.each(func(s *subscription) { s.signal(signals) })
		g.sets.publishMu.Lock()
		defer g.sets.publishMu.Unlock()
		g.Replica.Signal(signals)
	})
}

func (g *group) signalsLost() {
	g.feeds.each(func(s *subscription) {
		s.out.put(&clusterpb.Message{Kind: &clusterpb.Message_SignalsLost{SignalsLost: &clusterpb.Empty{}}})
	})
	g.Sessions.SignalsLost()
}
