package host

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/tenancy"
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

	version uint64                            // of Config.Served when seen was updated
	seen    map[entity.Tenant]*tenancy.Tenant // for detecting changes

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
	s.version = c.Served.Version()
	s.seen = map[entity.Tenant]*tenancy.Tenant{}
	var writes []entity.Write
	for _, t := range c.Served.All() {
		s.seen[t.Number] = t
		if hash, known := swept[t.Number]; (known || t.Stored) && hash != c.Registry.RetentionHash(t.Policy) {
			writes = append(writes, s.schedule(t))
		}
	}
	if len(writes) == 0 {
		return nil
	}
	return c.commit(writes)
}

// sweptRow returns the write that stores a tenant's retention hash, which is 0 during a sweep. A stored
// tenant's row is keyed by its number, because its name can be reused.
func sweptRow(t *tenancy.Tenant, hash uint64) entity.Write {
	if t.Stored {
		return entity.TenantRow(fmt.Sprint("#", t.Number), t.Number, hash)
	}
	return entity.TenantRow(t.Name, t.Number, hash)
}

// schedule queues a full sweep of a tenant, replacing any unfinished one. The caller must commit the write.
func (s *sweeper) schedule(t *tenancy.Tenant) entity.Write {
	s.dequeue(t.Number)
	s.tenants = append(s.tenants, t.Number)
	s.since.CompareAndSwap(nil, new(s.core.Clock.Elapsed()))
	return sweptRow(t, 0)
}

// dequeue ends a tenant's full sweep, if it has one.
func (s *sweeper) dequeue(t entity.Tenant) {
	switch i := slices.Index(s.tenants, t); {
	case i == 0:
		s.tenants = s.tenants[1:]
		s.shard = 0
		s.cursor = nil
	case i > 0:
		s.tenants = slices.Delete(s.tenants, i, i+1)
	}
}

// followTenants handles the tenants that were added, changed or removed since the last tick.
func (s *sweeper) followTenants() {
	c := s.core
	version := c.Served.Version()
	if version == s.version {
		return
	}
	s.version = version
	for shard := range c.Owned().All() {
		c.timers.noteDue(shard, 0) // A tenant's timers are skipped while it is not served.
	}
	var writes []entity.Write
	for _, t := range c.Served.All() {
		old := s.seen[t.Number]
		s.seen[t.Number] = t
		// After several changes, a policy in between may have had another retention.
		if old == nil || t.PolicyChanges() > old.PolicyChanges()+1 ||
			t.Policy != old.Policy && c.Registry.RetentionHash(t.Policy) != c.Registry.RetentionHash(old.Policy) {
			writes = append(writes, s.schedule(t))
		}
	}
	for _, number := range slices.Sorted(maps.Keys(s.seen)) {
		if t := s.seen[number]; t.Stored && c.Served.Get(number) == nil {
			s.dequeue(number)
			delete(s.seen, number)
			writes = append(writes, entity.Write{Key: sweptRow(t, 0).Key})
		}
	}
	if len(writes) > 0 {
		c.enqueueWrites(0, commitItem{out: entity.Outcome{Writes: writes}})
	}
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
	s.followTenants()
	for i := 0; i < sweptPerTick && len(s.tenants) > 0 && s.running.Load() == 0 && !s.core.upgrading(); i++ {
		done, err := s.next()
		if err != nil {
			s.core.metrics.unreadable.Inc()
			s.core.Log.Error("failed to sweep tenant; idle entities may retain expired data", "error", err)
		} else if !done {
			break
		}
		s.dequeue(s.tenants[0])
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
		if s.inboxScan.Done && s.core.Sharded() { // Another set's leader may have crashed.
			s.inboxScan = entity.InboxScan{}
		}
		if err := s.sweepDeadLetters(); err != nil {
			s.core.metrics.unreadable.Inc()
			s.core.Log.Error("failed to read dead letters", "error", err)
		}
	}
}

// next sweeps the next batch of the first tenant's entities. After the last batch, it stores the tenant's
// new retention hash.
func (s *sweeper) next() (done bool, _ error) {
	c := s.core
	t := s.seen[s.tenants[0]]
	view := c.Storage.Snapshot()
	defer c.closeView(view)
	// Wait until the cleared hash is durable, so that the view has the entities created before the change.
	cleared := sweptRow(t, 0)
	if val, _, err := view.Get(cleared.Key); err != nil || !bytes.Equal(val, cleared.Val) {
		return false, err
	}
	s.shard = max(s.shard, c.Owned().First)
	for left := sweptPerTick; s.shard < c.Owned().End; s.shard++ {
		err := entity.Entities(view, s.shard, t.Number, s.cursor, func(ref entity.Ref, next []byte) bool {
			s.cursor = next
			s.running.Add(1)
			c.post(ref, &Job{isSweep: true, done: func(entity.Result) { s.running.Add(-1) }}, 0)
			left--
			return left > 0
		})
		if err != nil || left == 0 {
			return false, err
		}
		s.cursor = nil
	}
	if s.running.Load() > 0 {
		return false, nil // Wait until the last sweeps are durable.
	}
	c.enqueueWrites(0, commitItem{out: entity.Outcome{Writes: []entity.Write{sweptRow(t, c.Registry.RetentionHash(t.Policy))}}})
	return true, nil
}

// sweepInboxes scans the store once per startup, and deletes inbox rows whose tells have left the outbox.
// The job that normally deletes them exists only in memory, so a crash or a restore loses it. A leftover row
// shows that two entities were in contact. A durable job would add two writes and an fsync to every tell.
func (s *sweeper) sweepInboxes() error {
	if s.inboxScan.Done {
		return nil
	}
	c := s.core
	view := c.Storage.Snapshot()
	defer c.closeView(view)
	return s.inboxScan.Next(view, seeksPerTick, func(t *entity.Tell) {
		if c.Policy(t.Call.To.Tenant) != nil && c.Owns(t.Call.To) {
			c.outbox.route(CheckOutbox, t)
		}
	})
}

// sweepDeadLetters deletes dead letters older than their tenant's DeadLetterTTL.
func (s *sweeper) sweepDeadLetters() error {
	c := s.core
	view := c.Storage.Snapshot()
	defer c.closeView(view)
	for shard := range c.Owned().All() {
		var writes []entity.Write
		err := entity.ReadDeadLetters(view, shard, func(p entity.DeadLetter) bool {
			policy := c.Policy(p.From.Tenant)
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
