package runner

import (
	"github.com/dustin/go-humanize"
	"github.com/prometheus/client_golang/prometheus"

	"kith.example/internal/backup"
	"kith.example/internal/datadir"
	"kith.example/internal/monitor"
	"kith.example/internal/service/console"
)

// Metrics returns the gauges for the age and the lag of backups.
func (r *Runner) Metrics() []prometheus.Collector {
	gauge := func(name, help string, value func() float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, value)
	}
	return []prometheus.Collector{
		gauge("kith_backup_last_success_timestamp_seconds", "Unix start time of the newest successful backup on any node, or 0 if there is none.",
			func() float64 { return float64(max(0, r.Last().Unix())) }),
		gauge("kith_backup_overdue_seconds", "Time since a checkpoint became due. Without a destination, the first one is due 1 "+
			"week after the start.",
			func() float64 { return r.backupOverdue().Seconds() }),
		gauge("kith_backup_lag_seconds", "Time for which commits or files have waited for continuous backup. It is 0 on a follower.",
			func() float64 { return r.backupLag().Seconds() }),
	}
}

const otherWriterWarning = "A copy of this server writes to the same backup destination, so a restore could pick the copy's " +
	"data. Stop the copy, and restore test copies with --rehearsal."

// Notices returns the console's warnings about failed, overdue and outdated backups.
func (r *Runner) Notices() (all []monitor.Notice) {
	now := r.node.Now()
	if at := r.failedAt.Load(); at != nil && !r.Last().After(*at) { // Another node may have succeeded since.
		all = append(all, monitor.Notice{What: "The last backup failed", Why: "See the log for details.", Page: "log"})
	}
	if r.backupOverdue() > backupGrace {
		notice := monitor.Notice{What: "There is no backup", Why: "A scheduled backup is overdue. Check the log.", Page: "backups"}
		if last := r.Last(); !last.IsZero() {
			notice.What = "The last successful backup is " + humanize.RelTime(last, now, "old", "")
		}
		if !r.IsOn() {
			notice.Why = "Set backup.dir or backup.s3."
		}
		all = append(all, notice)
	}
	switch lag := r.backupLag(); {
	case r.log.diverged.Load():
		all = append(all, monitor.Notice{What: "Continuous backup has stopped", Why: backup.ErrDiverged.Error(), Page: "backups"})
	case lag > maxBackupLag:
		what := "Continuous backup is " + humanize.RelTime(now.Add(-lag), now, "behind", "")
		all = append(all, monitor.Notice{What: what, Why: "The destination is slow, full or unreachable. Check the log.", Page: "backups"})
	}
	if r.log.otherWriter.Load() {
		all = append(all, monitor.Notice{What: "Two servers write to the same backup destination", Why: otherWriterWarning, Page: "backups"})
	}
	for _, b := range *r.listed.Load() {
		if now.Sub(b.At)-retentionInterval > r.Config.Backup.MaxAge {
			why := b.Name + " may contain data that has since been erased. Once you have a newer backup, remove the old one " +
				"with kith backup delete."
			return append(all, monitor.Notice{What: "A backup is older than backup.max_age", Why: why, Page: "backups"})
		}
	}
	return all
}

// Status returns the data for the console's Backups page.
func (r *Runner) Status() console.BackupStatus {
	ctx, cancel := r.Draining.Context()
	defer cancel()
	all, err := r.List(ctx)
	status := console.BackupStatus{Destination: r.Repository.Destination(), Schedule: r.Config.Backup.Schedule, Last: r.Last(), Backups: all}
	if err != nil {
		status.Error = err.Error()
	}
	if r.IsOn() {
		status.Next = r.nextBackup()
	}
	status.Continuous = r.hasLog()
	status.SafeCommit = r.NewestSafeCommit()
	status.LagSeconds = int(r.backupLag().Seconds())
	return status
}

// Risk describes why losing the data disk would lose all data. It returns nil if backups are elsewhere.
func (r *Runner) Risk() (risk *monitor.Notice, accepted bool) {
	const fix = "If that disk fails, all data is lost. Set backup.s3, or set backup.dir to another disk. To accept the risk, set backup.accept = "
	c := r.Config.Backup
	switch {
	case !r.IsOn():
		return &monitor.Notice{What: "Backups are off, so the data is on only one disk", Why: fix + `"none".`, Page: "backups"}, c.Accept == backup.AcceptNone
	case !c.S3.Set() && datadir.OnSameDisk(r.Repository.Dir, r.Config.DataDir):
		return &monitor.Notice{What: "Backups are on the same disk as the data", Why: fix + `"data-disk".`, Page: "backups"}, c.Accept != ""
	}
	return nil, false
}

// DestinationNotices returns the console's warning about a Risk. A server that only this machine can reach is
// used for development, so only kith doctor reports it.
func (r *Runner) DestinationNotices() []monitor.Notice {
	if risk, accepted := r.Risk(); risk != nil && !accepted && r.Config.IsPublic() && !r.Config.Rehearsal {
		return []monitor.Notice{*risk}
	}
	return nil
}

// IsCurrent reports whether backups are scheduled, and one exists that is not overdue.
func (r *Runner) IsCurrent() bool {
	return r.schedule != nil && !r.Last().IsZero() && r.backupOverdue() <= backupGrace
}
