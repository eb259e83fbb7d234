package server

import (
	"errors"
	"fmt"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/datadir"
	"kith.example/internal/workgroup"
)

// After datadir.MarkIncompleteRestore, a node first stores a session cutoff, then starts a service message to each
// tenant's users, and then removes the mark. Both steps are idempotent, so a crash can repeat them.

// incompleteRestoreService must open after the store, and before any service that uses the registry.
func (n *Node) incompleteRestoreService() service {
	var restoredTo time.Time
	var marked bool
	return service{
		Open: func() (err error) {
			if restoredTo, marked, err = datadir.IncompleteRestore(n.Config.DataDir); err != nil {
				return err
			}
			return n.loadSessionCutoff(marked)
		},
		Run: func() {
			if marked {
				n.announceRestore(restoredTo)
			}
		},
	}
}

// loadSessionCutoff puts the store's session cutoff into force. If marked is set, it first moves the cutoff to the
// present, unless it has done so since the restore.
func (n *Node) loadSessionCutoff(marked bool) error {
	cutoff, incarnation, err := entity.ReadSessionCutoff(n.DB)
	if err == nil && marked && incarnation != n.DB.Incarnation() {
		cutoff, err = n.revokeSessions(cutoff)
	}
	n.registry = n.registry.WithSessionCutoff(cutoff)
	return err
}

// revokeSessions stores and returns a new session cutoff. It bypasses the Raft log, which is safe because a restored
// store has no other replica yet.
func (n *Node) revokeSessions(previous int64) (cutoff int64, err error) {
	_, last, err := entity.ReadRevision(n.DB)
	if err != nil {
		return 0, fmt.Errorf("read the last commit: %w", err)
	}
	now := time.Now()
	if n.Config.Clock != nil {
		now = n.Config.Clock.Now()
	}
	cutoff = max(now.Unix(), last.At.Unix(), previous+1) // The system clock may be behind.
	if err := n.DB.Commit([]entity.Write{entity.SessionCutoffRow(cutoff, n.DB.Incarnation())}); err != nil {
		return 0, fmt.Errorf("revoke the sessions of the restored store: %w", err)
	}
	n.Log.Warn("the restore lacks all later changes, so every user must sign in again; server keys and bot tokens stay valid, " +
		"so revoke again those that were revoked after the backup")
	time.Sleep(now.Truncate(time.Second).Add(time.Second).Sub(now)) // Tokens are dated in seconds, and new ones must be after the cutoff.
	return cutoff, nil
}

// announceRestore starts the service message of each tenant, and removes the mark. It retries until it succeeds or the
// node stops.
func (n *Node) announceRestore(restoredTo time.Time) {
	ctx, cancel := n.untilDraining()
	defer cancel()
	for logged := false; ; logged = true {
		var err error
		for _, t := range n.Tenants.All() {
			if err = errors.Join(err, ctx.Err()); err == nil {
				_, err = n.CallOn(entity.TenantRef(t.Number), entity.Caller{Tenant: t.Number}, "ServiceMessages.AnnounceRestore",
					&pb.AnnounceRestoreRequest{RestoredTo: restoredTo.UnixMilli()})
			}
		}
		if err == nil {
			err = datadir.ClearIncompleteRestore(n.Config.DataDir)
		}
		if err == nil || !workgroup.Sleep(ctx, rollbackRetry) {
			return
		}
		if !logged {
			n.Log.Warn("failed to notify users of the restore; retrying", "error", err)
		}
	}
}
