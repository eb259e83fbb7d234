package host

import (
	"fmt"

	"kith/actors/entity"
)

// DeadLetters returns the first limit dead letters and commands with unknown methods, and
// how many there are in all.
func (r *Replica) DeadLetters(limit int) (first []entity.DeadLetter, all int, err error) {
	view := r.Storage.Snapshot()
	defer r.closeView(view)
	add := func(p entity.DeadLetter) bool {
		if all++; len(first) < limit {
			first = append(first, p)
		}
		return true
	}
	for shard := range uint16(entity.Shards) {
		if err := entity.ReadDeadLetters(view, shard, add); err != nil {
			return first, all, fmt.Errorf("read the dead letters of shard %d: %w", shard, err)
		}
		if err := r.Registry.ReadUnknown(view, shard, add); err != nil {
			return first, all, fmt.Errorf("read what waits in shard %d: %w", shard, err)
		}
	}
	return first, all, nil
}

// CountDeadLetters counts the dead letters, up to a limit. Unlike DeadLetters it reads nothing else.
func (r *Replica) CountDeadLetters(most int) (n int, err error) {
	view := r.Storage.Snapshot()
	defer r.closeView(view)
	for shard := uint16(0); shard < entity.Shards && n < most && err == nil; shard++ {
		err = entity.ReadDeadLetters(view, shard, func(entity.DeadLetter) bool {
			n++
			return n < most
		})
	}
	return n, err
}

// PendingEvents returns the first event of each entity that a follower still has to handle for a tenant. With
// hurry they are tried now, instead of after their delays.
func (c *Core) PendingEvents(consumer string, tenant entity.Tenant, hurry bool) (first []entity.JournalEntry) {
	to, o := c.Registry.Consumer(consumer).To(tenant), &c.outbox
	var retries []func()
	o.mu.Lock()
	for of, q := range o.pairs {
		if t, waits := q.tells[0], q.waits; of.to == to {
			if first = append(first, entity.JournalEntry{Ref: t.From, Seq: t.Number}); hurry {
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
