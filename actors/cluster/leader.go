package cluster

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// runRoles switches between lead and follow as the Raft status changes, until ctx is done.
func (g *group) runRoles(ctx context.Context) {
	part := func() raft.Status {
		s := g.member.Status()
		s.Applied = raft.EntryID{}
		return s
	}
	for known := (raft.Status{}); ctx.Err() == nil; {
		s := part()
		if s.Leader != 0 && (s.Leader != known.Leader || s.Term != known.Term) {
			known = s
			g.leaders.Add(1)
			g.Log.Info("leader elected", "node", g.nameOf(s.Leader), "term", s.Term)
		}
		playing, cancel := context.WithCancel(ctx)
		var played sync.WaitGroup
		switch {
		case s.Leading:
			played.Go(func() { g.lead(playing, s.Term) })
		case s.Leader != 0 && s.Leader != g.identity.ID:
			played.Go(func() { g.follow(playing, s) })
		}
		for ctx.Err() == nil && part() == s {
			select {
			case <-ctx.Done():
			case <-g.changed:
			}
		}
		cancel()
		played.Wait()
	}
}

// term holds the state of one Raft term in which this node is the leader. A split replaces it within
// the same Raft term.
type term struct {
	*group
	number   uint64
	shards   entity.ShardRange
	ctx      context.Context
	stop     context.CancelFunc
	proposer *proposer
	runner   *host.Host

	splitRequest atomic.Pointer[splitRequest]
	tenantsMu    sync.Mutex // serializes syncTenants
}

// lead runs the entities on this node until ctx is done.
func (g *group) lead(ctx context.Context, number uint64) {
	for ctx.Err() == nil {
		t := &term{group: g, number: number, shards: g.Owned()}
		t.ctx, t.stop = context.WithCancel(ctx)
		err := g.runEntities(t)
		t.stop()
		if err != nil {
			g.commitFailed(err)
			return
		}
		t.commitRequestedSplit()
		if s := g.member.Status(); !s.Leading || s.Term != number {
			return
		}
	}
}

// runEntities runs a host until t.ctx is done.
func (g *group) runEntities(t *term) (err error) {
	r := &proposer{registry: g.Registry, propose: func(e *entry) error { return g.propose(t.number, e) }, signal: g.signal, signOuts: &g.machine.signOuts}
	ctx := t.ctx
	runner := g.standalone.Load()
	t.proposer = r
	if runner != nil {
		runner.Replicate(r)
	} else {
		if runner, err = g.Lead(&remoteTellSender{proposer: r, term: t, links: map[uint16]*tellLink{}}, g.commitFailed); err != nil {
			return err
		}
		g.tellReceiver.Store(&tellReceiver{ctx: ctx, registry: g.Registry, run: runner.RunTell}) // OnLead may wait for tells in both directions.
		defer g.tellReceiver.Store(nil)
		g.OnLead(ctx, runner)
	}
	r.runner = runner
	t.runner = runner
	g.host.Store(runner)
	g.term.Store(t)
	g.attach(ctx, g.member.Status().Applied.Index, r)
	g.standalone.Store(nil)
	g.updateHeartbeat()
	g.sendGatewayHeartbeats(true) // Shortens a failover by up to heartbeatInterval.
	var following sync.WaitGroup
	following.Go(t.followTenants)
	t.manageMembers()
	following.Wait()
	g.router.detach()
	g.term.Store(nil)
	g.host.Store(nil)
	runner.Abandon()
	g.OnStepDown()
	return nil
}

func (n *Node) commitFailed(err error) {
	if !errors.Is(err, raft.ErrLost) {
		n.Fatal(err)
	}
}

// attach connects the router to l once the entry at index has been published. It also notifies sessions
// that signals from the previous leader may have been lost.
func (g *group) attach(ctx context.Context, index uint64, l leaderConn) {
	g.afterEntry(index, func() {
		g.router.attach(l, func() bool { return ctx.Err() != nil })
		g.signalsLost()
	})
}

