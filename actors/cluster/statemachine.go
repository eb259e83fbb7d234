package cluster

import (
	"fmt"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"kith.example/actors/cluster/raft"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/storage"
)

// stateMachine applies Raft entries to the store.
type stateMachine struct {
	db         *storage.DB
	id         uint64 // ID of this node
	router     uint64 // ID of this node's router
	membership atomic.Pointer[membership]
	signOuts   signOutLog
	applying   atomic.Uint64 // index of the last entry that a read can have seen
	// applied is called for each entry after its writes become visible and before the next entry is
	// applied.
	applied func(index uint64, e *entry)

	mu      sync.Mutex    // held while an entry is applied; guards replica
	replica *host.Replica // nil during startup, before any client can connect
}

// Apply implements raft.StateMachine.
func (m *stateMachine) Apply(from raft.Entry) (err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e, own := from.Local.(*entry)
	if !own {
		var registry *entity.Registry
		if m.replica != nil {
			registry = m.replica.Registry
		}
		if e, err = decodeEntry(from.Data, registry, m.router); err != nil {
			return fmt.Errorf("decode entry %d: %w", from.Index, err)
		}
	}
	if e.membership != nil && e.membership.isLeaving(m.id) {
		e.membership = e.membership.ofNewSet()
	}
	if m.replica != nil {
		if e.membership != nil {
			m.replica.UpdateOwnership(e.membership.Shards, true)
		}
		m.replica.BeforeApply(&e.results)
		m.signOuts.record(from.Index, &e.results)
	}
	writes := append(e.writes[:len(e.writes):len(e.writes)], appliedWrite(from.EntryID))
	if e.membership != nil {
		writes = append(writes, entity.ClusterRow(membershipRow, e.membership.text()))
		if err := m.db.RaiseContract(e.membership.Contract); err != nil {
			return err
		}
	}
	m.applying.Store(from.Index)
	if err := m.db.Apply(writes); err != nil {
		return err
	}
	if m.replica != nil {
		m.replica.AfterApply(e.results.Revision)
	}
	e.writes = nil
	if e.membership != nil {
		e.replaced = m.membership.Swap(e.membership)
	}
	m.applied(from.Index, e)
	return nil
}

// Sync implements raft.StateMachine.
func (m *stateMachine) Sync() error { return m.db.Sync() }

// Group implements raft.ForkingStateMachine.
func (m *stateMachine) Group() uint64 { return uint64(m.membership.Load().Shards.First) }

// Voters implements raft.ForkingStateMachine.
func (m *stateMachine) Voters() []uint64 { return m.membership.Load().ids(true) }

// publisher delivers applied entries and signals to sessions, in log order. It is not safe for
// concurrent use.
type publisher struct {
	deliver func(index uint64, e *entry) // called after the router has claimed the entry's results
	router  *router
	index   uint64       // index of the last published entry
	waiting []publishJob // by index, and then in arrival order
}

// publishJob is an entry to publish, or a function to run after an entry is published.
type publishJob struct {
	index uint64
	entry *entry
	do    func()
}

// maxPublishJobs limits the jobs waiting for entries that this node has not applied yet. At the limit,
// incoming signals are dropped.
const maxPublishJobs = 16 << 10

func (c *publisher) take(e publishJob) {
	if e.entry == nil {
		at := sort.Search(len(c.waiting), func(i int) bool { return c.waiting[i].index > e.index })
		c.waiting = slices.Insert(c.waiting, at, e)
	} else {
		c.router.claim(e.entry)
		c.deliver(e.index, e.entry)
		c.index = e.index
		c.router.seen.Store(e.index)
	}
	for ; len(c.waiting) > 0 && c.waiting[0].index <= c.index; c.waiting = c.waiting[1:] {
		c.waiting[0].do()
		c.waiting[0].do = nil
	}
}
