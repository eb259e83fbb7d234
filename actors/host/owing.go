package host

import (
	"time"

	"kith/actors/entity"
)

// A request is paid for when it is made, but the tells that follow from it may take far longer. So nobody can add
// to them while many of theirs are waiting: whatever a feature does, its work cannot be queued faster than it is done.

// An backlog counts the undelivered tells of one caller, in memory and in the store.
type backlog struct {
	tells         int
	continuations int // those of an entity to itself, each of which may be followed by any number more
}

const (
	// maxBacklogTells is 8,192: about a second of work, and eight times what a Step can send by default.
	maxBacklogTells = 8 << 10
	// maxBacklogContinuations is 64. The walks of one entity take turns, so each slows the others, such as that of an erasure.
	maxBacklogContinuations = 64
)

func (w backlog) overLimit() bool {
	return w.tells >= maxBacklogTells || w.continuations >= maxBacklogContinuations
}

// countBacklog counts a tell that has come (1) or gone (-1). o.mu is held.
func (o *outbox) countBacklog(t *entity.Tell, n int) {
	if t.Call.To.IsExternal() || t.Unknown {
		return
	}
	if o.sent[t.From] += n; o.sent[t.From] == 0 {
		delete(o.sent, t.From)
	}
	if t.Call.Caller.Number == 0 {
		return
	}
	by := t.Call.Caller.Ref()
	was := o.backlogs[by]
	is := backlog{was.tells + n, was.continuations}
	if t.From == t.Call.To {
		is.continuations += n
	}
	if o.backlogs[by] = is; is.tells == 0 {
		delete(o.backlogs, by)
	}
	if was.overLimit() != is.overLimit() {
		o.overLimit.Add(int64(n))
	}
}

// backlogged is entity.Env.Backlogged. Urgent methods pass, so that a stolen device cannot prevent its own signing out.
func (o *outbox) backlogged(c *entity.Call) bool {
	if o.overLimit.Load() == 0 || c.Method.Urgent || c.Method.Internal {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.backlogs[c.Caller.Ref()].overLimit()
}

// Work that goes on by timers may be nobody's. So timers that yield keep pace with the tells of their entity.
const (
	// maxYielding is how many of one entity run in a tick, the oldest first. 4: each may send a page of tells.
	maxYielding = 4
	// yieldFrom is the number of undelivered tells of an entity from which none runs. 100: about one such page.
	yieldFrom = 100
	// maxYield is after how long the oldest runs all the same. Otherwise whoever keeps the entity busy could stop it.
	maxYield = 10 * time.Second
)

// defersTimer reports whether a timer that is due has to stay in the store. passed counts those of this tick that yield.
func (o *outbox) defersTimer(d *entity.DueTimer, passed map[entity.Ref]int) bool {
	if m := o.core.Registry.ByName(d.Method()); m == nil || !m.Yields {
		return false
	}
	if passed[d.Ref]++; passed[d.Ref] == 1 && o.core.Now().Sub(time.UnixMilli(d.At)) >= maxYield {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return passed[d.Ref] > maxYielding || o.sent[d.Ref] >= yieldFrom
}
