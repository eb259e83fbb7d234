package rollback

import (
	"fmt"
	"log/slog"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/datadir"
	"kith.example/internal/hostcall"
)

// ReapplyAtStart deletes listed tenants and users that still exist because the store was restored from an
// earlier state, and waits until the users' data is gone. Cluster members use Finish instead.
func (r *Reapplier) ReapplyAtStart() error {
	defer r.Erasures.MarkApplied()
	list, err := r.Erasures.ReadAtStart()
	if err != nil || r.Host.Clustered() { // Write errors are only logged, so that the server can start on a full disk.
		return err
	}
	settled := r.Host.Leading().Settled
	if err := r.repeatRevocations(settled); err != nil {
		return err
	}
	return r.reapply(list, settled, finishFor)
}

// reapply erases the listed tenants and users again, and waits until settled returns true. If all erasures
// had already begun, it waits at most for timeout.
func (r *Reapplier) reapply(list []datadir.Erasure, settled func() bool, timeout time.Duration) error {
	if err := r.reapplyTenantDeletions(list); err != nil {
		return err
	}
	store := datadir.StoreID(r.DB)
	begun := 0
	for _, e := range list {
		tenant, ok := e.StoredTenant()
		if !ok {
			tenant, ok = r.Host.Tenant(e.Tenant)
		}
		if !ok || !e.AppliesTo(store) {
			continue // The user is not served by this server.
		}
		if r.Host.Policy(tenant) == nil {
			r.Erasures.MarkSkipped(tenant)
			continue
		}
		reply, err := hostcall.As(r.Host, entity.Caller{Tenant: tenant, Number: e.User}, "Accounts.Erase",
			&pb.EraseAccountRequest{Before: e.At, ClaimedAt: e.ClaimedAt})
		switch {
		case err != nil && entity.Public(err).Code == entity.Damaged:
			r.Log.Error("cannot reapply an erasure because the store is damaged; a restored store may expose the user's messages",
				"tenant", e.Tenant, "user", e.User)
		case err != nil:
			return fmt.Errorf("erase user %d of %s again: %w", e.User, e.Tenant, err)
		case reply.(*pb.EraseAccountResponse).Begun:
			begun++
		}
	}
	if begun == 0 {
		for since := time.Now(); len(list) > 0 && !settled() && time.Since(since) < timeout; {
			time.Sleep(settleEvery)
		}
		return nil
	}
	r.Log.Info("reapplying erasures to the restored store before serving", "users", begun)
	waitUntilIdle(settled, settleFor, r.Log)
	return nil
}

// reapplyTenantDeletions deletes the listed tenants that a restored store does not know to be deleted. This
// includes tenants created after the backup, whose files may still exist.
func (r *Reapplier) reapplyTenantDeletions(list []datadir.Erasure) error {
	store := datadir.StoreID(r.DB)
	for _, e := range list {
		t, ok := e.DeletedTenant()
		if !ok || !e.AppliesTo(store) || r.Host.Deletions().Has(t) {
			continue
		}
		r.Log.Info("reapplying a tenant's deletion to the restored store", "number", t)
		if _, err := hostcall.On(r.Host, entity.TenantRegistry, entity.Caller{}, "Tenants.Delete", &pb.DeleteTenantRequest{Number: uint32(t)}); err != nil {
			return fmt.Errorf("delete tenant %d again: %w", t, err)
		}
	}
	return nil
}

// settleEvery is how often startup polls for pending work, and settleFor is how long it waits before
// logging an error. Erasing hundreds of users takes seconds, but a backup may contain other pending work.
const (
	settleEvery = 10 * time.Millisecond
	settleFor   = 5 * time.Minute
)

// finishFor limits how long startup waits for erasures interrupted by a shutdown or backup. It is short
// because these cannot be distinguished from other pending work, which may be stuck.
const finishFor = 3 * time.Second

// waitUntilIdle blocks until settled returns true, logging an error every waitTimeout. Serving any earlier
// could expose erased users' messages.
func waitUntilIdle(settled func() bool, waitTimeout time.Duration, log *slog.Logger) {
	for since := time.Now(); !settled(); time.Sleep(settleEvery) {
		if time.Since(since) >= waitTimeout {
			log.Error("startup is blocked by pending work from the backup; check earlier log lines for errors")
			since = time.Now()
		}
	}
}
