package rollback

import (
	"errors"
	"fmt"
	"log/slog"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/internal/datadir"
	"kith.example/internal/hostcall"
	"kith.example/internal/workgroup"
	"kith.example/storage"
)

// After datadir.MarkIncompleteRestore, a node first stores a session cutoff, then starts a service message to each
// tenant's users, and then removes the mark. Both steps are idempotent, so a crash can repeat them.

// LoadSessionCutoff returns the store's session cutoff. If marked is set, it first moves the cutoff to the
// present, unless it has done so since the restore.
func LoadSessionCutoff(db *storage.DB, clock host.Clock, log *slog.Logger, marked bool) (int64, error) {
	cutoff, incarnation, err := entity.ReadSessionCutoff(db)
	if err == nil && marked && incarnation != db.Incarnation() {
		cutoff, err = revokeSessions(db, clock, log, cutoff)
	}
	return cutoff, err
}

// revokeSessions stores and returns a new session cutoff. It bypasses the Raft log, which is safe because a restored
// store has no other replica yet.
func revokeSessions(db *storage.DB, clock host.Clock, log *slog.Logger, previous int64) (cutoff int64, err error) {
	_, last, err := entity.ReadRevision(db)
	if err != nil {
		return 0, fmt.Errorf("read the last commit: %w", err)
	}
	now := time.Now()
	if clock != nil {
		now = clock.Now()
	}
	cutoff = max(now.Unix(), last.At.Unix(), previous+1) // The system clock may be behind.
	if err := db.Commit([]entity.Write{entity.SessionCutoffRow(cutoff, db.Incarnation())}); err != nil {
		return 0, fmt.Errorf("revoke the sessions of the restored store: %w", err)
	}
	log.Warn("the restore lacks all later changes, so every user must sign in again; server keys and bot tokens stay valid, " +
		"so revoke again those that were revoked after the backup")
	time.Sleep(now.Truncate(time.Second).Add(time.Second).Sub(now)) // Tokens are dated in seconds, and new ones must be after the cutoff.
	return cutoff, nil
}

// AnnounceRestore starts the service message of each tenant, and removes the mark. It retries until it succeeds or the
// node stops.
func (r *Reapplier) AnnounceRestore(restoredTo time.Time) {
	ctx, cancel := r.Draining.Context()
	defer cancel()
	for logged := false; ; logged = true {
		var err error
		for _, t := range r.Tenants.All() {
			if err = errors.Join(err, ctx.Err()); err == nil {
				_, err = hostcall.On(r.Host, entity.TenantRef(t.Number), entity.Caller{Tenant: t.Number}, "ServiceMessages.AnnounceRestore",
					&pb.AnnounceRestoreRequest{RestoredTo: restoredTo.UnixMilli()})
			}
		}
		if err == nil {
			err = datadir.ClearIncompleteRestore(r.Config.DataDir)
		}
		if err == nil || !workgroup.Sleep(ctx, rollbackRetry) {
			return
		}
		if !logged {
			r.Log.Warn("failed to notify users of the restore; retrying", "error", err)
		}
	}
}
