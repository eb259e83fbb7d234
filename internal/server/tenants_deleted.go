package server

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/datadir"
)

// The host deletes a deleted tenant's rows and index entries. This file does the rest on each node: the
// erasure list, the files and the purge. It works from all tenants that were ever deleted, so a node that
// crashed or was offline needs no record of its progress.

const (
	// deletionPoll is how often a node looks for newly deleted tenants.
	deletionPoll = 500 * time.Millisecond
	// deletionRetry is the delay before a failed cleanup is retried. A successful one is also repeated once
	// after this delay, because a peer may still have been sending a file.
	deletionRetry = time.Minute
)

// cleanUpDeletedTenants runs until the node stops. It cleans up at startup, after each deletion, and hourly.
func (n *Node) cleanUpDeletedTenants() {
	var version uint64
	for due := time.Now(); n.checkRunning() == nil; n.sleep(deletionPoll) {
		deleted := n.Host.Deletions()
		changed := deleted.Version != version
		version = deleted.Version
		if version == 0 || !changed && time.Now().Before(due) {
			continue
		}
		err := errors.Join(n.listDeletedTenants(), n.Files.DeleteTenants(deleted.Finished))
		due = time.Now().Add(cleanupInterval)
		if changed || err != nil {
			due = time.Now().Add(deletionRetry)
		}
		if err != nil && n.checkRunning() == nil {
			n.Log.Error("failed to clean up after deleting a tenant; retrying in 1 minute", "error", err)
		}
	}
}

// listDeletedTenants adds the deleted tenants to this node's erasure list. A tenant is listed only after its
// deletion is committed: the entry of a failed command would delete a live tenant at the next start.
func (n *Node) listDeletedTenants() error {
	list := n.Erasures.merge(nil)
	store := n.StoreID()
	listed := map[entity.Tenant]bool{}
	for _, e := range list.people {
		if t, ok := e.DeletedTenant(); ok && e.AppliesTo(store) {
			listed[t] = true
		}
	}
	var lines []datadir.Erasure
	for _, row := range n.Host.Deletions().After(0) {
		if t := entity.Tenant(row.Number); !listed[t] {
			lines = append(lines, datadir.Erasure{At: row.ChangedAt, Tenant: datadir.StoredTenantName(t), Store: store})
		}
	}
	if len(lines) == 0 {
		return cmp.Or(list.unread, list.unwritten)
	}
	return n.Erasures.update(lines...)
}

// recordTenantDeletion returns once a majority of the nodes have all deleted tenants on their erasure lists.
func (n *Node) recordTenantDeletion() error {
	if err := errors.Join(n.listDeletedTenants(), n.Erasures.sendToPeers()); err != nil {
		return errTenantDeletionNotRecorded.With(err)
	}
	return nil
}

// reapplyTenantDeletions deletes the listed tenants that a restored store does not know to be deleted. This
// includes tenants created after the backup, whose files may still exist.
func (n *Node) reapplyTenantDeletions(list []datadir.Erasure) error {
	store := n.StoreID()
	for _, e := range list {
		t, ok := e.DeletedTenant()
		if !ok || !e.AppliesTo(store) || n.Host.Deletions().Has(t) {
			continue
		}
		n.Log.Info("reapplying a tenant's deletion to the restored store", "number", t)
		if _, err := n.CallOn(entity.TenantRegistry, entity.Caller{}, "Tenants.Delete", &pb.DeleteTenantRequest{Number: uint32(t)}); err != nil {
			return fmt.Errorf("delete tenant %d again: %w", t, err)
		}
	}
	return nil
}
