package filestore

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"kith.example/actors/entity"
	feature "kith.example/actors/feature/messaging/files"
	"kith.example/actors/tenancy"
)

// cleanupInterval is how often to retry file deletions that the journal consumer has not completed.
const cleanupInterval = time.Hour

// cleanUpFiles deletes stale uploads once, then retries pending file deletions until the node stops.
func (s *Store) cleanUpFiles() {
	if !s.Host.Clustered() { // In a cluster, SyncWithPeers does this after catching up.
		if err := s.Files.DeleteStaleUploads(s.unfinishedUploads); err != nil && s.Draining.Err() == nil {
			s.Log.Warn("failed to delete stale uploads", "error", err)
		}
	}
	for !IsBorrowed(s.Config) && s.Draining.Err() == nil {
		for _, t := range s.Tenants.All() {
			if err := s.deleteDiscarded(t); err != nil && s.Draining.Err() == nil {
				s.Log.Warn("failed to remove deleted files from storage; retrying in 1 hour", "tenant", t.Name, "error", err)
			}
		}
		s.Draining.Sleep(cleanupInterval)
	}
}

// deleteDiscarded processes a tenant's pending file deletions in batches. It stops when none are left, or
// after a batch with an error.
func (s *Store) deleteDiscarded(t *tenancy.Tenant) error {
	for s.Host.Leading() != nil && s.Draining.Err() == nil {
		rows := s.DB.Snapshot()
		all, err := feature.PendingDeletions(s.Host.Registry, rows, t.Number, t.Policy)
		err = errors.Join(err, rows.Close())
		all = slices.DeleteFunc(all, func(e entity.JournalEntry) bool { return !s.Host.Owns(e.Ref) }) // Left by an unfinished split.
		for _, e := range all {
			if s.Draining.Err() != nil {
				return nil
			}
			err = cmp.Or(s.Files.DeleteDiscarded(e), err)
		}
		if err != nil || len(all) == 0 {
			return err
		}
	}
	return nil
}
