package erasure

import (
	"cmp"
	"errors"
	"time"

	"kith.example/actors/entity"
	"kith.example/internal/datadir"
	"kith.example/internal/workgroup"
	"kith.example/storage/tick"
)

// The host deletes a deleted tenant's rows and index entries. This file does the rest on each node: the
// erasure list, the files and the purge. It works from all tenants that were ever deleted, so a node that
// crashed or was offline needs no record of its progress.

const (
	// deletionPoll is how often a node looks for newly deleted tenants.
	deletionPoll = time.Second
	// deletionRetry is the delay before a failed cleanup is retried. A successful one is also repeated once
	// after this delay, because a peer may still have been sending a file.
	deletionRetry = time.Minute
	// deletionRecheck is how often the cleanup is repeated after that.
	deletionRecheck = time.Hour
)

// CleanUpTenants runs until the node stops. It cleans up at startup, after each deletion, and hourly.
func (l *List) CleanUpTenants(draining workgroup.Draining, deleteFiles func(isDeleted func(entity.Tenant) bool) error) {
	var version uint64
	for due := time.Now(); draining.Err() == nil; draining.Sleep(tick.Delay(deletionPoll)) {
		deleted := l.node.Deletions()
		changed := deleted.Version != version
		version = deleted.Version
		if version == 0 || !changed && time.Now().Before(due) {
			continue
		}
		err := errors.Join(l.listDeletedTenants(), deleteFiles(deleted.Finished))
		due = time.Now().Add(deletionRecheck)
		if changed || err != nil {
			due = time.Now().Add(deletionRetry)
		}
		if err != nil && draining.Err() == nil {
			l.log.Error("failed to clean up after deleting a tenant; retrying in 1 minute", "error", err)
		}
	}
}

// listDeletedTenants adds the deleted tenants to this node's erasure list. A tenant is listed only after its
// deletion is committed: the entry of a failed command would delete a live tenant at the next start.
func (l *List) listDeletedTenants() error {
	list := l.merge(nil)
	store := datadir.StoreID(l.db)
	listed := map[entity.Tenant]bool{}
	for _, e := range list.people {
		if t, ok := e.DeletedTenant(); ok && e.AppliesTo(store) {
			listed[t] = true
		}
	}
	var lines []datadir.Erasure
	for _, row := range l.node.Deletions().After(0) {
		if t := entity.Tenant(row.Number); !listed[t] {
			lines = append(lines, datadir.Erasure{At: row.ChangedAt, Tenant: datadir.StoredTenantName(t), Store: store})
		}
	}
	if len(lines) == 0 {
		return cmp.Or(list.unread, list.unwritten)
	}
	return l.update(lines...)
}

// RecordTenantDeletion returns once a majority of the nodes have all deleted tenants on their erasure lists.
func (l *List) RecordTenantDeletion() error {
	if err := errors.Join(l.listDeletedTenants(), l.SendToPeers()); err != nil {
		return errTenantDeletionNotRecorded.With(err)
	}
	return nil
}
