package cluster

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
)

// Sessions represents the clients connected to this node. It is implemented by session.Hub.
type Sessions interface {
	// WatchPresence registers a non-blocking callback for local presence changes.
	WatchPresence(moved func(entity.PresenceChange))
	// LocalPresence returns the current presence of every user connected to this node.
	LocalPresence() []entity.PresenceChange
	// ApplyRemotePresence applies a presence change from a peer. A user's joins and leaves on any one peer
	// strictly alternate.
	ApplyRemotePresence(entity.PresenceChange)
	// SignalsLost notifies sessions that signals may have been dropped.
	SignalsLost()
	// DisconnectAll disconnects all clients so that they reconnect to other nodes.
	DisconnectAll()
	// SignedOutDevices returns a predicate matching the devices that an event signs out, or nil if the
	// event is not a sign-out.
	SignedOutDevices(*entity.Event) func(device string) bool
}

// gossip is a message between peers outside the log: a presence change, or an encoded heartbeat or
// batch of signals.
type gossip struct {
	presence entity.PresenceChange
	text     []byte
}

const (
	// presenceChangeBytes is the estimated size of a queued presence change.
	presenceChangeBytes = 64
	// presenceBatchSize limits the presence changes per frame during the initial sync.
	presenceBatchSize = 4096
)

// broadcast queues a gossip message for every peer.
func (g *group) broadcast(n gossip) {
	for _, p := range *g.peers.Load() {
		p.gossip.add(n, presenceChangeBytes+len(n.text))
	}
}

// sendGossip opens a gossip stream to p and sends the full local presence, followed by queued messages.
// Changes made during the initial sync are sent after it, so the peer ends up with each user's latest
// state.
func (g *group) sendGossip(ctx context.Context, p *peer) {
	conn, _, err := g.transport.openStream(ctx, p.address(), "/notes", connectTimeout)
	if err != nil {
		return // sendMessages logs connection failures.
	}
	p.gossip.reset(true)
	defer p.gossip.reset(false)
	b := appendGossip(nil, g.heartbeatFor(p))
	for some := range slices.Chunk(g.Sessions.LocalPresence(), presenceBatchSize) {
		if _, err := conn.Write(appendPresence(b, some)); err != nil {
			return
		}
		b = b[:0]
	}
	if _, err := conn.Write(appendGossip(b, encodeGossip(&pb.PeerMessage{Complete: true}))); err != nil {
		return
	}
	_ = p.gossip.writeTo(ctx, conn, func(b []byte, all []gossip) ([]byte, error) { // The caller reconnects on error.
		var moves []entity.PresenceChange
		for _, n := range all {
			if n.text == nil {
				moves = append(moves, n.presence)
			} else {
				b, moves = appendGossip(appendPresence(b, moves), n), moves[:0]
			}
		}
		return appendPresence(b, moves), nil
	})
}

func encodeGossip(n *pb.PeerMessage) gossip {
	text, _ := n.MarshalVT() // Encoding this type cannot fail.
	return gossip{text: text}
}

func appendGossip(b []byte, n gossip) []byte {
	b, _ = appendFrame(b, func(b []byte) ([]byte, error) { return append(b, n.text...), nil }) // The callback never fails.
	return b
}

func appendPresence(b []byte, moves []entity.PresenceChange) []byte {
	if len(moves) == 0 {
		return b
	}
	n := &pb.PeerMessage{}
	for _, m := range moves {
		n.Moves = append(n.Moves, &pb.PeerPresence{Tenant: uint32(m.Tenant), User: m.User, Room: m.Room, Left: m.Left})
	}
	return appendGossip(b, encodeGossip(n))
}

// readGossip serves a peer's gossip stream, closing its previous stream first.
func (g *group) readGossip(w http.ResponseWriter, r *http.Request) {
	p := g.sender(r)
	ctx, cancel := context.WithCancel(p.ctx)
	defer cancel()
	if earlier := p.reader.Swap(&cancel); earlier != nil {
		(*earlier)()
	}
	p.reading.Lock()
	defer p.reading.Unlock()
	p.stream++
	readStream(ctx, w, 0, downTimeout, func(frame []byte) error {
		var n pb.PeerMessage
		if err := n.UnmarshalVT(frame); err != nil {
			return err
		}
		return g.handleGossip(p, &n)
	})
}

// handleGossip processes one gossip message. The caller must hold p.reading.
func (g *group) handleGossip(p *peer, n *pb.PeerMessage) error {
	if n.Heartbeat != nil {
		var heartbeat Heartbeat
		if err := json.Unmarshal(n.Heartbeat, &heartbeat); err != nil {
			return err
		}
		g.handleHeartbeat(p, heartbeat)
	}
	for _, m := range n.Moves {
		who := entity.PresenceChange{Tenant: entity.Tenant(m.Tenant), User: m.User, Room: m.Room}
		_, was := p.present[who]
		if p.present[who] = p.stream; m.Left {
			delete(p.present, who)
		}
		if who.Left = m.Left; was == m.Left {
			g.Sessions.ApplyRemotePresence(who)
		}
	}
	if n.Complete {
		g.dropPresence(p, func(stream uint64) bool { return stream != p.stream })
		if g.member.Status().Leader == p.id {
			g.Sessions.SignalsLost()
		}
		g.OnReconnect()
	}
	return g.handleSignals(n)
}

// clearPresence marks all users connected to p as having left. If wait is false, it does nothing while the
// peer's gossip stream is open.
func (g *group) clearPresence(p *peer, wait bool) {
	if wait {
		p.reading.Lock()
	} else if !p.reading.TryLock() {
		return
	}
	defer p.reading.Unlock()
	g.dropPresence(p, func(uint64) bool { return true })
}

func (g *group) dropPresence(p *peer, gone func(stream uint64) bool) {
	for who, stream := range p.present {
		if gone(stream) {
			delete(p.present, who)
			who.Left = true
			g.Sessions.ApplyRemotePresence(who)
		}
	}
}

// signal sends the leader's signals to all nodes.
func (g *group) signal(signals []*entity.Event) {
	n := &pb.PeerMessage{After: g.member.Status().Applied.Index}
	g.afterEntry(n.After, func() { g.Replica.Signal(signals) })
	for _, s := range signals {
		if text, err := s.Marshal(); err == nil { // A signal that cannot be encoded could not be delivered anyway.
			n.Signals = append(n.Signals, text)
		}
	}
	g.broadcast(encodeGossip(n))
}

func (g *group) handleSignals(n *pb.PeerMessage) error {
	if len(n.Signals) == 0 || !g.begun.Load() {
		return nil
	}
	if g.waitingJobs.Load() >= maxPublishJobs {
		return errTooSlow // Reconnecting the stream triggers SignalsLost.
	}
	signals := make([]*entity.Event, len(n.Signals))
	for i, text := range n.Signals {
		var err error
		if signals[i], err = g.Registry.UnmarshalEvent(text); err != nil {
			return err
		}
	}
	g.afterEntry(n.After, func() { g.Replica.Signal(signals) })
	return nil
}
