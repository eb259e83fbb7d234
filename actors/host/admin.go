package host

import (
	"errors"
	"fmt"
	"time"

	"kith/actors/entity"
)

// DeadLetters returns up to limit dead letters and commands with unknown methods, and their total count.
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
			return first, all, fmt.Errorf("read pending commands of shard %d: %w", shard, err)
		}
	}
	return first, all, nil
}

// CountDeadLetters counts dead letters, stopping at most. Unlike DeadLetters, it does not scan the outbox
// or the timers.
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

// PendingEvents returns each entity's first outbox event for a consumer and tenant. If hurry is set, it
// also retries them immediately, skipping the backoff.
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

// auditTimeout limits how long RecordAudit waits for its commit. It is ample even for slow disks.
const auditTimeout = 10 * time.Second

// RecordAudit records that an operator is about to access personal data. It returns once the record is
// durable.
func (c *Core) RecordAudit(i entity.AuditRecord) error {
	c.auditMu.Lock()
	defer c.auditMu.Unlock()
	last := uint64(0)
	view := c.Storage.Snapshot()
	err := entity.ReadAuditLog(view, func(number uint64, _ entity.AuditRecord) bool {
		last = number
		return false
	})
	if c.closeView(view); err != nil {
		return err
	}
	i.At = c.Now()
	durable := make(chan struct{})
	c.push(0, commitItem{out: entity.Outcome{Writes: []entity.Write{i.Row(last + 1)}}, after: func() { close(durable) }})
	select {
	case <-durable:
		return nil
	case <-time.After(auditTimeout):
		return errors.New("timed out writing the audit record; try again")
	}
}

// AuditLog returns up to limit audit records, newest first.
func (r *Replica) AuditLog(limit int) (latest []entity.AuditRecord, err error) {
	view := r.Storage.Snapshot()
	defer r.closeView(view)
	err = entity.ReadAuditLog(view, func(_ uint64, i entity.AuditRecord) bool {
		latest = append(latest, i)
		return len(latest) < limit
	})
	return latest, err
}
