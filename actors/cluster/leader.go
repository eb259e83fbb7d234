package cluster

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/sets"
	"kith.example/actors/cluster/transport"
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
			g.Log.Info("leader elected", "node", g.peers.NameOf(s.Leader), "term", s.Term)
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
	proposer *replica.Proposer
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
	r := &replica.Proposer{Registry: g.Registry, Propose: func(e *replica.Entry) error { return g.propose(t.number, e) }, Broadcast: g.signal, SignOuts: &g.machine.SignOuts}
	ctx := t.ctx
	runner := g.standalone.Load()
	t.proposer = r
	if runner != nil {
		runner.Replicate(r)
	} else {
		log := g.sets.WithTells(r, sets.TellTerm{
			Ctx:               ctx,
			Shards:            t.shards,
			Ownership:         g.Ownership,
			ConfirmLeadership: t.confirmLeadership,
		})
		if runner, err = g.Lead(log, g.commitFailed); err != nil {
			return err
		}
		g.tellReceiver.Store(&sets.TellReceiver{Ctx: ctx, Registry: g.Registry, Run: runner.RunTell}) // OnLead may wait for tells in both directions.
		defer g.tellReceiver.Store(nil)
		g.OnLead(ctx, runner)
	}
	r.Runner = runner
	t.runner = runner
	g.host.Store(runner)
	g.term.Store(t)
	g.attach(ctx, g.member.Status().Applied.Index, r)
	g.standalone.Store(nil)
	g.updateHeartbeat()
	g.feeds.SendHeartbeats(true) // Shortens a failover by up to gossip.HeartbeatInterval.
	var following sync.WaitGroup
	following.Go(t.followTenants)
	t.manageMembers()
	following.Wait()
	g.router.Detach()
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
func (g *group) attach(ctx context.Context, index uint64, l replica.LeaderConn) {
	g.afterEntry(index, func() {
		g.router.Attach(l, func() bool { return ctx.Err() != nil })
		g.signalsLost()
	})
}

// propose appends e to the Raft log and waits until it is applied locally.
func (g *group) propose(term uint64, e *replica.Entry) error {
	data, err := e.Encode()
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
		return transport.ErrNoLeader
	}
	ctx, cancel := context.WithCancel(t.ctx)
	defer cancel()
	fromGateway := transport.SenderOf(stream.Context()).Role == transport.RoleGateway
	if p := s.peers.Get(transport.NumberField(stream.Context(), transport.FromField)); p != nil && !fromGateway {
		defer context.AfterFunc(p.Ctx, cancel)()
	}
	var decode func([]byte) (*entity.Call, *entity.Error)
	if fromGateway {
		decode = s.feeds.DecodeGatewayCall
	}
	return t.proposer.Serve(ctx, cancel, s.Scope, stream, first.Router, decode, func() uint64 { return s.member.Status().Applied.Index })
}

// follow maintains a command stream to the leader until ctx is done.
func (g *group) follow(ctx context.Context, s raft.Status) {
	for ctx.Err() == nil {
		if p := g.peers.Get(s.Leader); p != nil {
			replica.SendCommands(transport.WithSet(ctx, g.setID()), g.transport.To(p.Address()), s.Term, &g.router, g.attach)
		}
		transport.Sleep(ctx, transport.PollInterval) // A new leader may not be accepting streams yet.
	}
}

// ConfirmLeadership reports whether a quorum confirms that the term has no successor yet.
func (t *term) confirmLeadership() bool {
	confirmed := make(chan bool, 1)
	t.member.ReadIndex(func(sure bool) { confirmed <- sure })
	return <-confirmed && t.member.Status().Term == t.number && t.ctx.Err() == nil
}
