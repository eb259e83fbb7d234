package peers

import (
	"context"
	"errors"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/transport"
)

// raftMessage is a message of one replica set. A stream can carry those of two sets, if both of its nodes move.
type raftMessage struct {
	*raft.Message
	set uint64
}

// Send implements raft.Config.Send.
func (t *Table) Send(set uint64, m *raft.Message) {
	if p := t.Get(m.GetTo()); p != nil {
		const overhead = 128
		bytes := overhead
		for _, e := range m.Entries {
			bytes += len(e.Data)
		}
		p.messages.Add(raftMessage{m, set}, bytes)
	}
}

func (t *Table) sendMessages(ctx context.Context, end context.CancelCauseFunc, p *Peer) {
	stream, err := t.Transport.To(p.Address()).Raft(transport.WithSet(ctx, t.Machine.Membership.Load().Shards.First))
	if err == nil {
		err = transport.AwaitAccepted(stream, &clusterpb.Empty{}, transport.ConnectTimeout, end)
	}
	if err == nil {
		if p.Failure.Swap(nil) != nil {
			t.Log.Info("node is reachable again", "node", t.NameOf(p.ID))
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
	t.Member.Unreachable(p.ID)
	switch {
	case p.Ctx.Err() != nil, t.Machine.Membership.Load().IsLeaving(p.ID):
	case errors.Is(err, transport.ErrNodeMoved): // This node missed its split, so it needs a snapshot from the new set.
		t.Fail(raft.ErrBehind)
	case errors.Is(err, transport.ErrNodeRemoved):
		t.Fail(membership.ErrRemoved)
	case errors.Is(err, transport.ErrPeerRecovered):
		t.Fail(membership.ErrAbandoned)
	case p.Failure.Swap(&err) == nil:
		t.Log.Warn("node is unreachable", "node", t.NameOf(p.ID), "address", *p.addr.Load(), "error", err)
	}
}

// Sender returns the node that makes a call, and updates its address from the call's metadata.
func (t *Table) Sender(ctx context.Context) *Peer {
	addr := transport.TextField(ctx, transport.AddrField)
	p := t.ensure(transport.NumberField(ctx, transport.FromField), addr)
	p.addr.Store(&addr)
	return p
}

// Broadcast queues a gossip message for every peer.
func (t *Table) Broadcast(m *clusterpb.Message) {
	for _, p := range t.All() {
		p.Gossip.Put(m)
	}
}

// sendGossip opens a gossip stream to p and sends the full local presence, followed by queued messages.
// sendMessages logs connection failures, so errors are ignored here.
func (t *Table) sendGossip(ctx context.Context, end context.CancelCauseFunc, p *Peer) {
	stream, err := t.Transport.To(p.Address()).Gossip(transport.WithSet(ctx, t.Machine.Membership.Load().Shards.First))
	if err != nil || transport.AwaitAccepted(stream, &clusterpb.Empty{}, transport.ConnectTimeout, end) != nil {
		return
	}
	p.Gossip.Reset(true)
	defer p.Gossip.Reset(false)
	if gossip.SendPresence(stream.Send, t.HeartbeatFor(p), t.LocalPresence()) == nil {
		_ = p.Gossip.SendTo(ctx, stream.Send) // The caller reconnects.
	}
}

// ServeRaft passes the messages of a peer's stream to the Raft member.
func (t *Table) ServeRaft(stream clusterpb.Cluster_RaftServer) error {
	p := t.Sender(stream.Context())
	if err := stream.Send(&clusterpb.Empty{}); err != nil {
		return err
	}
	return t.ServeUntil(p.Ctx, func() error {
		return transport.ReceiveAll(stream.Recv, func(c *clusterpb.RaftMessage) error {
			m := &raft.Message{}
			if err := proto.Unmarshal(c.Data, m); err != nil || m.GetFrom() != p.ID {
				return transport.ErrMalformed
			}
			t.Member.Step(c.Set, m)
			return nil
		})
	})
}
