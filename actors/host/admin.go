package host

import (
	"fmt"
	"time"

	"kith.example/actors/entity"
)

// DeadLetters returns up to limit dead letters and commands with unknown methods, and their total count.
func (r *Replica) DeadLetters(limit int) (first []entity.DeadLetter, all int, err error) {
	view := r.clusterView()
	defer r.closeView(view)
	add := func(p entity.DeadLetter) bool {
		all++
		if len(first) < limit {
			first = append(first, p)
		}
		return true
	}
	for shard := range uint16(entity.Shards) {
		if err := entity.ReadDeadLetters(view, shard, add); err != nil {
			return first, all, fmt.Errorf("read the dead letters of shard %d: %w", shard, err)
		}
		if err := r.Registry.ReadUnknown(view, shard, add); err != nil {
			return first, all, fmt.Errorf("read pending commands of shard %d: %w", shard, err)
		}
	}
	return first, all, nil
}

// CountDeadLetters counts the own set's dead letters, stopping at most. Unlike DeadLetters, it does not scan
// the outbox or the timers.
func (r *Replica) CountDeadLetters(most int) (n int, err error) {
	view := r.Storage.Snapshot()
	defer r.closeView(view)
	owned := r.Owned()
	for shard := owned.First; shard < owned.End && n < most && err == nil; shard++ {
		err = entity.ReadDeadLetters(view, shard, func(entity.DeadLetter) bool {
			n++
			return n < most
		})
	}
	return n, err
}

// PendingEvents returns each entity's first outbox event for a consumer and tenant. If hurry is set, it
// also retries them immediately, skipping the backoff.
func (c *Core) PendingEvents(consumer string, tenant entity.Tenant, hurry bool) (first []entity.JournalEntry) {
	to := c.Registry.Consumer(consumer).To(tenant)
	o := &c.outbox
	var retries []func()
	o.mu.Lock()
	for of, q := range o.pairs {
		if t, waits := q.tells[0], q.waits; of.to == to {
			first = append(first, entity.JournalEntry{Ref: t.From, Seq: t.Number})
			if hurry {
				retries = append(retries, func() { o.retry(q, t, waits) })
			}
		}
	}
	o.mu.Unlock()
	for _, retry := range retries {
		retry()
	}
	return first
}

// PendingTimes returns when each of a tenant's events for a consumer entered the outbox, for up to limit
// events.
func (c *Core) PendingTimes(consumer string, tenant entity.Tenant, limit int) (times []time.Time, err error) {
	view := c.Storage.Snapshot()
	defer c.closeView(view)
	for _, e := range c.PendingEvents(consumer, tenant, false) {
		e.Seq-- // OutboxAfter excludes its argument.
		err = c.Registry.OutboxAfter(view, c.Registry.Consumer(consumer).RetryTell(e, time.Time{}), func(t *entity.Tell) bool {
			times = append(times, t.At)
			return len(times) < limit
		})
		if err != nil || len(times) >= limit {
			break
		}
	}
	return times, err
}
