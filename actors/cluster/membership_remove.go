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
	stocked, err := t.drainFiles(name)
	if err != nil {
		return none, err
	}
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	m, err := t.memberByName(name)
	if err != nil {
		return none, err
	}
	if !slices.Equal(stocked.ids(true), t.machine.membership.Load().ids(true)) {
		return none, errVotersChanged
	}
	next := t.machine.membership.Load().without(m.ID)
	if next.spare(t.probeMembers(next.ids(true))) < 0 {
		return none, errQuorumAtRisk.With(name)
	}
	if m.ID != t.identity.ID {
		t.Log.Info("a node is removed", "node", name)
		return none, t.change(m.ID, raft.Removed, next)
	}
	if err := t.stepDown(t.transferLeadership); err != nil {
		return none, err
	}
	return none, errNoLeader // So it is asked of the next leader.
}

// fileSync is a request that the voters fetch all files up to a log entry.
type fileSync struct {
	of    *membership
	entry uint64
}

const (
	fileSyncPath = "/stock"
	// fileSyncTimeout is how long a removal waits for that. It goes on afterwards, and counts for the next attempt.
	fileSyncTimeout = 20 * time.Second
)

// drainFiles waits until the voters that stay have all files of a running one: a file is only certain to be on most voters, so two
// removals could take all its copies. It returns the membership for which that holds.
func (t *term) drainFiles(name string) (*membership, error) {
	now := t.machine.membership.Load()
	m, present := now.byName(name), t.probeMembers(now.ids(true))
	if m == nil || m.ID == t.identity.ID || !present(m.ID) || now.without(m.ID).spare(present) < 0 {
		return now, nil // Nothing can be had from it, or it is not removed in this term.
	}
	s := t.fileSync.Load()
	first := s == nil || s.of != now
	if first {
		s = &fileSync{now, t.member.Status().Applied.Index}
		t.fileSync.Store(s)
	}
	has := func(id uint64) bool { p := t.heartbeatOf(id); return p != nil && p.FilesAt >= s.entry && p.HasFiles }
	// A look that is running, or has counted, is not begun again: it may take longer than an attempt.
	needsLook := func(id uint64) bool { p := t.heartbeatOf(id); return first || p != nil && p.HasFiles && !has(id) }
	if needsLook(t.identity.ID) {
		t.OnReconnect()
	}
	_ = t.onQuorum(func(p *peer) error { // Their heartbeats say what has come of it.
		if !needsLook(p.id) {
			return nil
		}
		return t.call(p, fileSyncPath, struct{}{}, &struct{}{})
	})
	for end := time.Now().Add(fileSyncTimeout); now.without(m.ID).spare(has) < 0; {
		if !sleep(t.ctx, heartbeatInterval) {
			return nil, errNoLeader
		}
		if time.Now().After(end) {
			return nil, errFilesNotReplicated.With(name)
		}
	}
	return now, nil
}

// handleFileSync is the other side of drainFiles and notifyMissedObject.
func (g *group) handleFileSync(*http.Request, struct{}) (none struct{}, err error) {
	g.OnReconnect()
	return none, nil
}

// probeMembers asks members whether they are running and not about to stop, and returns who has said so. A heartbeat cannot tell: the
// last one of a node that has stopped counts for livenessTimeout.
func (g *group) probeMembers(ids []uint64) (present func(id uint64) bool) {
	ctx, cancel := context.WithTimeout(g.ctx, livenessTimeout)
	defer cancel()
	var asking sync.WaitGroup
	answered := make([]bool, len(ids))
	for i, id := range ids {
		if p := g.peer(id); p != nil && p.alive() {
			asking.Go(func() { answered[i] = g.transport.call(ctx, p.address(), probePath, struct{}{}, &struct{}{}) == nil }) // It ends with ctx.
		} else if id == g.identity.ID {
			answered[i] = g.stays()
		}
	}
	asking.Wait()
	return func(id uint64) bool { i := slices.Index(ids, id); return i >= 0 && answered[i] }
}

const probePath = "/present"

func (g *group) stays() bool { return !g.leaving.Load() && !g.failed.Load() }

// handleProbe is the other side of probeMembers.
func (g *group) handleProbe(*http.Request, struct{}) (none struct{}, err error) {
	if !g.stays() {
		return none, entity.ErrServerStopping
	}
	return none, nil
}
