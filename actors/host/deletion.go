package host

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"
	"sync/atomic"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
)

// A tenant is deleted by the commit that marks its registry row as DELETING. That row is the only state of
// the deletion, so a restart, a new leader and a restored store all resume it in the same way.

// Deletions is an immutable snapshot of the deleted tenants. A tenant that is merely not served is not
// deleted, and keeps its data.
type Deletions struct {
	Version uint64 // the highest version of the rows; 0 if there are none

	rows    map[entity.Tenant]*pb.StoredTenant
	pending []entity.Tenant // the tenants in the state DELETING, in version order
}

// Deletions returns the deleted tenants, as of the last commit that this node has applied.
func (r *Replica) Deletions() *Deletions { return r.deletions.Load() }

// Has reports whether a tenant was deleted. Its rows may still exist.
func (d *Deletions) Has(t entity.Tenant) bool { return t.IsStored() && d.rows[t] != nil }

// Finished reports whether a tenant was deleted and its rows are gone.
func (d *Deletions) Finished(t entity.Tenant) bool {
	return d.rows[t].GetState() == pb.StoredTenant_DELETED
}

// After returns the registry rows of deleted tenants that changed after a version, in version order.
func (d *Deletions) After(version uint64) (rows []*pb.StoredTenant) {
	for _, row := range d.rows {
		if row.Version > version {
			rows = append(rows, row)
		}
	}
	slices.SortFunc(rows, func(a, b *pb.StoredTenant) int { return cmp.Compare(a.Version, b.Version) })
	return rows
}

// splitPending divides the tenants in the state DELETING into those deleted up to a version, and the rest.
func (d *Deletions) splitPending(version uint64) (through, after []entity.Tenant) {
	i := sort.Search(len(d.pending), func(i int) bool { return d.rows[d.pending[i]].Version > version })
	return d.pending[:i], d.pending[i:]
}

// readDeletions updates Deletions from the registry rows that changed since its last call.
func (r *Replica) readDeletions(view entity.Reader) error {
	next := &Deletions{rows: map[entity.Tenant]*pb.StoredTenant{}}
	err := entity.ReadStoredTenants(view, r.registryVersion.Load(), func(row *pb.StoredTenant) {
		r.registryVersion.Store(row.Version)
		if row.State == pb.StoredTenant_DELETING || row.State == pb.StoredTenant_DELETED {
			next.Version = row.Version
			next.rows[entity.Tenant(row.Number)] = row
		}
	})
	if err != nil {
		return fmt.Errorf("read the deleted tenants: %w", err)
	}
	if old := r.Deletions(); old != nil {
		if next.Version == 0 {
			return nil
		}
		changed := next.rows
		next.rows = maps.Clone(old.rows)
		maps.Copy(next.rows, changed)
	}
	for t, row := range next.rows {
		if row.State == pb.StoredTenant_DELETING {
			next.pending = append(next.pending, t)
		}
	}
	slices.SortFunc(next.pending, func(a, b entity.Tenant) int { return cmp.Compare(next.rows[a].Version, next.rows[b].Version) })
	r.deletions.Store(next)
	return nil
}

// rejectDeleted removes the writes of deleted tenants from a group, and fails their calls. Every write
// passes through here, so work that was in flight during a deletion cannot bring a row back.
func (c *Core) rejectDeleted(g *Group) {
	deleted := c.Deletions()
	if deleted.Version == 0 {
		return
	}
	for i := range g.items {
		switch it := &g.items[i]; {
		case it.deletesTenants:
			c.consumers.forgetTenants(deleted)
		case it.activation == nil:
			it.out.Writes = slices.DeleteFunc(it.out.Writes, func(w entity.Write) bool { return deleted.Has(entity.TenantOfKey(w.Key)) })
		case deleted.Has(it.activation.Ref().Tenant):
			it.out = entity.Outcome{Err: errTenantNotServed, Version: it.out.Version}
		}
	}
}

// A tenantDeleter deletes the rows of deleted tenants. It deletes their timers in batches, and then
// everything else in one commit, so the store is consistent after each commit.
type tenantDeleter struct {
	core    *Core
	deleted atomic.Uint64 // see TenantState.Deleted; stays 0 with one replica set
	busy    atomic.Bool   // a batch is in flight, and owns the fields below

	tenants []entity.Tenant  // of the current pass; nil between passes
	version uint64           // the registry version that deleted the last of tenants
	shard   uint16           // the shard whose timers are being scanned
	last    *entity.DueTimer // the last timer scanned in that shard, or nil
}

// maxDeletedPerCommit limits the tenants whose key ranges are deleted together. Each costs about 200 seeks.
const maxDeletedPerCommit = 16

// resume schedules the next batch, unless one is in flight or there is nothing to delete.
func (d *tenantDeleter) resume() {
	_, pending := d.core.Deletions().splitPending(d.deleted.Load())
	if len(pending) > 0 && !d.busy.Swap(true) && !d.core.Scheduler.Query(d.runBatch) {
		d.busy.Store(false) // The pool is full; Core.Tick tries again.
	}
}

