package host

import (
	"context"
	"fmt"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// TenantState is what the leaders of replica sets report to each other about tenants.
type TenantState struct {
	Version uint64              `json:"version,omitempty"` // of entity.TenantRegistry, or of the set's copy
	Deleted uint64              `json:"deleted,omitempty"` // the set has no rows of the tenants that were deleted up to this version
	Started map[string][]uint32 `json:"started,omitempty"` // Progress.Begun, by consumer
}

// TenantState returns the state of this leader's replica set.
func (c *Core) TenantState() TenantState {
	s := TenantState{Version: c.registryVersion.Load(), Deleted: c.deleter.deleted.Load(), Started: map[string][]uint32{}}
	for _, f := range c.consumers.all {
		if started := *f.startedTenants.Load(); len(started) > 0 {
			s.Started[f.Name] = started
		}
	}
	return s
}

// StartConsumers enables consumers for the tenants whose StartEvent occurred in another set. The next commit
// stores the change.
func (c *Core) StartConsumers(other TenantState) {
	for _, f := range c.consumers.all {
		started := other.Started[f.Name]
		for _, t := range started {
			if len(started) >= maxStartedTenants || !c.Deletions().Has(entity.Tenant(t)) { // A full list must stay full.
				f.startTenant(entity.Tenant(t))
			}
		}
	}
}

// CopyTenants updates this set's copy of the registry, and waits until the change is in force on this node.
// changed must hold all rows after TenantState.Version, from one snapshot. Calls must not overlap.
func (c *Core) CopyTenants(ctx context.Context, changed []*pb.StoredTenant) error {
	view := c.Storage.Snapshot()
	writes, err := entity.CopyStoredTenants(view, changed)
	c.closeView(view)
	if err != nil {
		return fmt.Errorf("copy the stored tenants: %w", err)
	}
	done := make(chan struct{})
	c.push(0, commitItem{out: entity.Outcome{Writes: writes}, copiesTenants: true, after: func() { close(done) }})
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// FinishDeletions starts to mark tenants as DELETED. version is the lowest TenantState.Deleted of all sets.
// Call it periodically on the set that owns the registry.
func (c *Core) FinishDeletions(version uint64) {
	if gone, _ := c.Deletions().splitPending(version); len(gone) > 0 && !c.deleter.busy.Swap(true) {
		c.deleter.markDeleted(gone[:min(len(gone), maxDeletedPerCommit)])
	}
}
