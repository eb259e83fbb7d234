package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"kith/actors/entity"
	"kith/actors/host"
	"kith/cluster/raft"
)

// steer leads or follows, as Raft says, until ctx ends.
func (g *group) steer(ctx context.Context) {
	part := func() raft.Status {
		s := g.member.Status()
		s.Applied = raft.Place{}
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
		case s.Leader != 0 && s.Leader != g.card.ID:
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

// A term is the time in which this node leads. It is the host's SharedLog, and the line of this node's own router.
type term struct {
	*group
	number uint64
	ctx    context.Context
	runner *host.Host

	mu      sync.Mutex // guards intakes and their fields
	intakes map[uint64]*intake
}

// An intake counts the commands of another node's router.
type intake struct {
	open int                // are ordered, and not yet answered in the log
	end  context.CancelFunc // ends its stream; nil: it has none
}

// lead runs the entities until ctx ends.
func (g *group) lead(ctx context.Context, number uint64) {
	t := &term{group: g, number: number, ctx: ctx, runner: g.alone.Load(), intakes: map[uint64]*intake{}}
	if t.runner != nil {
		t.runner.Share(t)
	} else {
		var err error
		if t.runner, err = g.Lead(t, g.commitFailed); err != nil {
			g.commitFailed(err)
			return
		}
		g.Leads(ctx, t.runner)
	}
	g.host.Store(t.runner)
	g.term.Store(t)
	g.attach(ctx, g.member.Status().Applied.Index, t)
	g.alone.Store(nil)
	t.govern()
	g.router.detach()
	g.term.Store(nil)
	g.host.Store(nil)
	t.runner.Abandon()
	g.Yields()
}

func (n *Node) commitFailed(err error) {
	if !errors.Is(err, raft.ErrLost) {
		n.Fatal(err)
	}
}

// attach gives the router a line, when the courier has passed on an entry. The last leader's last signals may be lost.
func (g *group) attach(ctx context.Context, index uint64, l line) {
	g.afterEntry(index, func() {
		g.router.attach(l, func() bool { return ctx.Err() != nil })
		g.Sessions.Doubt()
	})
}

func (t *term) send(call *entity.Call, ticket host.Ticket) { t.runner.Order(call, ticket) }

// Append implements host.SharedLog.
func (t *term) Append(writes []entity.Write, b *host.Bulletin) error {
	answered := map[uint64]int{}
	for i := range b.Notices {
		answered[b.Notices[i].Ticket.Router]++
	}
	if err := t.propose(t.number, &entry{writes: writes, bulletin: *b}); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for router, in := range t.intakes {
		in.open -= answered[router]
	}
	return nil
}

// Signal implements host.SharedLog.
func (t *term) Signal(signals []*entity.Event) { t.signal(signals) }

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
		refuse(w, http.StatusMisdirectedRequest, errNotLeading)
		return
	}
	ctx, cancel := context.WithCancel(t.ctx)
	defer cancel()
	defer context.AfterFunc(g.sender(r).ctx, cancel)()
	in := t.takeOver(router, cancel)
	for in == nil && r.Context().Err() == nil && sleep(ctx, time.Millisecond) {
		in = t.takeOver(router, cancel)
	}
	if in == nil {
		refuse(w, http.StatusMisdirectedRequest, errNotLeading)
		return
	}
	readStream(ctx, w, g.member.Status().Applied.Index, 0, func(frame []byte) error { return t.order(in, router, frame) })
	t.mu.Lock()
	defer t.mu.Unlock()
	in.end = nil
}

// takeOver returns the intake of a router for a new stream, or nil if the earlier one is not finished yet.
func (t *term) takeOver(router uint64, end context.CancelFunc) *intake {
	t.mu.Lock()
	defer t.mu.Unlock()
	if earlier := t.intakes[router]; earlier != nil && earlier.end != nil {
		earlier.end()
		return nil
	} else if earlier != nil && earlier.open > 0 {
		return nil
	}
	t.intakes[router] = &intake{end: end}
	return t.intakes[router]
}

// order takes a frame of the stream for commands: number(8) call.
func (t *term) order(in *intake, router uint64, frame []byte) error {
	if len(frame) < 8 {
		return errMalformed
	}
	t.mu.Lock()
	in.open++
	t.mu.Unlock()
	ticket := host.Ticket{Router: router, Number: binary.BigEndian.Uint64(frame)}
	if call, err := t.Registry.CarriedCall(frame[8:]); err != nil {
		t.runner.Refuse(ticket, entity.Errorf(entity.Unsupported, "the leader of the cluster does not know this method yet; try again when all nodes are upgraded"))
	} else {
		t.runner.Order(call, ticket)
	}
	return nil
}

// follow keeps a line to the leader until ctx ends.
func (g *group) follow(ctx context.Context, s raft.Status) {
	for ctx.Err() == nil {
		if p := g.peer(s.Leader); p != nil {
			g.sendCalls(ctx, p, s.Term)
		}
		sleep(ctx, pollEvery) // A new leader needs a moment to begin.
	}
}

// A remote is the line to a leader on another node.
type remote struct{ *outlet[ticketed] }

type ticketed struct {
	call   *entity.Call
	number uint64
}

func (r remote) send(call *entity.Call, t host.Ticket) { r.add(ticketed{call, t.Number}, 1) }

func (g *group) sendCalls(ctx context.Context, leader *peer, term uint64) {
	ctx, cancel := context.WithCancel(ctx)
	defer g.router.detach()
	defer cancel()
	conn, header, err := g.link.openStream(ctx, leader.address(), fmt.Sprintf("/calls?term=%d&router=%d", term, g.router.id), awayAfter)
	if err != nil {
		return // If it lasts, checkTouch notices.
	}
	l := remote{newOutlet[ticketed](maxOrders)}
	l.reset(true)
	g.attach(ctx, numberIn(header.Get(indexField)), l)
	_ = l.writeTo(ctx, conn, func(b []byte, all []ticketed) (_ []byte, err error) { // It begins again.
		for i := 0; i < len(all) && err == nil; i++ {
			b, err = appendFrame(b, func(b []byte) ([]byte, error) {
				call, err := all[i].call.Carry()
				return append(binary.BigEndian.AppendUint64(b, all[i].number), call...), err
			})
		}
		return b, err
	})
}
