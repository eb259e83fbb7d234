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

// runRoles leads or follows, as Raft says, until ctx ends.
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
			g.Log.Info("the cluster has a leader", "node", g.nameOf(s.Leader), "term", s.Term)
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

// A term is the time in which this node leads.
type term struct {
	*group
	number   uint64
	ctx      context.Context
	proposer *proposer
}

// lead runs the entities until ctx ends.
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

// attach gives the router a connection, when the publisher has passed on an entry. The last leader's last signals may be lost.
func (g *group) attach(ctx context.Context, index uint64, l leaderConn) {
	g.afterEntry(index, func() {
		g.router.attach(l, func() bool { return ctx.Err() != nil })
		g.Sessions.SignalsLost()
	})
}

// propose returns when an entry is applied here.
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

// readCalls orders the commands of another node. First it ends that node's earlier stream, and waits until all that came
// through it is answered. Then it tells the node up to which entry it has to look for answers.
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

// follow keeps a connection to the leader until ctx ends.
func (g *group) follow(ctx context.Context, s raft.Status) {
	for ctx.Err() == nil {
		if p := g.peer(s.Leader); p != nil {
			g.sendCalls(ctx, p, s.Term)
		}
		sleep(ctx, pollInterval) // A new leader needs a moment to begin.
	}
}

// remoteLeader is the leaderConn to another node.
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
		return // If it lasts, checkLeaderContact notices.
	}
	l := remoteLeader{newSendQueue[callFrame](maxPendingCalls)}
	l.reset(true)
	g.attach(ctx, numberIn(header.Get(indexField)), l)
	_ = l.writeTo(ctx, conn, func(b []byte, all []callFrame) (_ []byte, err error) { // It begins again.
		for i := 0; i < len(all) && err == nil; i++ {
			b, err = appendFrame(b, all[i].appendTo)
		}
		return b, err
	})
}
