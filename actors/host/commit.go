package host

import (
	"math/bits"

	"kith/actors/entity"
)

// commitItem is an outcome in the commit queue.
type commitItem struct {
	activation *Activation // nil: writes that belong to no Step
	job        *Job
	out        entity.Outcome
	at         int64 // the time that the Step saw; Unix milliseconds
	bytes      int   // of the rows in out

	rowsRead, bytesRead int // from the store

	removedTell *entity.Tell // the writes remove this tell from the outbox
	after       func()       // called when the outcome has been released; may be nil
}

// A Group is a number of outcomes that become durable together. It may not be used after
// Release.
type Group struct {
	items    []commitItem
	writes   []entity.Write
	bytes    int
	revision uint64 // of its commit; 0: it wrote nothing
	shared   bool   // it went to the log of a cluster
}

// maxGroupBytes bounds a group, because its rows are in memory three times while it is
// committed.
const maxGroupBytes = 16 << 20

// bytesOf is the size of rows.
func bytesOf(writes []entity.Write) (n int) {
	for i := range writes {
		n += len(writes[i].Key) + len(writes[i].Val) + len(writes[i].End)
	}
	return n
}

// add adds outcomes to the group until it is full, and returns how many.
func (g *Group) add(queue []commitItem) int {
	for i := range queue {
		if g.bytes >= maxGroupBytes {
			return i
		}
		g.items = append(g.items, queue[i])
		g.bytes += queue[i].bytes
	}
	return len(queue)
}

// maxKept and maxKeptGroup are the capacities up to which the queue of a shard and a group
// are reused, about 8 MB. Larger ones are freed after a burst.
const (
	maxKept      = 1024
	maxKeptGroup = 16 << 10
)

// Take returns the next group, in the order of the Steps within each shard, or nil if the
// queues are empty. Only one goroutine may call Take and Sync.
func (c *Core) Take() *Group {
	dirty := c.dirty.Swap(0)
	if dirty == 0 {
		return nil
	}
	g, ok := c.groups.Get().(*Group)
	if !ok {
		g = &Group{}
	}
	first := c.firstShard
	for dirty = bits.RotateLeft64(dirty, -first); dirty != 0; dirty &= dirty - 1 {
		shardOf := (first + bits.TrailingZeros64(dirty)) % 64
		s := &c.shards[shardOf]
		s.mu.Lock()
		taken := g.add(s.queue)
		left := copy(s.queue, s.queue[taken:])
		clear(s.queue[left:])
		if s.queue = s.queue[:left]; left == 0 && cap(s.queue) > maxKept {
			s.queue = nil
		}
		s.mu.Unlock()
		if taken > 0 && g.bytes >= maxGroupBytes {
			c.firstShard = shardOf + 1 // Otherwise a busy shard could fill every group.
		}
		if left > 0 {
			c.dirty.Or(1 << shardOf) // For the next group.
		}
	}
	if len(g.items) == 0 {
		return nil // An earlier Take has got them, before their shard was marked.
	}
	return g
}

// Sync assigns a revision to a group and makes it durable. A group without writes needs no fsync, because
// everything before it is durable already. In a cluster its answers still go through the log.
func (c *Core) Sync(g *Group) error {
	revision := c.revision + 1
	for i := range g.items {
		out := &g.items[i].out
		if g.items[i].activation != nil && len(out.Writes) > 0 {
			c.lastWrites.record(g.items[i].activation.Ref().ID, revision)
		}
		for j := range out.Writes {
			out.Writes[j].SetRevision(revision)
		}
		for _, e := range out.Events {
			e.Revision = revision
			c.consumers.record(e)
		}
		g.writes = append(g.writes, out.Writes...)
	}
	row, journaled := c.consumers.journal.Row(revision)
	if len(g.writes) > 0 {
		if c.revision, g.revision = revision, revision; journaled {
			g.writes = append(g.writes, row)
		}
		g.writes = append(g.writes, entity.RevisionRow(revision, c.commitMeta()))
		c.metrics.groups.Observe(float64(len(g.items)))
	}
	switch g.shared = c.replicatedLog != nil; {
	case g.shared:
		return c.replicate(g, journaled)
	case len(g.writes) == 0:
		return nil
	case journaled:
		c.journaled.Store(revision)
	}
	return c.Storage.Commit(g.writes)
}

// commit makes writes durable that belong to no group.
func (c *Core) commit(writes []entity.Write) error {
	if c.replicatedLog != nil {
		return c.replicatedLog.Append(writes, &CommitResults{})
	}
	return c.Storage.Commit(writes)
}

// result returns what the caller of an outcome gets.
func (it *commitItem) result() entity.Result {
	return entity.Result{
		Reply: it.out.Reply, Err: it.out.Err, Rows: it.rowsRead + len(it.out.Writes), Bytes: it.bytesRead + it.bytes,
		Written: it.bytes, Effects: len(it.out.Events) + len(it.out.Tells), Took: it.job.took,
	}
}

// Release sends out the replies, tells and events of a durable group, in the order of the
// Steps. One goroutine releases all groups, in the order in which they were taken. In a
// cluster, replies and events are in the log, from which each node publishes them.
func (c *Core) Release(g *Group) {
	var signals []*entity.Event
	for i := range g.items {
		it := &g.items[i]
		if it.activation != nil {
			it.activation.durable.Store(it.out.Version)
		}
		if it.job != nil && it.job.done != nil && !g.shared {
			c.result(it.job.done, it.result())
		}
		// Tells come before events: a user who connects in between misses the events, and
		// Welcome waits for their tells.
		if c.outbox.released(it); g.shared {
			signals = append(signals, it.out.Signals...)
		} else {
			c.publishAll(it.out.Events)
			c.publishAll(it.out.Signals)
		}
		c.timers.released(it)
		for _, s := range it.out.Swept {
			c.metrics.swept.WithLabelValues(s.Class).Add(float64(s.Count))
		}
		if it.after != nil {
			it.after()
		}
		c.bytes.Add(-int64(it.bytes))
		if it.activation != nil {
			c.unreleased.Add(-1)
		}
	}
	if !g.shared {
		c.finishCommit(g.revision)
	} else if signals != nil {
		c.replicatedLog.Signal(signals)
	}
	if g.revision != 0 {
		c.consumers.released(g.revision)
	}
	c.evict()
	if cap(g.items) <= maxKeptGroup {
		clear(g.items)
		clear(g.writes)
		*g = Group{items: g.items[:0], writes: g.writes[:0]}
		c.groups.Put(g)
	}
}
