package host

import (
	"slices"
	"sync"
	"time"

	"kith/actors/entity"
)

// This file has what followers with From or Together need (see entity.Consumer).

// concurrentRetryDelay is the pause after which a follower with Together gets an event again that has failed. It fails
// only while the server is overloaded or stops.
const concurrentRetryDelay = time.Second

// startTenant notes that the event with which the follower begins has happened in a tenant. The commit of
// that event stores it, so no later event is missed.
func (f *consumerRunner) startTenant(t entity.Tenant) {
	old := *f.startedTenants.Load()
	if at, known := slices.BinarySearch(old, uint32(t)); !known {
		f.startedTenants.Store(new(slices.Insert(slices.Clone(old), at, uint32(t))))
	}
}

func (f *consumerRunner) hasStarted(t entity.Tenant) bool {
	_, known := slices.BinarySearch(*f.startedTenants.Load(), uint32(t))
	return known || f.StartEvent == nil
}

// withStartedTenants adds to how far the follower has come in which tenants it has begun.
func (f *consumerRunner) withStartedTenants(come *entity.Progress) *entity.Progress {
	if begun := *f.startedTenants.Load(); len(begun) > 0 {
		come = come.CloneVT()
		come.Begun = begun
	}
	return come
}

// beginConcurrent handles an event that waits in no line. One that makes the follower panic is dropped, because it would keep
// the journal for ever.
func (f *consumerRunner) beginConcurrent(e entity.JournalEntry, p *journalPage) {
	var once sync.Once
	f.handle(e, func(err error, panicked bool) {
		once.Do(func() {
			if err != nil && !panicked {
				f.core.Scheduler.After(concurrentRetryDelay, func() { f.beginConcurrent(e, p) })
				return
			}
			f.mu.Lock()
			defer f.mu.Unlock()
			f.done(queuedEvent{page: p})
			f.advance()
		})
	})
}
