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
	"kith.example/actors/cluster/raft"
)

// peer holds the state of another node, including the Raft and gossip streams to it.
type peer struct {
	reporter
	id       uint64
	addr     atomic.Pointer[string]
	listed   atomic.Pointer[string] // address in the latest membership; nil if never listed
	messages *sendQueue[raftMessage]
	gossip   messageQueue
	ctx      context.Context // canceled when the peer is removed
	remove   context.CancelFunc

	failure atomic.Pointer[error] // last error of the Raft stream; nil while connected
	missed  atomic.Bool           // the peer missed an object and has not been notified yet
}

// maxWaitingBytes limits each stream's send queue. It is twice Raft's limit on in-flight bytes.
const maxWaitingBytes = 32 << 20

// IsRemoved reports whether err means that the node is permanently out of its cluster (ErrRemoved or
// ErrAbandoned).
func IsRemoved(err error) bool { return errors.Is(err, ErrRemoved) || errors.Is(err, ErrAbandoned) }

// IsOrderlyStop reports whether err means that the node was removed or needs a snapshot. Neither is a
// local failure, so the node can shut down gracefully.
func IsOrderlyStop(err error) bool { return IsRemoved(err) || errors.Is(err, ErrBehind) }

// ErrAbandoned stops a node whose cluster has been replaced by kith cluster recover.
var ErrAbandoned = errors.New("this node's cluster was replaced by kith cluster recover. " +
	"The data directory may contain messages that the new cluster lacks; move it aside, and rejoin with an empty directory")

// ErrRemoved stops a node that has been removed from its cluster.
var ErrRemoved = errors.New("this node was removed from its cluster. Its data directory still contains all user data and the cluster's keys; save any backups stored there, and then delete it. " +
	"The node can rejoin with an empty directory")

func (p *peer) address() address { return address{p.id, *p.addr.Load()} }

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
	p := &peer{id: id, messages: newSendQueue[raftMessage](maxWaitingBytes), gossip: newMessageQueue(maxWaitingBytes)}
	p.since = time.Now()
	p.addr.Store(&addr)
	p.ctx, p.remove = context.WithCancel(g.ctx)
	all := maps.Clone(*g.peers.Load())
	all[id] = p
	g.peers.Store(&all)
	g.spawn(func() {
		redial(p.ctx, func(ctx context.Context, end context.CancelCauseFunc) { g.sendMessages(ctx, end, p) })
	})
	g.spawn(func() {
		redial(p.ctx, func(ctx context.Context, end context.CancelCauseFunc) { g.sendGossip(ctx, end, p) })
	})
	g.spawn(func() {
		for sleep(p.ctx, time.Second) {
			g.rediscover(p)
			g.notifyMissedObject(p)
		}
	})
	return p
}

// syncPeers adds and removes peers to match a new membership.
func (g *group) syncPeers(r *membership) {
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
			g.clearPresence(&p.reporter)
		}
	}
	g.peers.Store(&all)
	if slices.Contains(r.Removed, g.identity.ID) {
		g.fail(ErrRemoved)
	}
}

// listedAt records the peer's address from a membership. It switches to that address only if the address
// has changed and the peer is down, because the address that the peer reported itself may be newer.
func (p *peer) listedAt(addr string) {
	if before := p.listed.Swap(&addr); before != nil && *before != addr && !p.alive() {
		p.addr.Store(&addr)
	}
}

// rediscover looks for an unreachable peer at the addresses in cluster.join. This is the only way for
// nodes to find each other after all their addresses have changed.
func (g *group) rediscover(p *peer) {
	for _, addr := range g.Settings.Join {
		if p.alive() || nodeInvitation.matches(addr) || addr == g.transport.addr || addr == *p.addr.Load() {
			continue
		}
		ctx, cancel := context.WithTimeout(p.ctx, connectTimeout)
		if g.isRunning(ctx, address{p.id, addr}) {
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
		p.messages.add(raftMessage{m, set}, bytes)
	}
}

func (g *group) sendMessages(ctx context.Context, end context.CancelCauseFunc, p *peer) {
	stream, err := g.transport.client(p.address()).Raft(withSet(ctx, g.setID()))
	if err == nil {
		err = awaitAccepted(stream, &clusterpb.Empty{}, connectTimeout, end)
	}
	if err == nil {
		if p.failure.Swap(nil) != nil {
			g.Log.Info("node is reachable again", "node", g.nameOf(p.id))
		}
		p.messages.reset(true)
		err = p.messages.drain(ctx, func(all []raftMessage) (err error) {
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
	case p.ctx.Err() != nil, g.machine.membership.Load().isLeaving(p.id):
	case errors.Is(err, errNodeMoved): // This node missed its split, so it needs a snapshot from the new set.
		g.fail(ErrBehind)
	case errors.Is(err, errNodeRemoved):
		g.fail(ErrRemoved)
	case errors.Is(err, errPeerRecovered):
		g.fail(ErrAbandoned)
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
	return s.serveUntil(p.ctx, func() error {
		return receiveAll(stream.Recv, func(c *clusterpb.RaftMessage) error {
			m := &raft.Message{}
			if err := proto.Unmarshal(c.Data, m); err != nil || m.GetFrom() != p.id {
				return errMalformed
			}
			s.member.Step(c.Set, m)
			return nil
		})
	})
}

// sendingPeer returns the node that makes a call, and updates its address from the call's metadata.
func (g *group) sendingPeer(ctx context.Context) *peer {
	addr := textField(ctx, addrField)
	p := g.ensurePeer(numberField(ctx, fromField), addr)
	p.addr.Store(&addr)
	return p
}

// nameOf returns a member's display name.
func (g *group) nameOf(id uint64) string {
	if m := g.machine.membership.Load().byID(id); m != nil {
		return m.Name
	}
	return "a new node"
}
