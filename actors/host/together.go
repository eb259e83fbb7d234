package host

import (
	"slices"
	"sync"
	"time"

	"kith/actors/entity"
)

// This file has what followers with From or Together need (see entity.Consumer).

// againAfter is the pause after which a follower with Together gets an event again that has failed. It fails
// only while the server is overloaded or stops.
const againAfter = time.Second

// beginIn notes that the event with which the follower begins has happened in a tenant. The commit of
// that event stores it, so no later event is missed.
func (f *following) beginIn(t entity.Tenant) {
	old := *f.begun.Load()
	if at, known := slices.BinarySearch(old, uint32(t)); !known {
		f.begun.Store(new(slices.Insert(slices.Clone(old), at, uint32(t))))
	}
}

func (f *following) hasBegun(t entity.Tenant) bool {
	_, known := slices.BinarySearch(*f.begun.Load(), uint32(t))
	return known || f.StartEvent == nil
}

// withBegun adds to how far the follower has come in which tenants it has begun.
func (f *following) withBegun(come *entity.Progress) *entity.Progress {
	if begun := *f.begun.Load(); len(begun) > 0 {
		come = come.CloneVT()
		come.Begun = begun
	}
	return come
}

// beginBeside handles an event that waits in no line. One that makes the follower panic is dropped, because it would keep
// the journal for ever.
func (f *following) beginBeside(e entity.JournalEntry, p *page) {
	var once sync.Once
	f.handle(e, func(err error, panicked bool) {
		once.Do(func() {
			if err != nil && !panicked {
				f.core.Scheduler.After(againAfter, func() { f.beginBeside(e, p) })
				return
			}
			f.mu.Lock()
			defer f.mu.Unlock()
			f.done(lined{page: p})
			f.proceed()
		})
	})
}
