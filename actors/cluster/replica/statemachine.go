package replica

import (
	"fmt"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/storage"
)

// StateMachine applies Raft entries to the store.
type StateMachine struct {
	DB         *storage.DB
	ID         uint64 // ID of this node
	RouterID   uint64 // ID of this node's router
	Membership atomic.Pointer[membership.State]
	SignOuts   signOutLog
	Applying   atomic.Uint64 // index of the last entry that a read can have seen
	// OnApplied is called for each entry after its writes become visible and before the next entry is
	// applied.
	OnApplied func(index uint64, e *Entry)

	Mu      sync.Mutex    // held while an entry is applied; guards replica
	Replica *host.Replica // nil during startup, before any client can connect
}

// Apply implements raft.StateMachine.
func (m *StateMachine) Apply(from raft.Entry) (err error) {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	e, own := from.Local.(*Entry)
	if !own {
		var registry *entity.Registry
		if m.Replica != nil {
			registry = m.Replica.Registry
		}
		if e, err = DecodeEntry(from.Data, registry, m.RouterID); err != nil {
			return fmt.Errorf("decode entry %d: %w", from.Index, err)
		}
	}
	if e.Membership != nil && e.Membership.IsLeaving(m.ID) {
		e.Membership = e.Membership.OfNewSet()
	}
	if m.Replica != nil {
		if e.Membership != nil {
			m.Replica.UpdateOwnership(e.Membership.Shards, true)
		}
		m.Replica.BeforeApply(e.Writes, &e.Results)
		m.SignOuts.record(from.Index, &e.Results)
	}
	writes := append(e.Writes[:len(e.Writes):len(e.Writes)], membership.AppliedWrite(from.EntryID))
	if e.Membership != nil {
		writes = append(writes, entity.ClusterRow(membership.StateRow, e.Membership.Text()))
		if err := m.DB.RaiseContract(e.Membership.Contract); err != nil {
			return err
		}
	}
	m.Applying.Store(from.Index)
	if err := m.DB.Apply(writes); err != nil {
		return err
	}
	if m.Replica != nil {
		m.Replica.AfterApply(e.Results.Revision)
	}
	e.Writes = nil
	if e.Membership != nil {
		e.Replaced = m.Membership.Swap(e.Membership)
	}
	m.OnApplied(from.Index, e)
	return nil
}

// Sync implements raft.StateMachine.
func (m *StateMachine) Sync() error { return m.DB.Sync() }

// Group implements raft.ForkingStateMachine.
func (m *StateMachine) Group() uint64 { return uint64(m.Membership.Load().Shards.First) }

// Voters implements raft.ForkingStateMachine.
func (m *StateMachine) Voters() []uint64 { return m.Membership.Load().IDs(true) }

// Publisher delivers applied entries and signals to sessions, in log order. It is not safe for
// concurrent use.
type Publisher struct {
	Deliver func(index uint64, e *Entry) // called after the router has claimed the entry's results
	Router  *Router
	Index   uint64       // index of the last published entry
	waiting []PublishJob // by index, and then in arrival order
}

// PublishJob is an entry to publish, or a function to run after an entry is published.
type PublishJob struct {
	Index uint64
	Entry *Entry
	Do    func()
}

// MaxPublishJobs limits the jobs waiting for entries that this node has not applied yet. At the limit,
// incoming signals are dropped.
const MaxPublishJobs = 16 << 10

// Take publishes an entry or queues a function, and then runs the functions that are due.
func (c *Publisher) Take(e PublishJob) {
	if e.Entry == nil {
		at := sort.Search(len(c.waiting), func(i int) bool { return c.waiting[i].Index > e.Index })
		c.waiting = slices.Insert(c.waiting, at, e)
	} else {
		c.Router.claim(e.Entry)
		c.Deliver(e.Index, e.Entry)
		c.Index = e.Index
		c.Router.Seen.Store(e.Index)
	}
	for ; len(c.waiting) > 0 && c.waiting[0].Index <= c.Index; c.waiting = c.waiting[1:] {
		c.waiting[0].Do()
		c.waiting[0].Do = nil
	}
}

// WaitingJobs returns the number of jobs that wait for an entry.
func (c *Publisher) WaitingJobs() int { return len(c.waiting) }
