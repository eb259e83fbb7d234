package cluster

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
)

// Sessions are the clients that are connected to this node. session.Hub has them.
type Sessions interface {
	// WatchPresence has moved called, without blocking, for everybody who comes or leaves from now on.
	WatchPresence(moved func(entity.PresenceChange))
	// LocalPresence returns a presence change for everybody who is here.
	LocalPresence() []entity.PresenceChange
	// ApplyRemotePresence takes a presence change on another node. For each node, coming and leaving alternate.
	ApplyRemotePresence(entity.PresenceChange)
	// SignalsLost says that signals may have been lost.
	SignalsLost()
	// DisconnectAll sends all clients to other nodes.
	DisconnectAll()
	// SignedOutDevices returns which devices of its user an event signs out, or nil if none.
	SignedOutDevices(*entity.Event) func(device string) bool
}

// gossip is a message between peers outside the log: a presence change, or an encoded heartbeat or
// batch of signals.
type gossip struct {
	presence entity.PresenceChange
	text     []byte
}

const (
	// presenceChangeBytes is about what a presence change takes.
	presenceChangeBytes = 64
	// presenceBatchSize bounds the presence changes in one frame.
	presenceBatchSize = 4096
)

// broadcast adds a message to the streams to all peers.
func (g *group) broadcast(n gossip) {
	for _, p := range *g.peers.Load() {
		p.gossip.add(n, presenceChangeBytes+len(n.text))
	}
}

// sendGossip begins each stream with everybody who is here. Moves that happen meanwhile come after that, so the last word
// about each person is the right one.
func (g *group) sendGossip(ctx context.Context, p *peer) {
	conn, _, err := g.transport.openStream(ctx, p.address(), "/notes", connectTimeout)
	if err != nil {
		return // sendMessages reports it.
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
	_ = p.gossip.writeTo(ctx, conn, func(b []byte, all []gossip) ([]byte, error) { // It begins again.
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
	text, _ := n.MarshalVT() // It cannot fail.
	return gossip{text: text}
}

func appendGossip(b []byte, n gossip) []byte {
	b, _ = appendFrame(b, func(b []byte) ([]byte, error) { return append(b, n.text...), nil }) // It cannot fail.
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

// readGossip reads a peer's stream, in place of its earlier one.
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

// handleGossip is called while p.reading is held.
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

// clearPresence takes everybody for gone who was connected to a peer. Without wait, it does nothing while a stream is open.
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
		if text, err := s.Marshal(); err == nil { // Its session would not get it either.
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
		return errTooSlow // The next stream begins with a doubt.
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
