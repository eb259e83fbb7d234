package rollback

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
	"kith.example/actors/cluster/nodedir"
	"kith.example/actors/host"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/internal/workgroup"
	"kith.example/storage/keyfile"
)

// A replica set that was restored or recovered may have users who were erased since. Their data spans all sets, so
// they can be erased again only when every set is running.

// rollbackRetry is the delay between the attempts of Finish.
const rollbackRetry = time.Second

// rollbackRPCs holds the calls to the leaders of all replica sets.
type rollbackRPCs struct {
	erasures func(struct{}) ([][]datadir.Erasure, error)
	settled  func(struct{}) ([]bool, error)
}

func (r *Reapplier) registerRollbackRPCs() {
	r.rpcs.erasures = cluster.AtEachLeader(r.Host, listErasuresMethod, func(*host.Host, struct{}) ([]datadir.Erasure, error) {
		return r.Erasures.Read()
	})
	r.rpcs.settled = cluster.AtEachLeader(r.Host, settledMethod, func(h *host.Host, _ struct{}) (bool, error) { return h.Settled(), nil })
}

// PrepareRestoredSet calls nodedir.PrepareRestoredSet on the first start after kith restore --replica-set.
func PrepareRestoredSet(ctx context.Context, cfg config.Config, log *slog.Logger) error {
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
	if err := errors.Join(nodedir.PrepareRestoredSet(ctx, cfg.ClusterSettings(), cfg.ClusterFolders(), db, string(backup), log), db.Close()); err != nil {
		return err
	}
	return os.Remove(marker)
}

// Ready returns an error while a restored replica set must not serve clients.
func (r *Reapplier) Ready() error {
	if r.Host.Restoring() {
		return errors.New("waiting for the other replica sets of the backup; see kith cluster status")
	}
	return nil
}

// Finish applies all erasures again if the node's replica set was rolled back. It retries until it succeeds or
// the node stops.
func (r *Reapplier) Finish() {
	ctx, cancel := r.Draining.Context()
	defer cancel()
	isDone := func() bool { return ctx.Err() != nil || !r.Host.Restoring() || r.allSetsSettled() } // Only a restore has no clients yet.
	for logged := false; r.Host.RolledBack() && ctx.Err() == nil; logged = true {
		lists, err := r.rpcs.erasures(struct{}{})
		if err == nil {
			err = r.repeatRevocations(isDone)
		}
		if err == nil {
			err = r.reapply(datadir.Deduplicate(slices.Concat(lists...)), isDone, settleFor)
		}
		if err == nil && ctx.Err() == nil {
			err = r.Host.FinishRollback()
		}
		if err != nil && !logged {
			r.Log.Warn("waiting for all replica sets, to reapply the erasures", "error", err)
		}
		if err != nil {
			workgroup.Sleep(ctx, rollbackRetry)
		}
	}
}

// allSetsSettled reports whether no replica set has pending work. It asks twice, because a tell can move between two
// sets during one round.
func (r *Reapplier) allSetsSettled() bool {
	for range 2 {
		if settled, err := r.rpcs.settled(struct{}{}); err != nil || slices.Contains(settled, false) {
			return false
		}
	}
	return true
}
