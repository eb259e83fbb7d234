package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"kith/actors/cluster/raft"
	"kith/actors/entity"
	"kith/actors/host"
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

// term holds the state of one Raft term in which this node is the leader.
type term struct {
	*group
	number   uint64
	ctx      context.Context
	proposer *proposer
}

// lead runs the entities on this node until ctx is done.
func (g *group) lead(ctx context.Context, number uint64) {
	r := &proposer{registry: g.Registry, propose: func(e *entry) error { return g.propose(number, e) }, signal: g.signal, signOuts: &g.machine.signOuts}
	t, runner := &term{group: g, number: number, ctx: ctx, proposer: r}, g.standalone.Load()
	if runner != nil {
		runner.Replicate(r)
	} else {
		var err error
		if runner, err = g.Lead(r, g.commitFailed); err != nil {
			g.commitFailed(err)
			return
		}
		g.OnLead(ctx, runner)
	}
	r.runner = runner
	g.host.Store(runner)
	g.term.Store(t)
	g.attach(ctx, g.member.Status().Applied.Index, r)
	g.standalone.Store(nil)
	t.manageMembers()
	g.router.detach()
	g.term.Store(nil)
	g.host.Store(nil)
	runner.Abandon()
	g.OnStepDown()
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
		g.Sessions.SignalsLost()
	})
}

// propose appends e to the Raft log and waits until it is applied locally.
func (g *group) propose(term uint64, e *entry) error {
	data, err := e.encode()
	if err != nil {
		return err
	}
	result, began := make(chan error, 1), time.Now()
	g.member.Propose(term, data, e, func(err error) { result <- err })
	err = <-result
	g.commitWait.Observe(time.Since(began).Seconds())
	return err
}

// readCalls serves a follower's command stream. It first closes that follower's previous stream and waits
// until every command from it has a result in the log. It then responds with the applied index, which the
// follower must reach before it resends commands.
func (g *group) readCalls(w http.ResponseWriter, r *http.Request) {
	t, router := g.term.Load(), numberIn(r.URL.Query().Get("router"))
	if t == nil || t.number != numberIn(r.URL.Query().Get("term")) {
		refuse(w, http.StatusMisdirectedRequest, errNoLeader)
		return
	}
	ctx, cancel := context.WithCancel(t.ctx)
	defer cancel()
	defer context.AfterFunc(g.sender(r).ctx, cancel)()
	in := t.proposer.takeOver(router, cancel)
	for in == nil && r.Context().Err() == nil && sleep(ctx, time.Millisecond) {
		in = t.proposer.takeOver(router, cancel)
	}
	if in == nil {
		refuse(w, http.StatusMisdirectedRequest, errNoLeader)
		return
	}
	readStream(ctx, w, g.member.Status().Applied.Index, 0, func(frame []byte) error { return t.proposer.submitFrame(in, router, frame) })
	t.proposer.leave(in)
}

// follow maintains a command stream to the leader until ctx is done.
func (g *group) follow(ctx context.Context, s raft.Status) {
	for ctx.Err() == nil {
		if p := g.peer(s.Leader); p != nil {
			g.sendCalls(ctx, p, s.Term)
		}
		sleep(ctx, pollInterval) // A new leader may not be accepting streams yet.
	}
}

// remoteLeader implements leaderConn for a leader on another node.
type remoteLeader struct{ *sendQueue[callFrame] }

func (r remoteLeader) send(call *entity.Call, t host.CallID, seen uint64) {
	r.add(callFrame{call, t.Number, seen}, 1)
}

func (g *group) sendCalls(ctx context.Context, leader *peer, term uint64) {
	ctx, cancel := context.WithCancel(ctx)
	defer g.router.detach()
	defer cancel()
	conn, header, err := g.transport.openStream(ctx, leader.address(), fmt.Sprintf("/calls?term=%d&router=%d", term, g.router.id), downTimeout)
	if err != nil {
		return // checkLeaderContact detects persistent failures.
	}
	l := remoteLeader{newSendQueue[callFrame](maxPendingCalls)}
	l.reset(true)
	g.attach(ctx, numberIn(header.Get(indexField)), l)
	_ = l.writeTo(ctx, conn, func(b []byte, all []callFrame) (_ []byte, err error) { // The caller reconnects on error.
		for i := 0; i < len(all) && err == nil; i++ {
			b, err = appendFrame(b, all[i].appendTo)
		}
		return b, err
	})
}
