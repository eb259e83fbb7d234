package host

import (
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"kith/actors/entity"
)

// sweeper deletes what no timer of an entity deletes in time: dead letters, inbox rows, and data whose time has
// become shorter because the policy has changed. Entities set their timers by the policy of that
// moment, or none if the data was to stay. So all entities of the tenant are swept once. Only Tick
// uses it.
type sweeper struct {
	core    *Core
	tenants []entity.Tenant // whose entities are still to be swept
	shard   uint16          // the place in the first of them
	cursor  []byte
	running atomic.Int64                  // entities that are being swept
	since   atomic.Pointer[time.Duration] // when the first of the tenants was begun, by Clock.Elapsed; nil: there are none

	lastDeadLetterSweep time.Duration // when dead letters were last looked at, by Clock.Elapsed

	inboxScan entity.InboxScan
}

const (
	// sweptPerTick is how many entities are swept in a second. 64: a million in four hours, with
	// less than a hundredth of a core.
	sweptPerTick = 64
	// deadLetterSweepInterval is how often old dead letters are deleted, and maxSweptDeadLetters how many of a shard at
	// once.
	deadLetterSweepInterval = time.Hour
	maxSweptDeadLetters     = 1000
	// seeksPerTick bounds the search for inbox rows. An entity takes one or two seeks: a million take half an hour.
	seeksPerTick = 1000
	// sweptDeadLetters is their class in the metrics.
	sweptDeadLetters = "dead_letters"
)

// start finds the tenants whose policies have changed since their entities were last swept. Until the
// sweep ends they count as swept by no policy, because it may be changed back meanwhile.
func (s *sweeper) start(view entity.Reader) error {
	swept, err := entity.ReadSwept(view)
	if err != nil {
		return fmt.Errorf("read how tenants were swept: %w", err)
	}
	c := s.core
	s.inboxScan.First = uint16(c.revision % entity.Shards) // So that a server which often restarts gets to all shards.
	var writes []entity.Write
	for _, name := range slices.Sorted(maps.Keys(c.numbers)) {
		t := c.numbers[name]
		if lives, known := swept[t]; known && lives != c.Registry.RetentionHash(c.policies[t]) {
			s.tenants, writes = append(s.tenants, t), append(writes, entity.TenantRow(name, t, 0))
		}
	}
	if len(writes) == 0 {
		return nil
	}
	now := c.Clock.Elapsed()
	s.since.Store(&now)
	return c.commit(writes)
}

// retentionLag returns for how long data may have outlived its time because the server is behind. All
// timers count, because accounts and messages that delete themselves have timers of their own.
func (c *Core) retentionLag() (late time.Duration) {
	if since := c.sweeper.since.Load(); since != nil {
		late = c.Clock.Elapsed() - *since
	}
	for shard := range c.timers.oldest {
		if at := c.timers.oldest[shard].Load(); at != 0 {
			late = max(late, c.Now().Sub(time.UnixMilli(at)))
		}
	}
	return late
}

func (s *sweeper) tick() {
	if len(s.tenants) > 0 && s.running.Load() == 0 {
		if err := s.next(); err != nil {
			s.core.metrics.unreadable.Inc()
			s.core.Log.Error("the entities of a tenant cannot be read; old data may stay until they are used", "error", err)
			s.tenants, s.shard, s.cursor = s.tenants[1:], 0, nil
		}
	}
	if len(s.tenants) == 0 {
		s.since.Store(nil)
	}
	if err := s.sweepInboxes(); err != nil {
		s.core.metrics.unreadable.Inc()
		s.core.Log.Error("the notes of received tells cannot be read; some may stay", "error", err)
	}
	if now := s.core.Clock.Elapsed(); now-s.lastDeadLetterSweep >= deadLetterSweepInterval {
		s.lastDeadLetterSweep = now
		if err := s.sweepDeadLetters(); err != nil {
			s.core.metrics.unreadable.Inc()
			s.core.Log.Error("dead letters cannot be read", "error", err)
		}
	}
}

// next sweeps the next entities of the first tenant. After the last one it stores that the tenant
// is done.
func (s *sweeper) next() error {
	c, tenant := s.core, s.tenants[0]
	view := c.Storage.Snapshot()
	defer c.closeView(view)
	for left := sweptPerTick; s.shard < entity.Shards; s.shard++ {
		err := entity.Entities(view, s.shard, tenant, s.cursor, func(ref entity.Ref, next []byte) bool {
			s.cursor = next
			s.running.Add(1)
			c.post(ref, &Job{isSweep: true, done: func(entity.Result) { s.running.Add(-1) }}, 0)
			left--
			return left > 0
		})
		if err != nil || left == 0 {
			return err
		}
		s.cursor = nil
	}
	if s.running.Load() > 0 {
		return nil // The last ones may not be durable yet.
	}
	for name, t := range c.numbers {
		if t == tenant {
			c.enqueueWrites(0, commitItem{out: entity.Outcome{Writes: []entity.Write{entity.TenantRow(name, t, c.Registry.RetentionHash(c.policies[t]))}}})
		}
	}
	s.tenants, s.shard = s.tenants[1:], 0
	return nil
}

// sweepInboxes goes through the store once after each start, and deletes the inbox rows that have left the outbox. The job
// that does so at once is only in memory: a crash loses it, and a backup lacks it.
func (s *sweeper) sweepInboxes() error {
	if s.inboxScan.Done {
		return nil
	}
	c := s.core
	view := c.Storage.Snapshot()
	defer c.closeView(view)
	return s.inboxScan.Next(view, seeksPerTick, func(t *entity.Tell) {
		if c.policies[t.Call.To.Tenant] != nil && !c.outbox.holds(t) {
			c.post(t.Call.To, &Job{tell: t, clearsInbox: true}, 0)
		}
	})
}

// sweepDeadLetters deletes the dead letters that their tenants no longer keep.
func (s *sweeper) sweepDeadLetters() error {
	c := s.core
	view := c.Storage.Snapshot()
	defer c.closeView(view)
	for shard := range uint16(entity.Shards) {
		var writes []entity.Write
		err := entity.ReadDeadLetters(view, shard, func(p entity.DeadLetter) bool {
			policy := c.policies[p.From.Tenant]
			if policy != nil && c.Now().Sub(p.ParkedAt) >= entity.DeadLetterTTL.Of(policy) {
				writes = append(writes, p.Delete())
			}
			return len(writes) < maxSweptDeadLetters
		})
		if err != nil {
			return fmt.Errorf("read the dead letters of shard %d: %w", shard, err)
		}
		if len(writes) > 0 {
			c.enqueueWrites(shard, commitItem{out: entity.Outcome{Writes: writes, Swept: []entity.SweepCount{{Class: sweptDeadLetters, Count: len(writes)}}}})
		}
	}
	return nil
}
