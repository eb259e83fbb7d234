package cluster

import (
	"context"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/peers"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
)

// Gossip implements clusterpb.ClusterServer.
func (s service) Gossip(stream clusterpb.Cluster_GossipServer) error {
	p := s.peers.Sender(stream.Context())
	return s.presence.Read(p.Ctx, &p.Reporter, func(context.Context) error {
		if err := stream.Send(&clusterpb.Empty{}); err != nil {
			return err
		}
		return transport.ReceiveMessages(stream.Recv, func(m *clusterpb.Message) error { return s.handleGossip(p, m) })
	})
}

func (g *group) handleGossip(p *peers.Peer, m *clusterpb.Message) error {
	g.presence.Handle(&p.Reporter, m)
	if gossip.IsHeartbeat(m) {
		heartbeat, err := gossip.DecodeHeartbeat(m)
		if err == nil {
			g.handleHeartbeat(p, heartbeat)
		}
		return err
	}
	switch m := m.Kind.(type) {
	case *clusterpb.Message_PresenceComplete:
		if g.member.Status().Leader == p.ID {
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
	g.peers.Broadcast(clusterpb.SignalsMessage(after, signals))
}

func (g *group) handleSignals(m *clusterpb.Signals) error {
	if !g.begun.Load() {
		return nil
	}
	if g.waitingJobs.Load() >= replica.MaxPublishJobs {
		return transport.ErrTooSlow // Reconnecting the stream triggers SignalsLost.
	}
	signals, err := clusterpb.DecodeEvents(g.Registry, m.Events)
	if err == nil {
		g.publishSignals(m.After, signals)
	}
	return err
}

// publishSignals delivers signals to the local sessions and the subscribed gateways, after a log entry.
func (g *group) publishSignals(after uint64, signals []*entity.Event) {
	set := g.setID()
	g.afterEntry(after, func() {
		if set != g.setID() { // after is an index in the old set's log.
			return
		}
		g.feeds.SendSignals(signals)
		g.sets.PublishMu.Lock()
		defer g.sets.PublishMu.Unlock()
		g.Replica.Signal(signals)
	})
}

func (g *group) signalsLost() {
	g.feeds.SignalsLost()
	g.Sessions.SignalsLost()
}
