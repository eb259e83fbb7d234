package replica

import (
	"context"
	"slices"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// Serve takes over a router's commands, and submits those of stream until ctx is done. cancel must end ctx.
// decode replaces the decoder for trusted nodes, unless it is nil. applied returns the last applied log index.
func (r *Proposer) Serve(
	ctx context.Context,
	cancel func(),
	s *transport.Scope,
	stream clusterpb.Cluster_CommandsServer,
	router uint64,
	decode func([]byte) (*entity.Call, *entity.Error),
	applied func() uint64,
) error {
	in := r.takeOver(router, cancel)
	for in == nil && stream.Context().Err() == nil && transport.Sleep(ctx, time.Millisecond) {
		in = r.takeOver(router, cancel)
	}
	if in == nil {
		return transport.ErrNoLeader
	}
	if decode != nil {
		in.decode = decode
	}
	return s.ServeUntil(ctx, func() error {
		defer r.leave(in)
		if err := stream.Send(&clusterpb.CommandsAccepted{Index: applied()}); err != nil {
			return err
		}
		return transport.ReceiveAll(stream.Recv, func(b *clusterpb.CommandBatch) error {
			for _, c := range b.Commands {
				r.submit(in, router, c)
			}
			return nil
		})
	})
}

// command is a call on its way to the leader.
type command struct {
	call         *entity.Call
	number, seen uint64
}

func (c command) proto() (*clusterpb.Command, error) {
	call, err := c.call.Marshal()
	return &clusterpb.Command{Number: c.number, Seen: c.seen, Call: call}, err
}

// remoteLeader implements LeaderConn for a leader in another process.
type remoteLeader struct{ *transport.SendQueue[command] }

func (r remoteLeader) send(call *entity.Call, id host.CallID, seen uint64) {
	r.Add(command{call, id.Number, seen}, 1)
}

// MaxBatchCommands keeps a batch of the largest requests below maxMessageBytes.
const MaxBatchCommands = 128

// SendCommands streams a router's commands to the leader of a term, until ctx is done or the stream fails.
// attach must attach the router once the given log index is published. Errors are ignored, because the
// caller retries, and detects a persistent failure by the router's state.
func SendCommands(ctx context.Context, leader clusterpb.ClusterClient, term uint64, r *Router, attach func(context.Context, uint64, LeaderConn)) {
	ctx, end := context.WithCancelCause(ctx)
	defer r.Detach()
	defer end(nil)
	var accepted clusterpb.CommandsAccepted
	stream, err := leader.Commands(ctx)
	if err != nil || stream.Send(&clusterpb.CommandBatch{Router: r.ID, Term: term}) != nil || transport.AwaitAccepted(stream, &accepted, gossip.DownTimeout, end) != nil {
		return
	}
	l := remoteLeader{transport.NewSendQueue[command](MaxPendingCalls)}
	l.Reset(true)
	attach(ctx, accepted.Index, l)
	_ = l.Drain(ctx, func(all []command) (err error) { // The caller reconnects.
		for some := range slices.Chunk(all, MaxBatchCommands) {
			batch := &clusterpb.CommandBatch{Commands: make([]*clusterpb.Command, len(some))}
			for i, c := range some {
				if batch.Commands[i], err = c.proto(); err != nil {
					return err
				}
			}
			if err := stream.Send(batch); err != nil {
				return err
			}
		}
		return nil
	})
}
