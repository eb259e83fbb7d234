package server

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/robfig/cron/v3"

	"kith.example/internal/backup"
	"kith.example/internal/monitor"
	"kith.example/internal/service/console"
	"kith.example/internal/workgroup"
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

// backupState is a node's view of its backups. The next scheduled run is derived from the newest backup,
// so the schedule survives restarts and leader changes without storing any state.
type backupState struct {
	backup.Repository
	schedule cron.Schedule // nil if backups are not scheduled
	started  time.Time

	running  sync.Mutex                    // held while a backup is in progress
	failedAt atomic.Pointer[time.Time]     // nil unless the last attempt failed
	listed   atomic.Pointer[[]backup.Info] // the last listing, newest first

	isAutomatic  atomic.Bool // the server itself has started the backup in progress
	isListed     atomic.Bool // a listing has succeeded
	isLogTrimmed atomic.Bool // no backup has expired since the log was trimmed
	log          backupLog

	sets   setBackupRPCs
	setJob atomic.Pointer[setBackupJob] // nil unless this node is backing up its replica set
}

func (n *Node) openBackups() (err error) {
	b := &n.backups
	if b.Repository, err = n.Config.Backups(); err != nil {
		return err
	}
	n.BackupDir = b.Dir
	b.KeepFree = 2 * n.Config.Storage.MinFreeBytes // See requireBackupSpace.
	b.started = time.Now()
	b.listed.Store(new([]backup.Info))
	b.schedule, err = n.Config.Backup.ParseSchedule()
	return err
}

// runBackups creates scheduled backups and applies retention until the node stops.
func (n *Node) runBackups() {
	ctx, cancel := n.untilDraining()
	defer cancel()
	var retryAt, retentionAt time.Time
	for retry := minBackupRetry; ctx.Err() == nil; workgroup.Sleep(ctx, backupPollInterval) {
		if time.Now().After(retentionAt) {
			n.applyRetention(ctx)
			retentionAt = time.Now().Add(retentionInterval)
		}
		if time.Now().Before(retryAt) || !n.isBackupDue() {
			continue
		}
		if err := n.scheduledBackup(ctx); err != nil {
			retryAt = time.Now().Add(retry)
			retry = min(2*retry, maxBackupRetry)
		} else {
			retry = minBackupRetry
		}
	}
}

func (n *Node) scheduledBackup(ctx context.Context) error {
	n.backups.isAutomatic.Store(true)
	defer n.backups.isAutomatic.Store(false)
	n.backups.running.Lock()
	defer n.backups.running.Unlock()
	all, err := n.listBackups(ctx)
	if err = errors.Join(err, n.damage()); err != nil {
		return n.recordBackupResult(err)
	}
	if n.isBackupDue() { // The listing may have found a backup by a former leader.
		_, _, err = n.createBackup(ctx, "", all)
	}
	return err
}

// runsBackupSchedule reports whether this node leads the first replica set, which starts the backups of all sets.
func (n *Node) runsBackupSchedule() bool { return n.Host.Leading() != nil && n.Host.Owned().Has(0) }

func (n *Node) isBackupDue() bool {
	if !n.wantsBackups() || !n.runsBackupSchedule() {
		return false
	}
	return n.lastBackup().IsZero() || n.backupOverdue() > 0 || n.logNeedsCheckpoint()
}

// backupOverdue returns how long ago the next backup became due, or 0 if it is not due yet.
func (n *Node) backupOverdue() time.Duration {
	if n.Config.Backup.Accept == backup.AcceptNone && !n.wantsBackups() {
		return 0
	}
	return max(0, n.Host.Now().Sub(n.nextBackup()))
}

// nextBackup returns when the next backup is due, which may be in the past.
func (n *Node) nextBackup() time.Time {
	last := n.lastBackup()
	switch {
	case !n.wantsBackups():
		return n.backups.started.Add(unscheduledInterval)
	case last.IsZero():
		return n.backups.started
	}
	next := last.Add(n.checkpointInterval())
	if schedule := n.backups.schedule; schedule != nil && schedule.Next(last).Before(next) {
		return schedule.Next(last)
	}
	return next
}

// lastBackup returns the time of the newest successful backup of any node, or the zero time.
func (n *Node) lastBackup() time.Time {
	last := n.lastListedBackup()
	if others, _ := n.Host.BackupsInOtherSets(); others.After(last) {
		last = others
	}
	for _, peer := range n.Host.Status().Nodes {
		if peer.Backup.After(last) {
			last = peer.Backup
		}
	}
	return last
}

func (n *Node) lastListedBackup() time.Time {
	return backup.LastSuccess(*n.backups.listed.Load(), n.StoreID(), n.Host.Now())
}

// listBackups lists the repository, and caches the result for the schedule, metrics and warnings.
func (n *Node) listBackups(ctx context.Context) ([]backup.Info, error) {
	all, err := n.backups.List(ctx)
	if err != nil {
		return all, fmt.Errorf("list the backups: %w", err)
	}
	n.backups.listed.Store(&all)
	n.backups.isListed.Store(true)
	return all, nil
}