func (d *tenantDeleter) runBatch() {
	if d.tenants == nil {
		all := d.core.Deletions()
		_, pending := all.splitPending(d.deleted.Load())
		if len(pending) == 0 {
			d.busy.Store(false)
			return
		}
		d.tenants = pending[:min(len(pending), maxDeletedPerCommit)]
		d.shard = 0
		d.version = all.rows[d.tenants[len(d.tenants)-1]].Version
	}
	it := commitItem{deletesTenants: true, after: d.finish}
	if d.shard < entity.Shards {
		it.out.Writes = d.nextTimers()
		it.after = func() {
			d.busy.Store(false)
			d.resume()
		}
	} else {
		for _, t := range d.tenants {
			it.out.Writes = append(it.out.Writes, entity.DropTenant(t)...)
			it.out.Writes = append(it.out.Writes, entity.Write{Key: sweptRow(&tenancy.Tenant{Number: t, Stored: true}, 0).Key})
		}
	}
	d.core.enqueueWrites(0, it)
}

// nextTimers continues the scan of the timer index, and returns the writes that delete the tenants' timers.
func (d *tenantDeleter) nextTimers() (writes []entity.Write) {
	c := d.core
	view := c.Storage.Snapshot()
	defer c.closeView(view)
	for left := c.MaxScannedTimers; d.shard < entity.Shards; d.shard, d.last = d.shard+1, nil {
		err := entity.TimersAfter(view, d.shard, d.last, func(timer entity.DueTimer) bool {
			d.last = &timer
			if slices.Contains(d.tenants, timer.Ref.Tenant) {
				writes = append(writes, entity.DropTimer(&timer)...)
			}
			left--
			return left > 0
		})
		if err != nil { // Skip the shard: damage to the index must not keep the tenants' content on disk.
			c.metrics.unreadable.Inc()
			c.Log.Error("failed to read timers; index rows of a deleted tenant may remain", "shard", d.shard, "error", err)
		}
		if left == 0 {
			break
		}
	}
	return writes
}

// finish ends a pass once the rows are durably deleted. A tenant that it fails to mark as DELETED is part
// of a later pass. With several replica sets, Core.FinishDeletions marks the tenants instead.
func (d *tenantDeleter) finish() {
	c := d.core
	tenants := d.tenants
	c.outbox.dropTenants(tenants)
	d.tenants = nil
	for _, t := range tenants {
		c.Log.Info("deleted a tenant's rows", "number", t)
	}
	if c.Sharded() {
		d.deleted.Store(d.version)
		tenants = nil
	}
	d.markDeleted(tenants)
}

// markDeleted sets the state of tenants to DELETED, and then clears d.busy.
func (d *tenantDeleter) markDeleted(tenants []entity.Tenant) {
	c := d.core
	var left atomic.Int64
	left.Store(int64(len(tenants)) + 1)
	done := func(entity.Result) {
		if left.Add(-1) == 0 {
			d.busy.Store(false)
		}
	}
	for _, t := range tenants {
		req := &pb.FinishTenantDeletionRequest{Number: uint32(t)}
		c.Submit(&entity.Call{Method: c.Registry.ByName("Tenants.FinishDeletion"), To: entity.TenantRegistry, Req: req}, done)
	}
	done(entity.Result{})
}

// dropTenants forgets the undelivered tells of deleted tenants.
func (o *outbox) dropTenants(tenants []entity.Tenant) {
	var heads []*entity.Tell
	o.mu.Lock()
	for of, q := range o.pairs {
		if slices.Contains(tenants, of.from.Tenant) {
			heads = append(heads, q.tells[0])
			q.held = false
		}
	}
	o.mu.Unlock()
	for _, t := range heads {
		o.finishTurn(t)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, head := range heads {
		of := pairOf(head)
		for _, t := range o.pairs[of].tells {
			o.endReplay(t)
		}
		o.core.metrics.tells.Sub(float64(o.pairs[of].count))
		delete(o.pairs, of)
		delete(o.to, of.to)
		delete(o.blocked, of.to)
		delete(o.spilled, of.from)
		delete(o.sent, of.from)
	}
	for by, b := range o.backlogs {
		if slices.Contains(tenants, by.Tenant) {
			delete(o.backlogs, by)
			if b.overLimit() {
				o.overLimit.Add(-1)
			}
		}
	}
}

// forgetTenants removes deleted tenants from the consumers' progress. Only the committer may call it.
func (cs *consumerSet) forgetTenants(deleted *Deletions) {
	for _, f := range cs.all {
		started := slices.Clone(*f.startedTenants.Load())
		if len(started) >= maxStartedTenants {
			continue // A shorter list would stop the consumer for the tenants that did not fit.
		}
		f.startedTenants.Store(new(slices.DeleteFunc(started, func(t uint32) bool { return deleted.Has(entity.Tenant(t)) })))
	}
}

// unindexDeleted returns the writes that remove newly deleted tenants from the index. ix.mu must be held.
func (ix *indexer) unindexDeleted() (writes []entity.Write) {
	if !ix.hasDeleted() {
		return nil
	}
	rows := ix.replica.Deletions().After(ix.deletions)
	for _, row := range rows[:min(len(rows), maxDeletedPerCommit)] {
		writes = append(writes, entity.UnindexTenant(entity.Tenant(row.Number))...)
		ix.deletions = row.Version
	}
	return append(writes, entity.IndexDeletionsRow(ix.deletions))
}

// hasDeleted reports whether the index may have rows of a deleted tenant. ix.mu must be held.
func (ix *indexer) hasDeleted() bool { return ix.deletions < ix.replica.Deletions().Version }