// propose appends e to the Raft log and waits until it is applied locally.
func (g *group) propose(term uint64, e *entry) error {
	data, err := e.encode()
	if err != nil {
		return err
	}
	g.proposing.RLock()
	defer g.proposing.RUnlock()
	result := make(chan error, 1)
	began := time.Now()
	g.member.Propose(term, data, e, func(err error) { result <- err })
	err = <-result
	g.commitWait.Observe(time.Since(began).Seconds())
	return err
}

// Commands implements clusterpb.ClusterServer. It first closes the sender's previous stream and waits until
// every command from it has a result in the log. It then responds with the applied index, which the sender
// must reach before it resends commands.
func (s service) Commands(stream clusterpb.Cluster_CommandsServer) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	t := s.term.Load()
	if t == nil || t.number != first.Term {
		return errNoLeader
	}
	ctx, cancel := context.WithCancel(t.ctx)
	defer cancel()
	fromGateway := senderOf(stream.Context()).role == roleGateway
	if p := s.peer(numberField(stream.Context(), fromField)); p != nil && !fromGateway {
		defer context.AfterFunc(p.ctx, cancel)()
	}
	in := t.proposer.takeOver(first.Router, cancel)
	for in == nil && stream.Context().Err() == nil && sleep(ctx, time.Millisecond) {
		in = t.proposer.takeOver(first.Router, cancel)
	}
	if in == nil {
		return errNoLeader
	}
	if fromGateway {
		in.decode = s.decodeGatewayCall
	}
	return s.serveUntil(ctx, func() error {
		defer t.proposer.leave(in)
		if err := stream.Send(&clusterpb.CommandsAccepted{Index: s.member.Status().Applied.Index}); err != nil {
			return err
		}
		return receiveAll(stream.Recv, func(b *clusterpb.CommandBatch) error {
			for _, c := range b.Commands {
				t.proposer.submit(in, first.Router, c)
			}
			return nil
		})
	})
}

// follow maintains a command stream to the leader until ctx is done.
func (g *group) follow(ctx context.Context, s raft.Status) {
	for ctx.Err() == nil {
		if p := g.peer(s.Leader); p != nil {
			sendCommands(withSet(ctx, g.setID()), g.transport.client(p.address()), s.Term, &g.router, g.attach)
		}
		sleep(ctx, pollInterval) // A new leader may not be accepting streams yet.
	}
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

// remoteLeader implements leaderConn for a leader in another process.
type remoteLeader struct{ *sendQueue[command] }

func (r remoteLeader) send(call *entity.Call, id host.CallID, seen uint64) {
	r.add(command{call, id.Number, seen}, 1)
}

// maxBatchCommands keeps a batch of the largest requests below maxMessageBytes.
const maxBatchCommands = 128

// sendCommands streams a router's commands to the leader of a term, until ctx is done or the stream fails.
// attach must attach the router once the given log index is published. Errors are ignored, because the
// caller retries, and detects a persistent failure by the router's state.
func sendCommands(ctx context.Context, leader clusterpb.ClusterClient, term uint64, r *router, attach func(context.Context, uint64, leaderConn)) {
	ctx, end := context.WithCancelCause(ctx)
	defer r.detach()
	defer end(nil)
	var accepted clusterpb.CommandsAccepted
	stream, err := leader.Commands(ctx)
	if err != nil || stream.Send(&clusterpb.CommandBatch{Router: r.id, Term: term}) != nil || awaitAccepted(stream, &accepted, downTimeout, end) != nil {
		return
	}
	l := remoteLeader{newSendQueue[command](maxPendingCalls)}
	l.reset(true)
	attach(ctx, accepted.Index, l)
	_ = l.drain(ctx, func(all []command) (err error) { // The caller reconnects.
		for some := range slices.Chunk(all, maxBatchCommands) {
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