// applyRetention deletes expired backups and abandoned uploads, and logs failures.
func (n *Node) applyRetention(ctx context.Context) {
	all, err := n.listBackups(ctx) // A partial listing is safe, because it can only expire fewer backups.
	now := n.Host.Now()
	expired := n.Config.Backup.Expired(all, n.StoreID(), now, n.newerBackupOnLeader())
	for _, b := range expired {
		n.Log.Info("deleting an expired backup", "backup", b.Location)
		err = errors.Join(err, n.backups.Delete(ctx, b))
	}
	if err == nil && len(expired) > 0 {
		_, err = n.listBackups(ctx)
	}
	if bucket := n.backups.Bucket; err == nil && bucket != nil && (len(expired) > 0 || n.runsBackupSchedule()) {
		err = bucket.DeleteUnused(ctx, now)
	}
	if len(expired) > 0 {
		n.backups.isLogTrimmed.Store(false)
	}
	if err == nil && !n.backups.isLogTrimmed.Load() { // It lists every segment, which can take a thousand requests.
		err = n.backups.TrimLogs(ctx)
		n.backups.isLogTrimmed.Store(err == nil)
	}
	if err != nil && ctx.Err() == nil {
		n.Log.Error("cannot delete expired backups", "error", err)
	}
}

// newerBackupOnLeader returns the time of the leader's last backup if it is stored on another node's disk
// and is newer than all local backups. Otherwise it returns the zero time.
func (n *Node) newerBackupOnLeader() time.Time {
	if _, at := n.Host.BackupsInOtherSets(); n.backups.Bucket == nil && at.After(n.lastListedBackup()) {
		return at
	}
	status := n.Host.Status()
	for _, peer := range status.Nodes {
		isLeader := peer.Name == status.Leader && peer.Name != status.Node && peer.Running
		if isLeader && n.backups.Bucket == nil && peer.Backup.After(n.lastListedBackup()) {
			return peer.Backup
		}
	}
	return time.Time{}
}

func (n *Node) backupMetrics() []prometheus.Collector {
	gauge := func(name, help string, value func() float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, value)
	}
	return []prometheus.Collector{
		gauge("kith_backup_last_success_timestamp_seconds", "Unix start time of the newest successful backup on any node, or 0 if there is none.",
			func() float64 { return float64(max(0, n.lastBackup().Unix())) }),
		gauge("kith_backup_overdue_seconds", "Time since a checkpoint became due. Without a destination, the first one is due 1 "+
			"week after the start.",
			func() float64 { return n.backupOverdue().Seconds() }),
		gauge("kith_backup_lag_seconds", "Time for which commits or files have waited for continuous backup. It is 0 on a follower.",
			func() float64 { return n.backupLag().Seconds() }),
	}
}

// keyReminderNotices returns the console's warning about an unsaved key.
func (n *Node) keyReminderNotices() []monitor.Notice {
	if reminder := n.keyConfig().KeyReminder(); reminder != "" {
		return []monitor.Notice{{What: "Save the encryption key", Why: reminder, Page: "encryption"}}
	}
	return nil
}

const otherWriterWarning = "A copy of this server writes to the same backup destination, so a restore could pick the copy's " +
	"data. Stop the copy, and restore test copies with --rehearsal."

// backupNotices returns the console's warnings about failed, overdue and outdated backups.
func (n *Node) backupNotices() (all []monitor.Notice) {
	now := n.Host.Now()
	if at := n.backups.failedAt.Load(); at != nil && !n.lastBackup().After(*at) { // Another node may have succeeded since.
		all = append(all, monitor.Notice{What: "The last backup failed", Why: "See the log for details.", Page: "log"})
	}
	if n.backupOverdue() > backupGrace {
		notice := monitor.Notice{What: "There is no backup", Why: "A scheduled backup is overdue. Check the log.", Page: "backups"}
		if last := n.lastBackup(); !last.IsZero() {
			notice.What = "The last successful backup is " + humanize.RelTime(last, now, "old", "")
		}
		if !n.wantsBackups() {
			notice.Why = "Set backup.dir or backup.s3."
		}
		all = append(all, notice)
	}
	switch lag := n.backupLag(); {
	case n.backups.log.diverged.Load():
		all = append(all, monitor.Notice{What: "Continuous backup has stopped", Why: backup.ErrDiverged.Error(), Page: "backups"})
	case lag > maxBackupLag:
		what := "Continuous backup is " + humanize.RelTime(now.Add(-lag), now, "behind", "")
		all = append(all, monitor.Notice{What: what, Why: "The destination is slow, full or unreachable. Check the log.", Page: "backups"})
	}
	if n.backups.log.otherWriter.Load() {
		all = append(all, monitor.Notice{What: "Two servers write to the same backup destination", Why: otherWriterWarning, Page: "backups"})
	}
	for _, b := range *n.backups.listed.Load() {
		if now.Sub(b.At)-retentionInterval > n.Config.Backup.MaxAge {
			why := b.Name + " may contain data that has since been erased. Once you have a newer backup, remove the old one " +
				"with kith backup delete."
			return append(all, monitor.Notice{What: "A backup is older than backup.max_age", Why: why, Page: "backups"})
		}
	}
	return all
}

// backupStatus returns the data for the console's Backups page.
func (n *Node) backupStatus() console.BackupStatus {
	ctx, cancel := n.untilDraining()
	defer cancel()
	all, err := n.listBackups(ctx)
	status := console.BackupStatus{Destination: n.backups.Destination(), Schedule: n.Config.Backup.Schedule, Last: n.lastBackup(), Backups: all}
	if err != nil {
		status.Error = err.Error()
	}
	if n.wantsBackups() {
		status.Next = n.nextBackup()
	}
	status.Continuous = n.hasLog()
	status.SafeCommit = n.newestSafeCommit()
	status.LagSeconds = int(n.backupLag().Seconds())
	return status
}
