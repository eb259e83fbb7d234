package cluster

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// A global snapshot is a snapshot of every replica set at the same instant. It takes two rounds:
//
//  1. Each leader pauses its proposals, and takes a snapshot of its store.
//  2. Each leader confirms that its set has committed nothing since the snapshot, and resumes.
//
// All snapshots were therefore current between the two rounds. The confirmation uses Raft's read index, so the
// result depends neither on clocks nor on the pause, which only lets it succeed under load.
//
// This file has the leader's side. global_snapshot_view.go has the reader's side.

const (
	// maxSnapshotPause limits how long one attempt delays a set's commits.
	maxSnapshotPause = 250 * time.Millisecond
	// snapshotLease is how long a snapshot outlives its reader's last request. An open snapshot blocks purges.
	snapshotLease = time.Minute
)

// snapshotRPCs holds the remote calls from the reader of a global snapshot.
type snapshotRPCs struct {
	begin   func(id uint64) ([]snapshotPart, error)
	confirm func(ctx context.Context, node string, id uint64) (unchanged bool, err error)
	read    func(ctx context.Context, node string, q snapshotRead) (*clusterpb.ReadResult, error)
	release func(ctx context.Context, node string, id uint64) (struct{}, error)
}

// snapshotPart locates one set's snapshot.
type snapshotPart struct {
	Node   string
	Shards entity.ShardRange
	Index  uint64 // of the snapshot's last log entry
}

// snapshotRead requests a page of a snapshot, and renews its lease.
type snapshotRead struct {
	ID   uint64
	Page *clusterpb.ReadRows
}

// leasedSnapshot is this node's part of a global snapshot.
type leasedSnapshot struct {
	resume func()      // ends the pause; idempotent
	expiry *time.Timer // closes the snapshot
	end    func()      // closes the snapshot early, without blocking

	mu   sync.Mutex      // held while rows is in use
	rows entity.Snapshot // nil once closed
}

func (c *snapshotRPCs) register(n *Node) {
	c.begin = AtEachLeader(n, beginSnapshotMethod, func(_ *host.Host, id uint64) (snapshotPart, error) { return n.group.Load().beginSnapshot(id) })
	c.confirm = AtNode(n, confirmSnapshotMethod, func(id uint64) (bool, error) { return withLease(n, id, n.confirmSnapshot) })
	c.read = AtNode(n, readSnapshotMethod, func(q snapshotRead) (*clusterpb.ReadResult, error) {
		return withLease(n, q.ID, func(s *leasedSnapshot) (*clusterpb.ReadResult, error) { return replica.ReadPage(s.rows, q.Page), nil })
	})
	c.release = AtNode(n, releaseSnapshotMethod, func(id uint64) (struct{}, error) {
		return withLease(n, id, func(s *leasedSnapshot) (struct{}, error) {
			s.end()
			return struct{}{}, nil
		})
	})
}

// beginSnapshot pauses proposals, and leases a snapshot under the given ID.
func (g *group) beginSnapshot(id uint64) (snapshotPart, error) {
	g.proposing.Lock()
	resume := sync.OnceFunc(g.proposing.Unlock)
	time.AfterFunc(maxSnapshotPause, resume)
	if !g.Enter() {
		return snapshotPart{}, entity.ErrServerStopping
	}
	ctx, end := context.WithCancel(g.Ctx)
	s := &leasedSnapshot{resume: resume, expiry: time.AfterFunc(snapshotLease, end), end: end, rows: g.DB.Snapshot()}
	r, applied, err := membership.Read(s.rows, g.identity.Cluster)
	g.leases.Store(id, s)
	context.AfterFunc(ctx, func() {
		defer g.Exit()
		g.leases.CompareAndDelete(id, s)
		s.close()
	})
	if err == nil && r.Split != nil {
		err = errSplitInProgress
	}
	if err != nil {
		end()
		return snapshotPart{}, err
	}
	return snapshotPart{g.Name(), r.Shards, applied.Index}, nil
}

func (s *leasedSnapshot) close() {
	s.resume()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.expiry.Stop()
	_ = s.rows.Close() // A view that was only read has no error.
	s.rows = nil
}

// withLease renews the lease of a snapshot, and calls do while the snapshot is open.
func withLease[T any](n *Node, id uint64, do func(*leasedSnapshot) (T, error)) (none T, err error) {
	if found, ok := n.leases.Load(id); ok {
		s := found.(*leasedSnapshot)
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.rows != nil {
			s.expiry.Reset(snapshotLease)
			return do(s)
		}
	}
	return none, errors.New("the snapshot has expired, or its node has restarted")
}

// confirmSnapshot reports whether the snapshot still has the set's last log entry, and ends the pause.
func (n *Node) confirmSnapshot(s *leasedSnapshot) (unchanged bool, err error) {
	defer s.resume()
	if err := n.CatchUp(); err != nil {
		return false, err
	}
	then, thenErr := entity.ReadClusterRow(s.rows, membership.AppliedRow)
	now, err := entity.ReadClusterRow(n.DB, membership.AppliedRow)
	return bytes.Equal(then, now), errors.Join(thenErr, err)
}
