package runner

import (
	"context"
	"maps"
	"slices"
	"time"

	"kith.example/actors/cluster/health"
	"kith.example/internal/backup"
	"kith.example/internal/workgroup"
	"kith.example/storage/tick"
)

const (
	// cutInterval is how often the first set's leader records a backup.Cut. Together with shipInterval, it is what several
	// replica sets lose in a restore.
	cutInterval = 3 * time.Second
	// cutTimeout limits the attempts at one cut, each of which pauses the commits of all sets.
	cutTimeout = time.Second
	// cutRetry is the delay after cutFailures attempts in a row have failed, so that a slow set cannot keep pausing the others.
	cutRetry    = 30 * time.Second
	cutFailures = 3
)

// runCuts records the instants to which several replica sets can be restored, until the node stops.
func (r *Runner) runCuts() {
	ctx, cancel := r.Draining.Context()
	defer cancel()
	var last backup.Cut
	for failures := 0; workgroup.Sleep(ctx, tick.Delay(cutInterval)); {
		s := r.activeShipper()
		if s == nil || !r.node.Sharded() || !r.runsBackupSchedule() {
			r.log.cutAt.Store(nil)
			continue
		}
		r.log.cutAt.CompareAndSwap(nil, new(time.Now()))
		if slices.ContainsFunc(r.node.Status().Sets, func(set health.SetStatus) bool { return set.Leader == "" }) {
			continue
		}
		cut, err := r.takeCut(ctx)
		if err != nil {
			failures++
			if failures%cutFailures == 0 {
				r.Log.Warn("continuous backup cannot reach all replica sets", "error", err)
				workgroup.Sleep(ctx, cutRetry)
			}
			continue
		}
		failures = 0
		if maps.Equal(cut.Revisions, last.Revisions) || s.Log.PutCut(ctx, cut) == nil { // The shipper reports a failing destination.
			last = cut
			r.log.cutAt.Store(new(time.Now()))
		}
	}
}

func (r *Runner) takeCut(ctx context.Context) (cut backup.Cut, err error) {
	ctx, cancel := context.WithTimeout(ctx, cutTimeout)
	defer cancel()
	cut.Revisions, err = r.node.RevisionsAtOneInstant(ctx)
	cut.At = r.node.Now().UTC()
	return cut, err
}
