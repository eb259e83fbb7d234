package host

import (
	"errors"
	"time"

	"kith/actors/entity"
)

// auditTimeout is how long Inspect waits for its commit. 10 s: the slowest disks need less.
const auditTimeout = 10 * time.Second

// RecordAudit records that an operator is going to look at data about people. It returns when that is durable.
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
		return errors.New("it could not be recorded in time that you look at this; try again")
	}
}

// AuditLog returns the latest inspections, the last one first.
func (r *Replica) AuditLog(limit int) (latest []entity.AuditRecord, err error) {
	view := r.Storage.Snapshot()
	defer r.closeView(view)
	err = entity.ReadAuditLog(view, func(_ uint64, i entity.AuditRecord) bool {
		latest = append(latest, i)
		return len(latest) < limit
	})
	return latest, err
}
