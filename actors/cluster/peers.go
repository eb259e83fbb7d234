package cluster

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/transport"
)

// peer holds the state of another node, including the Raft and gossip streams to it.
type peer struct {
	gossip.Reporter
	id       uint64
	addr     atomic.Pointer[string]
	listed   atomic.Pointer[string] // address in the latest membership; nil if never listed
	messages *transport.SendQueue[raftMessage]
	gossip   transport.MessageQueue
	ctx      context.Context // canceled when the peer is removed
	remove   context.CancelFunc

	failure atomic.Pointer[error] // last error of the Raft stream; nil while connected
	missed  atomic.Bool           // the peer missed an object and has not been notified yet
}

// maxWaitingBytes limits each stream's send queue. It is twice Raft's limit on in-flight bytes.
const maxWaitingBytes = 32 << 20

func (p *peer) address() transport.Address { return transport.Address{ID: p.id, Addr: *p.addr.Load()} }

// peer returns the peer with the given ID, or nil.
func (g *group) peer(id uint64) *peer { return (*g.peers.Load())[id] }

// ensurePeer returns the peer with the given ID, creating it and starting its streams if needed. The peer
// does not have to be in the local membership, because the current leader may have joined while this node
// was down.
func (g *group) ensurePeer(id uint64, addr string) *peer {
	g.peersMu.Lock()
	defer g.peersMu.Unlock()
	if p := g.peer(id); p != nil {
		return p
	}
	p := &peer{id: id, messages: transport.NewSendQueue[raftMessage](maxWaitingBytes), gossip: transport.NewMessageQueue(maxWaitingBytes)}
	p.Since = time.Now()
	p.addr.Store(&addr)
	p.ctx, p.remove = context.WithCancel(g.Ctx)
	all := maps.Clone(*g.peers.Load())
	all[id] = p
	g.peers.Store(&all)
	g.Spawn(func() {
		transport.Redial(p.ctx, func(ctx context.Context, end context.CancelCauseFunc) { g.sendMessages(ctx, end, p) })
	})
	g.Spawn(func() {
		transport.Redial(p.ctx, func(ctx context.Context, end context.CancelCauseFunc) { g.sendGossip(ctx, end, p) })
	})
	g.Spawn(func() {
		for transport.Sleep(p.ctx, time.Second) {
			g.rediscover(p)
			g.notifyMissedObject(p)
		}
	})
	return p
}

// syncPeers adds and removes peers to match a new membership.
func (g *group) syncPeers(r *membership.State) {
	for _, m := range r.Members {
		if m.ID != g.identity.ID {
			g.ensurePeer(m.ID, m.Addr).listedAt(m.Addr)
		}
	}
	g.peersMu.Lock()
	defer g.peersMu.Unlock()
	all := maps.Clone(*g.peers.Load())
	for _, id := range slices.Concat(r.Removed, r.Moved) {
		if p := all[id]; p != nil {
			delete(all, id)
			p.remove()
			g.presence.Clear(&p.Reporter)
		}
	}
	g.peers.Store(&all)
	if slices.Contains(r.Removed, g.identity.ID) {
		g.fail(membership.ErrRemoved)
	}
}

// listedAt records the peer's address from a membership. It switches to that address only if the address
// has changed and the peer is down, because the address that the peer reported itself may be newer.
func (p *peer) listedAt(addr string) {
	if before := p.listed.Swap(&addr); before != nil && *before != addr && !p.Alive() {
		p.addr.Store(&addr)
	}
}

// rediscover looks for an unreachable peer at the addresses in cluster.join. This is the only way for
// nodes to find each other after all their addresses have changed.
func (g *group) rediscover(p *peer) {
	for _, addr := range g.Settings.Join {
		if p.Alive() || membership.NodeInvitation.Matches(addr) || addr == g.transport.Addr || addr == *p.addr.Load() {
			continue
		}
		ctx, cancel := context.WithTimeout(p.ctx, transport.ConnectTimeout)
		if g.isRunning(ctx, transport.Address{ID: p.id, Addr: addr}) {
			p.addr.Store(&addr)
		}
		cancel()
	}
}

// raftMessage is a message of one replica set. A stream can carry those of two sets, if both of its nodes move.
type raftMessage struct {
	*raft.Message
	set uint64
}

// send implements raft.Config.Send.
func (g *group) send(set uint64, m *raft.Message) {
	if p := g.peer(m.GetTo()); p != nil {
		const overhead = 128
		bytes := overhead
		for _, e := range m.Entries {
			bytes += len(e.Data)
		}
		p.messages.Add(raftMessage{m, set}, bytes)
	}
}

func (g *group) sendMessages(ctx context.Context, end context.CancelCauseFunc, p *peer) {
	stream, err := g.transport.To(p.address()).Raft(transport.WithSet(ctx, g.setID()))
	if err == nil {
		err = transport.AwaitAccepted(stream, &clusterpb.Empty{}, transport.ConnectTimeout, end)
	}
	if err == nil {
		if p.failure.Swap(nil) != nil {
			g.Log.Info("node is reachable again", "node", g.nameOf(p.id))
		}
		p.messages.Reset(true)
		err = p.messages.Drain(ctx, func(all []raftMessage) (err error) {
			for i := 0; i < len(all) && err == nil; i++ {
				var data []byte
				if data, err = proto.Marshal(all[i].Message); err == nil {
					err = stream.Send(&clusterpb.RaftMessage{Data: data, Set: all[i].set})
				}
			}
			return err
		})
	}
	g.member.Unreachable(p.id)
	switch {
	case p.ctx.Err() != nil, g.machine.Membership.Load().IsLeaving(p.id):
	case errors.Is(err, errNodeMoved): // This node missed its split, so it needs a snapshot from the new set.
		g.fail(ErrBehind)
	case errors.Is(err, transport.ErrNodeRemoved):
		g.fail(membership.ErrRemoved)
	case errors.Is(err, errPeerRecovered):
		g.fail(membership.ErrAbandoned)
	case p.failure.Swap(&err) == nil:
		g.Log.Warn("node is unreachable", "node", g.nameOf(p.id), "address", *p.addr.Load(), "error", err)
	}
}

// Raft implements clusterpb.ClusterServer.
func (s service) Raft(stream clusterpb.Cluster_RaftServer) error {
	p := s.sendingPeer(stream.Context())
	if err := stream.Send(&clusterpb.Empty{}); err != nil {
		return err
	}
	return s.ServeUntil(p.ctx, func() error {
		return transport.ReceiveAll(stream.Recv, func(c *clusterpb.RaftMessage) error {
			m := &raft.Message{}
			if err := proto.Unmarshal(c.Data, m); err != nil || m.GetFrom() != p.id {
				return transport.ErrMalformed
			}
			s.member.Step(c.Set, m)
			return nil
		})
	})
}

// sendingPeer returns the node that makes a call, and updates its address from the call's metadata.
func (g *group) sendingPeer(ctx context.Context) *peer {
	addr := transport.TextField(ctx, transport.AddrField)
	p := g.ensurePeer(transport.NumberField(ctx, transport.FromField), addr)
	p.addr.Store(&addr)
	return p
}

// nameOf returns a member's display name.
func (g *group) nameOf(id uint64) string {
	if m := g.machine.Membership.Load().ByID(id); m != nil {
		return m.Name
	}
	return "a new node"
}
