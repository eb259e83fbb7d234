package cluster

import (
	"context"
	"slices"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/peers"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/transport"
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
	if !slices.Equal(stocked.IDs(true), t.machine.Membership.Load().IDs(true)) {
		return none, errVotersChanged
	}
	next := t.machine.Membership.Load().Without(m.ID)
	if next.QuorumMargin(t.peers.Probe(next.IDs(true))) < 0 {
		return none, errQuorumAtRisk.With(name)
	}
	if m.ID != t.identity.ID {
		t.Log.Info("removing node", "node", name)
		return none, t.change(m.ID, raft.Removed, next)
	}
	if err := t.stepDown(t.transferLeadership); err != nil {
		return none, err
	}
	return none, transport.ErrNoLeader // Makes the caller retry on the new leader.
}

// fileSync is a request that the voters fetch all files up to a log entry.
type fileSync struct {
	of    *membership.State
	entry uint64
}

// fileSyncTimeout is how long a removal waits for a file sync. The sync continues after a timeout, so a
// retry does not start over.
const fileSyncTimeout = 20 * time.Second

// drainFiles waits until a quorum of the remaining voters has every file, and returns the membership that
// it checked. A file is only guaranteed to be on a quorum, so without this step two removals could lose
// every copy.
func (t *term) drainFiles(name string) (*membership.State, error) {
	now := t.machine.Membership.Load()
	m := now.ByName(name)
	present := t.peers.Probe(now.IDs(true))
	if m == nil || m.ID == t.identity.ID || !present(m.ID) || now.Without(m.ID).QuorumMargin(present) < 0 {
		return now, nil // The node is down, or will not be removed in this term.
	}
	s := t.fileSync.Load()
	first := s == nil || s.of != now
	if first {
		s = &fileSync{now, t.member.Status().Applied.Index}
		t.fileSync.Store(s)
	}
	has := func(id uint64) bool {
		p := t.heartbeatOf(id)
		return p != nil && p.FilesAt >= s.entry && p.HasFiles
	}
	// Do not restart a sync that is running or complete, because it may take longer than one removal
	// attempt.
	needsLook := func(id uint64) bool {
		p := t.heartbeatOf(id)
		return first || p != nil && p.HasFiles && !has(id)
	}
	if needsLook(t.identity.ID) {
		t.OnReconnect()
	}
	_ = t.peers.OnQuorum(func(p *peers.Peer) error { // Peers report the result in their heartbeats.
		if !needsLook(p.ID) {
			return nil
		}
		return t.peers.RequestFileSync(p)
	})
	for end := time.Now().Add(fileSyncTimeout); now.Without(m.ID).QuorumMargin(has) < 0; {
		if !transport.Sleep(t.ctx, gossip.HeartbeatInterval) {
			return nil, transport.ErrNoLeader
		}
		if time.Now().After(end) {
			return nil, errFilesNotReplicated.With(name)
		}
	}
	return now, nil
}

// SyncFiles implements clusterpb.ClusterServer.
func (s service) SyncFiles(context.Context, *clusterpb.Empty) (*clusterpb.Empty, error) {
	s.OnReconnect()
	return &clusterpb.Empty{}, nil
}

func (g *group) stays() bool { return !g.leaving.Load() && !g.failed.Load() }

// Probe implements clusterpb.ClusterServer.
func (s service) Probe(context.Context, *clusterpb.Empty) (*clusterpb.ProbeResponse, error) {
	last := s.entries.Last()
	return &clusterpb.ProbeResponse{Leader: s.member.Status().Leader, LastIndex: last.Index, LastTerm: last.Term, Stopping: !s.stays()}, nil
}
