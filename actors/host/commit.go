package host

import (
	"math/bits"

	"kith/actors/entity"
)

// An item is an outcome in the commit queue.
type item struct {
	box   *Activation // nil: writes that belong to no Step
	job   *Job
	out   entity.Outcome
	at    int64 // the time that the Step saw; Unix milliseconds
	bytes int   // of the rows in out

	rowsRead, bytesRead int // from the store

	gone  *entity.Tell // the writes remove this tell from the outbox
	after func()       // called when the outcome has been released; may be nil
}

// A Group is a number of outcomes that become durable together. It may not be used after
// Release.
type Group struct {
	items  []item
	writes []entity.Write
	bytes  int
	stamp  uint64 // of its commit; 0: it wrote nothing
	shared bool   // it went to the log of a cluster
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
func (g *Group) add(queue []item) int {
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

// Sync stamps a group and makes it durable. A group without writes needs no fsync, because
// everything before it is durable already. In a cluster its answers still go through the log.
func (c *Core) Sync(g *Group) error {
	stamp := c.stamp + 1
	for i := range g.items {
		out := &g.items[i].out
		if g.items[i].box != nil && len(out.Writes) > 0 {
			c.written.note(g.items[i].box.Ref().ID, stamp)
		}
		for j := range out.Writes {
			out.Writes[j].SetRevision(stamp)
		}
		for _, e := range out.Events {
			e.Revision = stamp
			c.followers.note(e)
		}
		g.writes = append(g.writes, out.Writes...)
	}
	row, journaled := c.followers.journal.Row(stamp)
	if len(g.writes) > 0 {
		if c.stamp, g.stamp = stamp, stamp; journaled {
			g.writes = append(g.writes, row)
		}
		g.writes = append(g.writes, entity.RevisionRow(stamp, c.moment()))
		c.metrics.groups.Observe(float64(len(g.items)))
	}
	switch g.shared = c.shared != nil; {
	case g.shared:
		return c.share(g, journaled)
	case len(g.writes) == 0:
		return nil
	case journaled:
		c.journaled.Store(stamp)
	}
	return c.Storage.Commit(g.writes)
}

// commit makes writes durable that belong to no group.
func (c *Core) commit(writes []entity.Write) error {
	if c.shared != nil {
		return c.shared.Append(writes, &CommitResults{})
	}
	return c.Storage.Commit(writes)
}

// result returns what the caller of an outcome gets.
func (it *item) result() entity.Result {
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
		if it.box != nil {
			it.box.durable.Store(it.out.Version)
		}
		if it.job != nil && it.job.done != nil && !g.shared {
			c.result(it.job.done, it.result())
		}
		// Tells come before events: a user who connects in between misses the events, and
		// Welcome waits for their tells.
		if c.outbox.released(it); g.shared {
			signals = append(signals, it.out.Signals...)
		} else {
			c.announce(it.out.Events)
			c.announce(it.out.Signals)
		}
		c.timers.released(it)
		for _, s := range it.out.Swept {
			c.metrics.swept.WithLabelValues(s.Class).Add(float64(s.Count))
		}
		if it.after != nil {
			it.after()
		}
		c.bytes.Add(-int64(it.bytes))
		if it.box != nil {
			c.unreleased.Add(-1)
		}
	}
	if !g.shared {
		c.announced(g.stamp)
	} else if signals != nil {
		c.shared.Signal(signals)
	}
	if g.stamp != 0 {
		c.followers.released(g.stamp)
	}
	c.shed()
	if cap(g.items) <= maxKeptGroup {
		clear(g.items)
		clear(g.writes)
		*g = Group{items: g.items[:0], writes: g.writes[:0]}
		c.groups.Put(g)
	}
}
