package host

import (
	"math/bits"

	"kith.example/actors/entity"
)

// commitItem is an outcome in the commit queue.
type commitItem struct {
	activation *Activation // nil for writes made outside a Step
	job        *Job
	out        entity.Outcome
	at         int64 // the time that the Step saw; Unix milliseconds
	bytes      int   // size of out.Writes

	rowsRead, bytesRead int // from the store

	deletesTenants bool         // the writes come from the tenantDeleter
	copiesTenants  bool         // the writes update this set's copy of entity.TenantRegistry
	removedTell    *entity.Tell // the writes remove this tell from the outbox
	after          func()       // called when the outcome has been released; may be nil
}

// A Group is a batch of outcomes that are committed together. It must not be used after Release.
type Group struct {
	items    []commitItem
	writes   []entity.Write
	bytes    int
	revision uint64 // commit number; 0 if the group has no writes
	shared   bool   // committed through the replicated log
}

// maxGroupBytes limits a group's size, because a commit holds three copies of its rows in memory.
const maxGroupBytes = 16 << 20

// bytesOf returns the total size of the keys and values in writes.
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

// maxKept and maxKeptGroup limit the capacity of reused shard queues and groups (about 8 MB), so that
// memory is freed after a burst.
const (
	maxKept      = 1024
	maxKeptGroup = 16 << 10
)

// Take returns the next group, in the order of the Steps within each shard, or nil if the
// queues are empty. Only one goroutine may call Take and Sync. It never waits for a group to fill: a delay of
// 2 ms saves nothing at peak load, triples the latency, and slows every chain of tells.
func (c *Core) Take() *Group {
	dirty := c.dirty.Swap(0)
	if dirty == 0 {
		return nil
	}
	dirty |= c.deferred.Swap(0)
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
		s.queue = s.queue[:left]
		if left == 0 && cap(s.queue) > maxKept {
			s.queue = nil
		}
		s.mu.Unlock()
		if taken > 0 && g.bytes >= maxGroupBytes {
			c.firstShard = shardOf + 1 // Otherwise a busy shard could fill every group.
		}
		if left > 0 {
			c.dirty.Or(1 << shardOf) // Leave the rest for the next group.
		}
	}
	if len(g.items) == 0 {
		return nil // An earlier Take drained the shard before it was marked dirty.
	}
	return g
}

// Sync assigns a revision to a group and makes it durable. A group without writes needs no fsync, because
// all earlier groups are already durable. In a cluster, its replies still go through the replicated log.
func (c *Core) Sync(g *Group) error {
	c.rejectDeleted(g)
	revision := c.revision + 1
	for i := range g.items {
		out := &g.items[i].out
		if id, ok := g.items[i].writtenEntity(); ok {
			c.lastWrites.record(id, revision)
			c.lastWrites.recordDialogs(out.Writes, revision)
		}
		for j := range out.Writes {
			out.Writes[j].SetRevision(revision)
		}
		for _, e := range out.Events {
			e.Revision = revision
			c.consumers.record(e)
		}
		g.writes = append(g.writes, out.Writes...)
		for _, call := range out.Revocations {
			g.writes = entity.AppendRevocation(g.writes, call)
		}
	}
	row, journaled := c.consumers.journal.Row(revision)
	if len(g.writes) > 0 {
		c.revision, g.revision = revision, revision
		if journaled {
			g.writes = append(g.writes, row)
		}
		g.writes = append(g.writes, entity.RevisionRow(revision, c.commitMeta()))
		c.metrics.groups.Observe(float64(len(g.items)))
	}
	g.shared = c.replicatedLog != nil
	switch {
	case g.shared:
		return c.replicate(g, journaled)
	case len(g.writes) == 0:
		return nil
	case journaled:
		c.journaled.Store(revision)
	}
	err := c.Storage.Commit(g.writes)
	if err == nil {
		c.AfterApply(revision)
	}
	return err
}

// commit durably stores writes outside of any group.
func (c *Core) commit(writes []entity.Write) error {
	if c.replicatedLog != nil {
		return c.replicatedLog.Append(writes, &CommitResults{})
	}
	return c.Storage.Commit(writes)
}

// writtenEntity returns the number of the entity whose rows the item changes, if any.
func (it *commitItem) writtenEntity() (id uint64, ok bool) {
	if it.activation == nil {
		return entity.TenantRegistry.ID, it.copiesTenants
	}
	return it.activation.Ref().ID, len(it.out.Writes) > 0
}

// result converts the outcome to the caller's Result.
func (it *commitItem) result() entity.Result {
	return entity.Result{
		Reply: it.out.Reply, Err: it.out.Err, Rows: it.rowsRead + len(it.out.Writes), Bytes: it.bytesRead + it.bytes,
		Written: it.bytes, Effects: it.effects(), Took: it.job.took,
	}
}

// effects counts the tells and events whose fan-out the caller pays for. Imported events reach no client.
func (it *commitItem) effects() int {
	n := len(it.out.Tells)
	for _, e := range it.out.Events {
		if !e.Imported {
			n++
		}
	}
	return n
}

// Release sends out the replies, tells and events of a durable group, in the order of the
// Steps. One goroutine releases all groups, in the order in which they were taken. In a
// cluster, replies and events are in the log, from which each node publishes them.
func (c *Core) Release(g *Group) {
	var signals []*entity.Event
	now := c.Clock.Elapsed()
	for i := range g.items {
		it := &g.items[i]
		if it.activation != nil {
			it.activation.durable.Store(it.out.Version)
		}
		c.finishTimeline(it.job)
		if it.job != nil && it.job.done != nil && !g.shared {
			c.result(it.job.done, it.result())
		}
		// Queue tells before publishing events. A user who connects in between misses the events, so
		// InitialPositions must be able to wait for the tells.
		c.outbox.released(it)
		if g.shared {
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
			c.admission.observe(now - it.job.postedAt)
			it.job.releaseSlot()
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
