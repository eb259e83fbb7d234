package cluster

import (
	"fmt"
	"sync"
	"sync/atomic"

	"kith/actors/cluster/raft"
	"kith/actors/entity"
	"kith/actors/host"
	"kith/storage"
)

// stateMachine applies Raft entries to the store.
type stateMachine struct {
	db         *storage.DB
	router     uint64 // of this node
	membership atomic.Pointer[membership]
	signOuts   signOutLog
	// applied gets each entry when its rows can be read, before the next one is applied.
	applied func(index uint64, e *entry)

	mu      sync.Mutex    // held while an entry is applied; guards replica
	replica *host.Replica // nil until the tenants have their numbers: nobody is connected yet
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
	if m.replica != nil {
		m.replica.BeforeApply(&e.results)
		m.signOuts.record(from.Index, &e.results)
	}
	writes := append(e.writes[:len(e.writes):len(e.writes)], appliedWrite(from.EntryID))
	if e.membership != nil {
		writes = append(writes, entity.ClusterRow(membershipRow, e.membership.text()))
	}
	if err := m.db.Apply(writes); err != nil {
		return err
	}
	if e.writes = nil; e.membership != nil {
		m.membership.Store(e.membership)
	}
	m.applied(from.Index, e)
	return nil
}

// Sync implements raft.StateMachine.
func (m *stateMachine) Sync() error { return m.db.Sync() }

// publisher delivers applied entries and signals to sessions, in log order. It is not safe for
// concurrent use.
type publisher struct {
	replica *host.Replica
	router  *router
	index   uint64       // the last entry that it has passed on
	waiting []publishJob // in the order in which they came
}

// publishJob is an entry to publish, or a function to run after an entry is published.
type publishJob struct {
	index uint64
	entry *entry
	do    func()
}

// maxPublishJobs bounds what waits for an entry that this node does not have yet. Beyond it signals are dropped.
const maxPublishJobs = 16 << 10

func (c *publisher) take(e publishJob) {
	if e.entry == nil {
		c.waiting = append(c.waiting, e)
	} else {
		c.router.claim(e.entry)
		c.replica.Publish(&e.entry.results)
		c.index = e.index
		c.router.seen.Store(e.index)
	}
	for ; len(c.waiting) > 0 && c.waiting[0].index <= c.index; c.waiting = c.waiting[1:] {
		c.waiting[0].do()
		c.waiting[0].do = nil
	}
}
