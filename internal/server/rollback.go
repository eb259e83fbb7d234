package server

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"kith.example/actors/cluster"
	"kith.example/actors/host"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/internal/workgroup"
	"kith.example/storage/keyfile"
)

// A replica set that was restored or recovered may have users who were erased since. Their data spans all sets, so
// they can be erased again only when every set is running.

// rollbackRetry is the delay between the attempts of finishRollback.
const rollbackRetry = time.Second

// rollbackRPCs holds the calls to the leaders of all replica sets.
type rollbackRPCs struct {
	erasures func(struct{}) ([][]datadir.Erasure, error)
	settled  func(struct{}) ([]bool, error)
}

func (n *Node) registerRollbackRPCs() {
	n.rollback.erasures = cluster.AtEachLeader(n.Host, "erasures", func(*host.Host, struct{}) ([]datadir.Erasure, error) {
		list := n.Erasures.merge(nil)
		return list.people, list.unread
	})
	n.rollback.settled = cluster.AtEachLeader(n.Host, "settled", func(h *host.Host, _ struct{}) (bool, error) { return h.Settled(), nil })
}

// prepareRestoredSet calls cluster.PrepareRestoredSet on the first start after kith restore --replica-set.
func prepareRestoredSet(ctx context.Context, cfg config.Config, log *slog.Logger) error {
	marker := filepath.Join(cfg.DataDir, datadir.RestoredSetFile)
	backup, err := keyfile.Read(marker)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	db, err := cfg.OpenStore(log)
	if err != nil {
		return err
	}
	if err := errors.Join(cluster.PrepareRestoredSet(ctx, cfg.ClusterSettings(), cfg.ClusterFolders(), db, string(backup), log), db.Close()); err != nil {
		return err
	}
	return os.Remove(marker)
}

// awaitRestoredSets keeps a restored replica set from serving clients until finishRollback is done. It opens the
// operator's listeners early, because the other sets need invitations.
func (n *Node) awaitRestoredSets() error {
	if !n.Host.Restoring() {
		return nil
	}
	if err := n.listenOperator(); err != nil {
		return err
	}
	n.finishRollback()
	return n.checkRestored()
}

func (n *Node) checkRestored() error {
	if n.Host.Restoring() {
		return errors.New("waiting for the other replica sets of the backup; see kith cluster status")
	}
	return nil
}

// finishRollback applies all erasures again if the node's replica set was rolled back. It retries until it succeeds or
// the node stops.
func (n *Node) finishRollback() {
	ctx, cancel := n.untilDraining()
	defer cancel()
	isDone := func() bool { return ctx.Err() != nil || !n.Host.Restoring() || n.allSetsSettled() } // Only a restore has no clients yet.
	for logged := false; n.Host.RolledBack() && ctx.Err() == nil; logged = true {
		lists, err := n.rollback.erasures(struct{}{})
		if err == nil {
			err = n.repeatRevocations(isDone)
		}
		if err == nil {
			err = n.reapply(datadir.Deduplicate(slices.Concat(lists...)), isDone, settleFor)
		}
		if err == nil && ctx.Err() == nil {
			err = n.Host.FinishRollback()
		}
		if err != nil && !logged {
			n.Log.Warn("waiting for all replica sets, to reapply the erasures", "error", err)
		}
		if err != nil {
			workgroup.Sleep(ctx, rollbackRetry)
		}
	}
}

// allSetsSettled reports whether no replica set has pending work. It asks twice, because a tell can move between two
// sets during one round.
func (n *Node) allSetsSettled() bool {
	for range 2 {
		if settled, err := n.rollback.settled(struct{}{}); err != nil || slices.Contains(settled, false) {
			return false
		}
	}
	return true
}
