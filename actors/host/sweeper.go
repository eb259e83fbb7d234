package host

import (
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"kith/actors/entity"
)

// sweeper deletes data that entity timers do not cover: old dead letters, stale inbox rows, and data whose
// retention period was shortened. Timers reflect the policy at the time they were set, so a policy change
// requires one sweep of all the tenant's entities. Only Tick uses the sweeper.
type sweeper struct {
	core    *Core
	tenants []entity.Tenant // tenants awaiting a full sweep
	shard   uint16          // current shard of tenants[0]
	cursor  []byte
	running atomic.Int64                  // entities that are being swept
	since   atomic.Pointer[time.Duration] // Clock.Elapsed when the full sweep started; nil if none is running

	lastDeadLetterSweep time.Duration // in Clock.Elapsed time

	inboxScan entity.InboxScan
}

const (
	// sweptPerTick limits a full sweep to less than 1% of a core. A million entities take about 4 hours.
	sweptPerTick = 64
	// Expired dead letters are deleted every deadLetterSweepInterval, up to maxSweptDeadLetters per shard.
	deadLetterSweepInterval = time.Hour
	maxSweptDeadLetters     = 1000
	// seeksPerTick limits the inbox scan. At one or two seeks each, a million entities take half an hour.
	seeksPerTick = 1000
	// sweptDeadLetters is the metric label for deleted dead letters.
	sweptDeadLetters = "dead_letters"
)

// start finds the tenants whose retention settings have changed since their last full sweep. It clears
// their stored hash until the sweep finishes, in case the change is reverted midway.
func (s *sweeper) start(view entity.Reader) error {
	swept, err := entity.ReadSwept(view)
	if err != nil {
		return fmt.Errorf("read tenant sweep state: %w", err)
	}
	c := s.core
	s.inboxScan.First = uint16(c.revision % entity.Shards) // Vary the start, so that frequent restarts still cover all shards.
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

// retentionLag returns how far the deletion of expired data may be behind schedule. It considers all
// timers, because account deletion and disappearing messages use their own.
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
			s.core.Log.Error("failed to sweep tenant; idle entities may retain expired data", "error", err)
			s.tenants, s.shard, s.cursor = s.tenants[1:], 0, nil
		}
	}
	if len(s.tenants) == 0 {
		s.since.Store(nil)
	}
	if err := s.sweepInboxes(); err != nil {
		s.core.metrics.unreadable.Inc()
		s.core.Log.Error("failed to scan inbox rows; stale rows may remain", "error", err)
	}
	if now := s.core.Clock.Elapsed(); now-s.lastDeadLetterSweep >= deadLetterSweepInterval {
		s.lastDeadLetterSweep = now
		if err := s.sweepDeadLetters(); err != nil {
			s.core.metrics.unreadable.Inc()
			s.core.Log.Error("failed to read dead letters", "error", err)
		}
	}
}

// next sweeps the next batch of the first tenant's entities. After the last batch, it stores the tenant's
// new retention hash.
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
		return nil // Wait until the last sweeps are durable.
	}
	for name, t := range c.numbers {
		if t == tenant {
			c.enqueueWrites(0, commitItem{out: entity.Outcome{Writes: []entity.Write{entity.TenantRow(name, t, c.Registry.RetentionHash(c.policies[t]))}}})
		}
	}
	s.tenants, s.shard = s.tenants[1:], 0
	return nil
}

// sweepInboxes scans the store once per startup, and deletes inbox rows whose tells have left the outbox.
// The job that normally deletes them exists only in memory, so a crash or a restore loses it.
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

// sweepDeadLetters deletes dead letters older than their tenant's DeadLetterTTL.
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
