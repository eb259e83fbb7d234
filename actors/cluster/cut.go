package cluster

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"time"

	"kith/actors/entity"
	"kith/actors/host"
)

// A cut is a snapshot of every replica set at the same instant. It takes two rounds:
//
//  1. Each leader pauses its proposals, and takes a snapshot of its store.
//  2. Each leader confirms that its set has committed nothing since the snapshot, and resumes.
//
// All snapshots were therefore current between the two rounds. The confirmation uses Raft's read index, so a
// cut depends neither on clocks nor on the pause, which only lets it succeed under load.
//
// This file has the leader's side. cut_view.go has the reader's side.

const (
	// maxCutPause limits how long one attempt delays a set's commits.
	maxCutPause = 250 * time.Millisecond
	// cutLease is how long a snapshot outlives its reader's last request. An open snapshot blocks purges.
	cutLease = time.Minute
)

// cutRPCs holds the remote calls from the reader of a cut.
type cutRPCs struct {
	begin   func(id uint64) ([]cutPart, error)
	confirm func(ctx context.Context, node string, id uint64) (unchanged bool, err error)
	read    func(ctx context.Context, node string, q cutRead) (cutPage, error)
	release func(ctx context.Context, node string, id uint64) (struct{}, error)
}

// cutPart locates one set's snapshot.
type cutPart struct {
	Node   string
	Shards entity.ShardRange
}

// cutRead requests up to Limit rows of a snapshot, and renews its lease.
type cutRead struct {
	ID           uint64
	Lower, Upper []byte
	Reverse      bool
	Limit        int
}

type cutPage struct {
	Keys, Values [][]byte
	More         bool
}

// leasedSnapshot is this node's part of a cut.
type leasedSnapshot struct {
	resume func()      // ends the pause; idempotent
	expiry *time.Timer // closes the snapshot
	end    func()      // closes the snapshot early, without blocking

	mu   sync.Mutex      // held while rows is in use
	rows entity.Snapshot // nil once closed
}

func (c *cutRPCs) register(n *Node) {
	c.begin = AtEachLeader(n, "cut_begin", func(_ *host.Host, id uint64) (cutPart, error) { return n.group.Load().beginCut(id) })
	c.confirm = AtNode(n, "cut_confirm", func(id uint64) (bool, error) { return withLease(n, id, n.confirmCut) })
	c.read = AtNode(n, "cut_read", func(q cutRead) (cutPage, error) { return withLease(n, q.ID, q.page) })
	c.release = AtNode(n, "cut_release", func(id uint64) (struct{}, error) {
		return withLease(n, id, func(s *leasedSnapshot) (struct{}, error) { s.end(); return struct{}{}, nil })
	})
}

// beginCut pauses proposals, and leases a snapshot under the given ID.
func (g *group) beginCut(id uint64) (cutPart, error) {
	g.proposing.Lock()
	resume := sync.OnceFunc(g.proposing.Unlock)
	time.AfterFunc(maxCutPause, resume)
	if !g.enter() {
		return cutPart{}, entity.ErrServerStopping
	}
	ctx, end := context.WithCancel(g.ctx)
	s := &leasedSnapshot{resume: resume, expiry: time.AfterFunc(cutLease, end), end: end, rows: g.DB.Snapshot()}
	r, _, err := readMembership(s.rows, g.identity.Cluster)
	g.leases.Store(id, s)
	context.AfterFunc(ctx, func() {
		defer g.running.Done()
		g.leases.CompareAndDelete(id, s)
		s.close()
	})
	if err == nil && r.Split != nil {
		err = errSplitInProgress
	}
	if err != nil {
		end()
		return cutPart{}, err
	}
	return cutPart{g.Name(), r.Shards}, nil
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
			s.expiry.Reset(cutLease)
			return do(s)
		}
	}
	return none, errors.New("the snapshot has expired, or its node has restarted")
}

// confirmCut reports whether the snapshot still has the set's last log entry, and ends the pause.
func (n *Node) confirmCut(s *leasedSnapshot) (unchanged bool, err error) {
	defer s.resume()
	if err := n.CatchUp(); err != nil {
		return false, err
	}
	then, thenErr := entity.ReadClusterRow(s.rows, appliedRow)
	now, err := entity.ReadClusterRow(n.DB, appliedRow)
	return bytes.Equal(then, now), errors.Join(thenErr, err)
}

func (q cutRead) page(s *leasedSnapshot) (p cutPage, err error) {
	size := 0
	err = s.rows.Scan(q.Lower, q.Upper, q.Reverse, func(key, val []byte) bool {
		if p.More = len(p.Keys) >= q.Limit || size >= maxPageBytes; !p.More {
			p.Keys, p.Values = append(p.Keys, bytes.Clone(key)), append(p.Values, append([]byte{}, val...))
			size += len(key) + len(val)
		}
		return !p.More
	})
	return p, err
}
