package runner

import (
	"context"
	"errors"
	"fmt"
	"time"

	"kith.example/internal/backup"
	"kith.example/internal/datadir"
	"kith.example/internal/workgroup"
	"kith.example/storage/tick"
)

const (
	// backupPollInterval is how often a node checks whether it is the leader and a backup is due.
	backupPollInterval = time.Second
	// A failed automatic backup is retried with exponential backoff between these delays.
	minBackupRetry, maxBackupRetry = 2 * time.Second, time.Hour
	// retentionInterval is how often expired backups are deleted. Retention also runs after each backup.
	retentionInterval = time.Hour
	// unscheduledInterval is how soon a server without a destination expects its first backup.
	unscheduledInterval = 7 * 24 * time.Hour
	// backupGrace is how long a backup may be overdue before the console warns. alerts.yml has the same value.
	backupGrace = 2 * time.Hour
	// maxBackupLag is how far continuous backup may fall behind before the console warns. alerts.yml has the same value.
	maxBackupLag = time.Minute
)

// RunSchedule creates scheduled backups and applies retention until the node stops.
func (r *Runner) RunSchedule() {
	ctx, cancel := r.Draining.Context()
	defer cancel()
	var retryAt, retentionAt time.Time
	for retry := minBackupRetry; ctx.Err() == nil; workgroup.Sleep(ctx, tick.Delay(backupPollInterval)) {
		if time.Now().After(retentionAt) {
			r.applyRetention(ctx)
			retentionAt = time.Now().Add(retentionInterval)
		}
		if time.Now().Before(retryAt) || !r.isBackupDue() {
			continue
		}
		if err := r.scheduledBackup(ctx); err != nil {
			retryAt = time.Now().Add(retry)
			retry = min(2*retry, maxBackupRetry)
		} else {
			retry = minBackupRetry
		}
	}
}

func (r *Runner) scheduledBackup(ctx context.Context) error {
	r.isAutomatic.Store(true)
	defer r.isAutomatic.Store(false)
	r.running.Lock()
	defer r.running.Unlock()
	all, err := r.List(ctx)
	if err = errors.Join(err, datadir.CheckDamage(r.DB)); err != nil {
		return r.recordBackupResult(err)
	}
	if r.isBackupDue() { // The listing may have found a backup by a former leader.
		_, _, err = r.createBackup(ctx, "", all)
	}
	return err
}

// runsBackupSchedule reports whether this node leads the first replica set, which starts the backups of all sets.
func (r *Runner) runsBackupSchedule() bool { return r.node.Leading() != nil && r.node.Owned().Has(0) }

func (r *Runner) isBackupDue() bool {
	if !r.IsOn() || !r.runsBackupSchedule() {
		return false
	}
	return r.Last().IsZero() || r.backupOverdue() > 0 || r.logNeedsCheckpoint()
}

// backupOverdue returns how long ago the next backup became due, or 0 if it is not due yet.
func (r *Runner) backupOverdue() time.Duration {
	if r.Config.Backup.Accept == backup.AcceptNone && !r.IsOn() {
		return 0
	}
	return max(0, r.node.Now().Sub(r.nextBackup()))
}

// nextBackup returns when the next backup is due, which may be in the past.
func (r *Runner) nextBackup() time.Time {
	last := r.Last()
	switch {
	case !r.IsOn():
		return r.started.Add(unscheduledInterval)
	case last.IsZero():
		return r.started
	}
	next := last.Add(r.checkpointInterval())
	if schedule := r.schedule; schedule != nil && schedule.Next(last).Before(next) {
		return schedule.Next(last)
	}
	return next
}

// Last returns the time of the newest successful backup of any node, or the zero time.
func (r *Runner) Last() time.Time {
	last := r.LastListed()
	if others, _ := r.node.BackupsInOtherSets(); others.After(last) {
		last = others
	}
	for _, peer := range r.node.Status().Nodes {
		if peer.Backup.After(last) {
			last = peer.Backup
		}
	}
	return last
}

// LastListed is like Last, but considers only the backups that this node has listed.
func (r *Runner) LastListed() time.Time {
	return backup.LastSuccess(*r.listed.Load(), datadir.StoreID(r.DB), r.node.Now())
}

// List lists the repository, and caches the result for the schedule, metrics and warnings.
func (r *Runner) List(ctx context.Context) ([]backup.Info, error) {
	all, err := r.Repository.List(ctx)
	if err != nil {
		return all, fmt.Errorf("list the backups: %w", err)
	}
	r.listed.Store(&all)
	r.isListed.Store(true)
	return all, nil
}

// applyRetention deletes expired backups and abandoned uploads, and logs failures.
func (r *Runner) applyRetention(ctx context.Context) {
	all, err := r.List(ctx) // A partial listing is safe, because it can only expire fewer backups.
	now := r.node.Now()
	expired := r.Config.Backup.Expired(all, datadir.StoreID(r.DB), now, r.newerBackupOnLeader())
	for _, b := range expired {
		r.Log.Info("deleting an expired backup", "backup", b.Location)
		err = errors.Join(err, r.Repository.Delete(ctx, b))
	}
	if err == nil && len(expired) > 0 {
		_, err = r.List(ctx)
	}
	if bucket := r.Repository.Bucket; err == nil && bucket != nil && (len(expired) > 0 || r.runsBackupSchedule()) {
		err = bucket.DeleteUnused(ctx, now)
	}
	if len(expired) > 0 {
		r.isLogTrimmed.Store(false)
	}
	if err == nil && !r.isLogTrimmed.Load() { // It lists every segment, which can take a thousand requests.
		err = r.Repository.TrimLogs(ctx)
		r.isLogTrimmed.Store(err == nil)
	}
	if err != nil && ctx.Err() == nil {
		r.Log.Error("cannot delete expired backups", "error", err)
	}
}

// newerBackupOnLeader returns the time of the leader's last backup if it is stored on another node's disk
// and is newer than all local backups. Otherwise it returns the zero time.
func (r *Runner) newerBackupOnLeader() time.Time {
	if _, at := r.node.BackupsInOtherSets(); r.Repository.Bucket == nil && at.After(r.LastListed()) {
		return at
	}
	status := r.node.Status()
	for _, peer := range status.Nodes {
		isLeader := peer.Name == status.Leader && peer.Name != status.Node && peer.Running
		if isLeader && r.Repository.Bucket == nil && peer.Backup.After(r.LastListed()) {
			return peer.Backup
		}
	}
	return time.Time{}
}
