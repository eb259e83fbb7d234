package cluster

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"kith/actors/cluster/raft"
	"kith/actors/entity"
)

func (t *term) remove(name string) (none struct{}, err error) {
	stocked, err := t.handOverFiles(name)
	if err != nil {
		return none, err
	}
	t.changing.Lock()
	defer t.changing.Unlock()
	m, err := t.named(name)
	if err != nil {
		return none, err
	}
	if !slices.Equal(stocked.ids(true), t.machine.roster.Load().ids(true)) {
		return none, entity.Errorf(entity.Conflict, "the nodes with a vote have changed meanwhile; try again, and remove one node at a time")
	}
	next := t.machine.roster.Load().without(m.ID)
	if next.spare(t.rollCall(next.ids(true))) < 0 {
		return none, entity.Errorf(entity.Conflict, "without %s too few nodes with a vote would be running; add a node first, or remove those that are away", name)
	}
	if m.ID != t.card.ID {
		t.Log.Info("a node is removed", "node", name)
		return none, t.change(m.ID, raft.Removed, next)
	}
	if err := t.yield(t.handOver); err != nil {
		return none, err
	}
	return none, errNotLeading // So it is asked of the next leader.
}

// A stocktaking asks the voters of a roster to get all files up to an entry.
type stocktaking struct {
	of    *roster
	entry uint64
}

const (
	stockPath = "/stock"
	// stockFor is how long a removal waits for that. It goes on afterwards, and counts for the next attempt.
	stockFor = 20 * time.Second
)

// handOverFiles waits until the voters that stay have all files of a running one: a file is only certain to be on most voters, so two
// removals could take all its copies. It returns the roster for which that holds.
func (t *term) handOverFiles(name string) (*roster, error) {
	now := t.machine.roster.Load()
	m, present := now.byName(name), t.rollCall(now.ids(true))
	if m == nil || m.ID == t.card.ID || !present(m.ID) || now.without(m.ID).spare(present) < 0 {
		return now, nil // Nothing can be had from it, or it is not removed in this term.
	}
	s := t.stock.Load()
	first := s == nil || s.of != now
	if first {
		s = &stocktaking{now, t.member.Status().Applied.Index}
		t.stock.Store(s)
	}
	has := func(id uint64) bool { p := t.pulseOf(id); return p != nil && p.FilesAt >= s.entry && p.HasFiles }
	// A look that is running, or has counted, is not begun again: it may take longer than an attempt.
	needsLook := func(id uint64) bool { p := t.pulseOf(id); return first || p != nil && p.HasFiles && !has(id) }
	if needsLook(t.card.ID) {
		t.OnReconnect()
	}
	_ = t.byMost(func(p *peer) error { // Their pulses say what has come of it.
		if !needsLook(p.id) {
			return nil
		}
		return t.ask(p, stockPath, struct{}{}, &struct{}{})
	})
	for end := time.Now().Add(stockFor); now.without(m.ID).spare(has) < 0; {
		if !sleep(t.ctx, pulseEvery) {
			return nil, errNotLeading
		}
		if time.Now().After(end) {
			return nil, entity.Errorf(entity.Conflict, "the other nodes are still fetching or checking the files that %s has; keep it running, and try again later", name)
		}
	}
	return now, nil
}

// answerStock is the other side of handOverFiles and tellMissed.
func (g *group) answerStock(*http.Request, struct{}) (none struct{}, err error) {
	g.OnReconnect()
	return none, nil
}

// rollCall asks members whether they are running and not about to stop, and returns who has said so. A pulse cannot tell: the
// last one of a node that has stopped counts for aliveFor.
func (g *group) rollCall(ids []uint64) (present func(id uint64) bool) {
	ctx, cancel := context.WithTimeout(g.ctx, aliveFor)
	defer cancel()
	var asking sync.WaitGroup
	answered := make([]bool, len(ids))
	for i, id := range ids {
		if p := g.peer(id); p != nil && p.alive() {
			asking.Go(func() { answered[i] = g.link.ask(ctx, p.address(), presentPath, struct{}{}, &struct{}{}) == nil }) // It ends with ctx.
		} else if id == g.card.ID {
			answered[i] = g.stays()
		}
	}
	asking.Wait()
	return func(id uint64) bool { i := slices.Index(ids, id); return i >= 0 && answered[i] }
}

const presentPath = "/present"

func (g *group) stays() bool { return !g.leaving.Load() && !g.failed.Load() }

// answerRollCall is the other side of rollCall.
func (g *group) answerRollCall(*http.Request, struct{}) (none struct{}, err error) {
	if !g.stays() {
		return none, errStopping
	}
	return none, nil
}
